import { expect, it } from "@effect/vitest"
import { History } from "../../../../src/node/directory/history.ts"
import { sectionId } from "../../../../src/protocol/rules/ids.ts"
import { times } from "../../../support/stubs.ts"

it("a crash is cut to 300 characters of its first line, and frequent timers don't evict it", () => {
  const history = new History({ wallMs: () => 0, isGone: () => false })
  const process = { sworm: "s", name: "p", epoch: 1 }
  history.recordEvent(process, "crashed\nstack")
  history.recordEvent(process, "x".repeat(301))
  times(100, (index) => history.recordTimerFired(process, `Tick${index}`))
  expect(history.of("s", "p", sectionId("a", 1)).slice(0, 2).map(({ what }) => what)).toEqual([
    "crashed",
    "x".repeat(300)
  ])
  expect(history.of("other", "p", sectionId("a", 1))).toEqual([])
})

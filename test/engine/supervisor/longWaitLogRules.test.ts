import { expect, it } from "@effect/vitest"
import { LongWaitLog } from "../../../src/supervisor/longWaitLog.ts"
import { sectionId } from "../../../src/protocol/rules/ids.ts"
import { stub } from "../../support/stubs.ts"

it("processes that have waited for a minute share one line every five minutes, until they run", () => {
  let seconds = 0
  const claim = { mode: "prepared" }
  const lines: Array<unknown> = []
  const directory = {
    sworms: () => [],
    isGone: () => false,
    view: () => ({ claims: [{ claim, section: sectionId("b", 1) }] })
  }
  const log = new LongWaitLog(
    stub({
      parts: {
        directory,
        nowMs: () => seconds * 1000
      },
      reports: { warn: (text: string) => lines.push([seconds, text]) }
    }),
    stub({})
  )
  const track = (name: string) => log.track(stub({ sworm: "s", name, first: claim }))
  for (seconds of [0, 5, 6]) for (const name of ["p0", `p${seconds}`]) track(name)
  for (seconds of [64, 65, 364, 366]) log.logOverdue()
  expect(lines).toEqual([[65, expect.stringContaining("2 names")], [366, expect.stringContaining("3 names")]])
  expect([log.describe("s"), log.describe("other")]).toEqual([
    expect.stringContaining(`"p0": it is being moved to "b"`),
    undefined
  ])
  claim.mode = "live"
  for (const name of ["p0", "p5", "p6"]) track(name)
  expect(log.hasWaits).toEqual(false)
})

import { expect, it } from "@effect/vitest"
import { whyWaiting } from "../../../src/supervisor/whyWaiting.ts"
import type { Core } from "../../../src/node/core.ts"
import { sectionId } from "../../../src/protocol/rules/ids.ts"
import { stub, times } from "../../support/stubs.ts"

const reasonOf = (
  { failure = "", holds = true, hostCount = 2, isLocked = false, mayStart = true, mode = "released", successor = "a" }
) => {
  const claim = { mode, successor: sectionId(successor, 1) }
  const core = stub<Core>({
    hosts: { candidates: () => times(hostCount, String), of: () => times(hostCount, String) },
    quorum: { holds: () => holds, mayStart: () => mayStart },
    nameLocks: { isLocked: () => isLocked },
    parts: {
      node: { id: "a", section: sectionId("a", 1) },
      processes: { hosted: () => ({ placement: { quorum: 2 } }) },
      directory: {
        whyNot: () => undefined,
        isGone: () => false,
        firstClaim: () => claim,
        view: () => ({ claims: [{ claim, section: sectionId("b", 1) }] })
      }
    }
  })
  return whyWaiting(core, stub({ lastFailure: () => failure || undefined }), "s", "p")
}

it.each([
  [{ hostCount: 0, holds: false }, "no node hosts"],
  [{ hostCount: 1, holds: false }, "its quorum is 2"],
  [{ holds: false, mayStart: false }, "not in contact"],
  [{ mayStart: false, mode: "prepared" }, "a dead member"],
  [{ mode: "prepared", successor: "c" }, `its copy on "b"`],
  [{ successor: "c", failure: "boom" }, `released to "c"`],
  [{ failure: "boom", isLocked: true }, "failed: boom"],
  [{ isLocked: true }, `"a" is starting it`],
  [{}, "waits for another"]
])("the first obstacle of %j is: %s", (situation, reason) => {
  expect(reasonOf(situation)).toContain(reason)
})

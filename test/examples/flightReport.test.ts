// The demo claims success only if its result is flawless.
import { expect, it } from "vitest"
import { asText, type Result } from "../../examples/flights/report.ts"

const flawless: Result = {
  ...{ records: 20, processes: 10, nodes: 3, joined: 1, killed: 1, moved: 4, perSecond: 20, seconds: 1 },
  ...{ failedCalls: 0, wrongTotals: 0, lostState: 0, notAlive: 0, repeatedCalls: 0, snapshots: 0, snapshotBytes: 0 }
}

it.each(["failedCalls", "wrongTotals", "notAlive"])("the demo reports a failure if %s is not zero", (field) => {
  expect(asText(flawless, [])).toContain("all 10 totals are exact")
  expect(asText({ ...flawless, [field]: 7 }, [])).toMatch(/The demo has failed\..*: 7\b/)
})

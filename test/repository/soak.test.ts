// The output of each part of `npm run soak` is summarized.
import { describe, expect, it } from "vitest"
import { resultOf } from "../../scripts/soak/results.ts"

const printed = (...reports: ReadonlyArray<object>): string => reports.map((one) => `${JSON.stringify(one)}\n`).join("")
const failover = (max: number): string => printed({ runs: 20, goal_ms: 500, ms: { lastAnswered: { max } } })

describe("the soak runner", () => {
  it.each([
    ["seed 1\n10000 passed, 0 failed\n", "10,000 passed, 0 failed"],
    [failover(358), "20 runs, all within 500 ms"],
    [failover(501), "20 runs, the longest 501 ms, above 500 ms"],
    [printed({ kind: "quiet", minutes: 10, changes: { suspect: 1, dead: 0 } }), "1 suspect, 0 dead"],
    [printed({ kind: "web", restarts: 21, calls: 26614, failed: 2 }), "21 restarts, 26,614 calls, 2 failed"],
    [printed({ walks: 1, checks: 2, violation: {} }, { walks: 3, checks: 4 }), "2 worlds, 4 walks, 6 checks, 1 failed"]
  ])("summarizes the output %j", (stdout, result) => {
    expect(resultOf(stdout)).toBe(result)
  })
})

// Rate limits of log lines, separate for each subject.
import { assert, describe, it } from "vitest"
import { RateLimit } from "../../../src/util/time/rateLimit.ts"

describe("a rate limit", () => {
  it("lets each kind of event pass once per period, and can be checked without being used up", () => {
    let now = 5
    const limit = new RateLimit(10, () => now)
    const steps: ReadonlyArray<readonly [atMs: number, kind: string, isTaken: boolean]> = [
      [5, "a", true],
      [5, "a", false],
      [5, "b", true],
      [14, "a", false],
      [15, "a", true],
      [24, "a", false],
      [24, "b", true]
    ]
    for (const [atMs, kind, isTaken] of steps) {
      now = atMs
      assert.deepStrictEqual([limit.isDue(kind), limit.take(kind)], [isTaken, isTaken], `${kind} at ${atMs}`)
    }
  })

  it("remembers the most recent kinds of event, so that many new kinds don't reset the limits of all others", () => {
    const limit = new RateLimit(10, () => 0)
    for (let i = 0; i < 1001; i++) limit.take(`${i}`)
    assert.deepStrictEqual(["0", "1", "1000"].map((kind) => limit.isDue(kind)), [true, false, false])
  })
})

// How often dead members are dialled again.
import { assert, describe, it } from "@effect/vitest"
import { seededRandom } from "../../../src/protocol/rules/random.ts"
import { Redials } from "../../../adapters/gossip/swim/redials.ts"

const MIN_MS = 150
const MAX_MS = 10_000

const make = (seed = 1): Redials => new Redials(MIN_MS, MAX_MS, seededRandom(seed))

/**
 * Returns when a member is dialled that died at 0 and never answers, among so many dead ones. Each dial takes the
 * maximum time.
 */
const dialsOf = (redials: Redials, dead = 1): ReadonlyArray<number> => {
  const at: Array<number> = []
  redials.recordDeath("x", 0)
  for (let now = 0;;) {
    const next = redials.next("x", now, dead)
    if (next === undefined) return at
    at.push(now += next.afterMs)
    now += next.timeoutMs
  }
}

describe("attempts to reconnect to dead nodes", () => {
  it.each([1, 2, 3, 4, 5])(
    "seed %i: follow each other after a twentieth of the time since the death, plus the duration of a hanging dial",
    (seed) => {
      const all = dialsOf(make(seed))
      assert.isBelow(all[0]!, 200)
      for (const [i, at] of all.entries()) {
        const before = all[i - 1]
        if (before === undefined) continue
        assert.isAtLeast(at - before, MIN_MS * 0.75)
        assert.isAtMost(at - before, Math.max(3.25 * MIN_MS, before * 0.15 + MIN_MS))
      }
      assert.isAtLeast(all.filter((at) => at < 3000).length, 5)
      assert.isAtLeast(all.at(-1)!, 100_000)
      assert.isAtMost(all.at(-1)!, MAX_MS * 20 + MAX_MS)
      assert.isAtMost(all.length, 80)
    }
  )

  it("of two nodes are not made at the same times", () => {
    const [one, other] = [dialsOf(make(1)), dialsOf(make(2))]
    assert.isEmpty(one.filter((at) => other.includes(at)))
  })

  it("are limited in rate and concurrency, however many nodes are dead", () => {
    for (const dead of [1, 8, 9, 50, 200, 1000]) {
      const redials = make()
      const { afterMs = Infinity, timeoutMs = 0 } = redials.next("x", 0, dead) ?? {}
      assert.isAtMost(dead * 1000 / afterMs, 8 * 1000 / (0.75 * MIN_MS))
      assert.isAtMost(dead * timeoutMs / (afterMs + timeoutMs), 22)
    }
  })

  it("[H19] back off for a node that dies repeatedly within a minute, and not for others", () => {
    const redials = make()
    const leastOf = (id: string): number => redials.next(id, 0, 1)?.afterMs ?? MAX_MS
    const pauses: Array<number> = []
    for (let now = 0; now < 5 * 5000; now += 5000) {
      redials.recordDeath("x", now)
      pauses.push(leastOf("x"))
    }
    for (const [i, pause] of pauses.entries()) if (i > 0) assert.isAtLeast(pause, Math.min(MAX_MS, pauses[i - 1]! * 2))
    assert.strictEqual(pauses.at(-1), MAX_MS)
    redials.recordDeath("y", 30_000)
    assert.isBelow(leastOf("y"), 200)
    redials.recordDeath("x", 90_000)
    assert.isBelow(leastOf("x"), 200, "it was quiet for a minute")
  })
})

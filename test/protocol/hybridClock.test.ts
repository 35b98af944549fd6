// H30: timestamps rise whatever the wall clocks do, and one wrong clock doesn't affect others.
import { assert, describe, it } from "@effect/vitest"
import { Schema } from "effect"
import { HybridClock, stampMillis } from "../../src/protocol/rules/hybridClock.ts"
import { int, list } from "./support.ts"

const wall = 1_800_000_000_000

describe("HybridClock", () => {
  it("follows the wall clock", () => {
    const clock = new HybridClock()
    for (const now of [wall, wall + 1, wall + 1000]) assert.strictEqual(stampMillis(clock.next(now)), now)
  })

  it("increases within a millisecond, even for more than a thousand timestamps", () => {
    const clock = new HybridClock()
    let last = 0
    for (let i = 0; i < 5000; i++) {
      const stamp = clock.next(wall)
      assert.isTrue(stamp > last && Number.isSafeInteger(stamp))
      last = stamp
    }
    assert.isTrue(stampMillis(last) - wall < 5, "5,000 stamps lead by less than 5 ms")
  })

  it("has the last timestamp that it has issued or seen in `last`", () => {
    const clock = new HybridClock()
    assert.strictEqual(clock.last, 0)
    const issued = clock.next(wall)
    assert.strictEqual(clock.last, issued)
    clock.observe(issued + 5, wall)
    assert.strictEqual(clock.last, issued + 5)
  })

  it("[H30] rises when the wall clock steps back, and follows it again when that has caught up", () => {
    const clock = new HybridClock()
    const before = clock.next(wall)
    const after = clock.next(wall - 3_600_000)
    assert.isTrue(after > before)
    assert.strictEqual(stampMillis(after), wall)
    assert.strictEqual(stampMillis(clock.next(wall + 1)), wall + 1)
  })

  it("[H30] exceeds a timestamp that it has seen, if that is ahead within the limit", () => {
    const [fast, slow] = [new HybridClock(), new HybridClock()]
    const seen = fast.next(wall + 30_000)
    slow.observe(seen, wall)
    assert.isTrue(slow.next(wall) > seen)
  })

  it("[H30] isn't set back by an old timestamp", () => {
    const clock = new HybridClock()
    const last = clock.next(wall)
    clock.observe(last - 5000, wall)
    assert.isTrue(clock.next(wall) > last)
  })

  it("[H30] follows a timestamp at the limit, and rejects one beyond it", () => {
    const limit = (wall + 60_000) * 1024
    for (const wild of [limit + 1, (wall + 3_600_000) * 1024, Number.MAX_SAFE_INTEGER, Infinity, NaN]) {
      const clock = new HybridClock()
      clock.observe(wild, wall)
      assert.strictEqual(stampMillis(clock.next(wall)), wall, `${wild}`)
    }
    const clock = new HybridClock()
    clock.observe(limit, wall)
    assert.strictEqual(clock.next(wall), limit + 1)
  })

  it("returns safe integers for two centuries", () => {
    assert.isTrue(Number.isSafeInteger(new HybridClock().next(Date.UTC(2247, 0, 1))))
  })

  it.prop(
    "rises on two nodes that exchange timestamps, and exceeds each that it has seen",
    [list(Schema.Struct({ who: int(0, 1), skew: int(-50_000, 50_000), tell: Schema.Boolean }), 0, 60)],
    ([steps]) => {
      const clocks = [new HybridClock(), new HybridClock()] as const
      const least = [0, 0]
      for (const { skew, tell, who } of steps) {
        const stamp = clocks[who as 0 | 1].next(wall + skew)
        assert.isTrue(stamp > least[who]!)
        least[who] = stamp
        if (!tell) continue
        const other = (1 - who) as 0 | 1
        clocks[other].observe(stamp, wall)
        least[other] = Math.max(least[other]!, stamp)
      }
    }
  )
})

// How long a node may continue without etcd: by two clocks, with a margin.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { TestClock } from "effect/testing"
import { LeaseClock } from "../../../../src/membership/strict/leaseClock.ts"
import { randomOf } from "../../../model/explore.ts"

const TTL_SECONDS = 5
/** The lease without its safety margin. */
const HELD_MS = 4000

const WALL_MS = 1_700_000_000_000

const start = ({ hasBegun = true } = {}) => {
  const clock = { monotonicMs: 1000, wallMs: WALL_MS }
  const leaseClock = new LeaseClock(() => clock.monotonicMs, () => clock.wallMs)
  if (hasBegun) leaseClock.begin()
  const pass = (ms: number): void => {
    clock.monotonicMs += ms
    clock.wallMs += ms
  }
  return { clock, pass, leaseClock }
}

describe("a node's countdown of its lease", () => {
  it("has no time left before the lease is granted", () => {
    const { leaseClock } = start()
    assert.isFalse(leaseClock.holds())
    assert.strictEqual(leaseClock.remainingMs, 0)
  })

  it("runs for four fifths of the lease's duration", () => {
    const { pass, leaseClock } = start()
    leaseClock.renewed(leaseClock.now(), TTL_SECONDS)
    assert.strictEqual(leaseClock.remainingMs, HELD_MS)
    pass(HELD_MS - 1)
    assert.isTrue(leaseClock.holds())
    assert.strictEqual(leaseClock.remainingMs, 1)
    pass(1)
    assert.isFalse(leaseClock.holds())
    assert.strictEqual(leaseClock.remainingMs, 0)
    pass(3_600_000)
    assert.isFalse(leaseClock.holds())
  })

  it("starts when the node is synced, not when the lease is granted", () => {
    const { pass, leaseClock } = start({ hasBegun: false })
    for (let times = 0; times < 3; times++) {
      leaseClock.renewed(leaseClock.now(), TTL_SECONDS)
      assert.isFalse(leaseClock.holds())
      pass(HELD_MS - 1)
    }
    assert.isTrue(leaseClock.begin())
    assert.isTrue(leaseClock.holds())
    assert.strictEqual(leaseClock.renewals, 1)
    leaseClock.end()
    leaseClock.renewed(leaseClock.now(), TTL_SECONDS)
    pass(HELD_MS)
    assert.isFalse(leaseClock.begin(), "too late")
    assert.strictEqual(leaseClock.renewals, 1)
  })

  it("restarts from the time of the renewal request, however late the response is", () => {
    const { pass, leaseClock } = start()
    const asked = leaseClock.now()
    pass(3000)
    leaseClock.renewed(asked, TTL_SECONDS)
    assert.strictEqual(leaseClock.remainingMs, HELD_MS - 3000)
    const again = leaseClock.now()
    pass(HELD_MS)
    leaseClock.renewed(again, TTL_SECONDS)
    assert.isFalse(leaseClock.holds(), "an answer that comes too late gives nothing")
  })

  it("starts again with each renewal, unless the membership was ended", () => {
    const { pass, leaseClock } = start()
    for (let times = 0; times < 10; times++) {
      leaseClock.renewed(leaseClock.now(), TTL_SECONDS)
      pass(HELD_MS - 1)
      assert.isTrue(leaseClock.holds())
    }
    leaseClock.end()
    assert.isFalse(leaseClock.holds())
    assert.strictEqual(leaseClock.remainingMs, 0)
    leaseClock.renewed(leaseClock.now(), TTL_SECONDS)
    assert.isFalse(leaseClock.holds())
    assert.isTrue(leaseClock.begin())
  })

  it("uses the duration that was granted, if that is shorter", () => {
    const { leaseClock } = start()
    leaseClock.renewed(leaseClock.now(), 2)
    assert.strictEqual(leaseClock.remainingMs, 1600)
  })

  it("counts the time for which a machine has slept, by the wall clock", () => {
    const { clock, leaseClock } = start()
    leaseClock.renewed(leaseClock.now(), TTL_SECONDS)
    clock.wallMs += 60_000
    assert.isFalse(leaseClock.holds())
    assert.strictEqual(leaseClock.remainingMs, 0)
  })

  it("gains no time if the wall clock is set back", () => {
    const { clock, pass, leaseClock } = start()
    leaseClock.renewed(leaseClock.now(), TTL_SECONDS)
    clock.wallMs -= 3_600_000
    assert.isTrue(leaseClock.holds())
    assert.strictEqual(leaseClock.remainingMs, HELD_MS)
    pass(HELD_MS)
    assert.isFalse(leaseClock.holds())
  })

  it("expires as soon as either the wall clock or the monotonic clock says so", () => {
    let [held, lost] = [0, 0]
    for (let seed = 1; seed <= 200; seed++) {
      const random = randomOf(seed)
      const { clock, pass, leaseClock } = start()
      let asked = leaseClock.now()
      let granted: typeof asked | undefined
      for (let step = 0; step < 60; step++) {
        const dice = random()
        if (dice < 0.15) clock.wallMs += Math.floor((random() - 0.5) * 20_000)
        else if (dice < 0.3) asked = { ...clock }
        else if (dice < 0.5) {
          leaseClock.renewed(asked, TTL_SECONDS)
          leaseClock.begin()
          granted = asked
        } else if (dice < 0.55) {
          leaseClock.end()
          granted = undefined
        } else pass(Math.floor(random() * 2500))
        const mayHold = granted !== undefined && clock.monotonicMs < granted.monotonicMs + HELD_MS &&
          clock.wallMs < granted.wallMs + HELD_MS
        assert.strictEqual(leaseClock.holds(), mayHold, `seed ${seed}, step ${step}`)
        if (mayHold) held++
        else lost++
        assert.strictEqual(leaseClock.holds(), leaseClock.remainingMs > 0)
      }
    }
    assert.isAbove(held, 1000)
    assert.isAbove(lost, 1000)
  })

  it.effect("reports the expiry on time, and not earlier", () =>
    Effect.gen(function* () {
      const clock = yield* TestClock.testClockWith(Effect.succeed)
      const nowMs = () => clock.currentTimeMillisUnsafe()
      const leaseClock = new LeaseClock(nowMs, nowMs)
      leaseClock.renewed(leaseClock.now(), TTL_SECONDS)
      leaseClock.begin()
      const over = yield* Effect.forkChild(leaseClock.untilInvalid)
      yield* TestClock.adjust(3000)
      leaseClock.renewed(leaseClock.now(), TTL_SECONDS)
      yield* TestClock.adjust(HELD_MS - 1)
      assert.isUndefined(over.pollUnsafe())
      yield* TestClock.adjust(1)
      yield* Fiber.join(over)
      assert.isFalse(leaseClock.holds())
    }))
})

// How much real time a shutdown takes under a `TestClock`.
import { expect, it } from "@effect/vitest"
import { Clock, Effect, Latch } from "effect"
import { type ClosingPace, withShutdownClock } from "../../../src/util/time/shutdownClock.ts"

/**
 * Runs a shutdown that waits for `waitMs` on a stand-in for the `TestClock`, on which real time is only counted. The test
 * itself adjusts the clock until `adjustsUntilMs`. Returns the real time, and the clock's longest step.
 */
const runShutdown = Effect.fnUntraced(function* (waitMs: number, pace?: ClosingPace, adjustsUntilMs = 0) {
  const isOver = Latch.makeUnsafe()
  let [realMs, nowMs, longestStepMs] = [0, 0, 0]
  const clock = {
    currentTimeMillisUnsafe: () => nowMs,
    sleep: () => Effect.sync(() => (realMs += 10) <= adjustsUntilMs && nowMs++),
    withLive: (effect: Effect.Effect<void>) => effect,
    adjust: (ms: number) => {
      longestStepMs = Math.max(longestStepMs, ms)
      return (nowMs += ms) < waitMs ? Effect.void : Effect.andThen(isOver.open, Effect.never)
    }
  }
  yield* Effect.provideService(withShutdownClock(isOver.await, pace), Clock.Clock, clock as never)
  return { realMs, longestStepMs }
})

it.effect.each<[string, number, ClosingPace | undefined, [minMs: number, maxMs: number]]>([
  ["begins after a second", 10, undefined, [1000, 1000]],
  ["passes in real time for five seconds", 4000, undefined, [4990, 5000]],
  ["of a minute then takes less than half a second", 64_000, undefined, [5000, 5500]],
  ["also speeds up while no I/O is pending", 64_000, { awaitsIo: () => false }, [5000, 5500]],
  ["speeds up sooner on request", 60_000, { realTimeMs: 0 }, [1000, 1500]],
  ["doesn't speed up while I/O is pending", 10_000, { awaitsIo: () => true }, [10_990, 11_000]]
])(
  "a wait on a clock that stands still %s",
  ([, waitMs, pace, [minMs, maxMs]]) =>
    Effect.map(runShutdown(waitMs, pace), ({ realMs }) => expect(realMs).within(minMs, maxMs))
)

it.effect("the clock is left alone while the test adjusts it", () =>
  Effect.map(runShutdown(1, undefined, 3000), ({ realMs }) => expect(realMs).toBe(4000)))

it.effect("the clock advances by at most a minute at a time", () =>
  Effect.map(runShutdown(3_600_000), ({ longestStepMs }) => expect(longestStepMs).toBe(60_000)))

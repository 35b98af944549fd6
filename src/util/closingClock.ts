/**
 * Lets a shutdown end under Effect's `TestClock`. Every wait of a shutdown has a time limit, but nobody adjusts that
 * clock once the body of a test has ended. So a shutdown advances a clock that stands still.
 */
import { Effect } from "effect"
import type { TestClock } from "effect/testing"
import { isTestClock } from "./clocks.ts"

const TICK_MS = 10
/**
 * The clock is advanced only after it has stood still for about a second of real time, because the test may still
 * adjust it, or the shutdown may wait for I/O.
 */
const MIN_STILL_TICKS = 100
/** With this growth of the steps, a wait of a minute takes less than half a second. */
const STEP_GROWTH = 1.2
const MAX_STEP_MS = 60_000

/** The program's own hooks may wait for real I/O. They get the default `shutdownTimeout` of a process in real time. */
const HOOKS_MS = 5000

export interface ClosingPace {
  /** For how long the clock advances no faster than real time. */
  readonly realTimeMs?: number
  /** While this function returns `true`, the clock doesn't speed up either, so that writes can finish. */
  readonly awaitsIo?: () => boolean
}

const advanceWhenStill = Effect.fnUntraced(
  function* (clock: TestClock.TestClock, { awaitsIo, realTimeMs = HOOKS_MS }: ClosingPace) {
    for (let stillTicks = 0, stepMs = TICK_MS;;) {
      const beforeMs = clock.currentTimeMillisUnsafe()
      yield* clock.withLive(Effect.sleep(TICK_MS))
      stillTicks = clock.currentTimeMillisUnsafe() === beforeMs ? stillTicks + 1 : 0
      const isDue = stillTicks >= MIN_STILL_TICKS
      const speedsUp = isDue && stillTicks * TICK_MS >= realTimeMs && awaitsIo?.() !== true
      stepMs = speedsUp ? Math.min(MAX_STEP_MS, Math.ceil(stepMs * STEP_GROWTH)) : TICK_MS
      if (isDue) yield* clock.adjust(stepMs)
    }
  }
)

/**
 * Runs a step of a shutdown. Under a `TestClock` that stands still, advances the clock so that the step's time limits
 * can expire.
 */
export const withClosingClock = <A, E, R>(
  shutdown: Effect.Effect<A, E, R>,
  pace: ClosingPace = {}
): Effect.Effect<A, E, R> =>
  Effect.clockWith((clock) =>
    !isTestClock(clock) || !("withLive" in clock) ? shutdown : Effect.acquireUseRelease(
      Effect.forkDetach(advanceWhenStill(clock as TestClock.TestClock, pace)),
      () => shutdown,
      (advancingFiber) => Effect.sync(() => advancingFiber.interruptUnsafe())
    )
  )

/**
 * Lets a shutdown finish under Effect's `TestClock`. Every wait of a shutdown has a time limit, but nobody adjusts that
 * clock once the body of a test has ended. So a shutdown advances the `TestClock` itself if the clock stands still.
 */
import { Effect } from "effect"
import type { TestClock } from "effect/testing"
import { isTestClock } from "./clocks.ts"

const TICK_MS = 10
/**
 * The `TestClock` is advanced only after it has stood still for about a second of real time, because the test may still
 * adjust it, or the shutdown may wait for I/O.
 */
const MIN_STILL_TICKS = 100
/**
 * Each step by which a shutdown advances the `TestClock` is this much longer than the last, so that a wait of a minute
 * takes less than half a second.
 */
const STEP_GROWTH = 1.2
const MAX_STEP_MS = 60_000

/**
 * By default, the `TestClock` advances no faster than real time for this long, because the program's own hooks may wait
 * for real I/O. The value is the default `shutdownTimeout` of a process.
 */
const DEFAULT_REAL_TIME_MS = 5000

export interface ClosingPace {
  /** For how long the shutdown advances the `TestClock` no faster than real time. */
  readonly realTimeMs?: number
  /**
   * While this function returns `true`, the `TestClock` advances no faster than real time, so that writes can finish.
   */
  readonly awaitsIo?: () => boolean
}

const advanceWhenStill = Effect.fnUntraced(
  function* (clock: TestClock.TestClock, { awaitsIo, realTimeMs = DEFAULT_REAL_TIME_MS }: ClosingPace) {
    for (let stillTicks = 0, stepMs = TICK_MS;;) {
      const beforeMs = clock.currentTimeMillisUnsafe()
      yield* clock.withLive(Effect.sleep(TICK_MS))
      stillTicks = clock.currentTimeMillisUnsafe() === beforeMs ? stillTicks + 1 : 0
      const shouldAdvance = stillTicks >= MIN_STILL_TICKS
      const shouldSpeedUp = shouldAdvance && stillTicks * TICK_MS >= realTimeMs && awaitsIo?.() !== true
      stepMs = shouldSpeedUp ? Math.min(MAX_STEP_MS, Math.ceil(stepMs * STEP_GROWTH)) : TICK_MS
      if (shouldAdvance) yield* clock.adjust(stepMs)
    }
  }
)

/**
 * Runs a step of a shutdown. Under a `TestClock` that stands still, advances the clock so that the step's time limits
 * can expire.
 */
export const withShutdownClock = <A, E, R>(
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

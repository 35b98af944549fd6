/**
 * Lets a shutdown end under Effect's `TestClock`. Every wait of a shutdown has a time limit, but nobody adjusts that clock once
 * the body of a test has ended. So a shutdown advances a clock that stands still.
 */
import { Effect } from "effect"
import type { TestClock } from "effect/testing"
import { isTestClock } from "./clocks.ts"

const TICK_MS = 10
/** The clock must stand still for about a second of real time: the test may still adjust it, or the shutdown may wait for I/O. */
const PATIENCE_TICKS = 100
/** With this growth of the steps, a wait of a minute takes less than half a second. */
const GROWTH = 1.2
const MAX_STEP_MS = 60_000

const advanceWhenStill = Effect.fnUntraced(function* (clock: TestClock.TestClock, awaitsIo: () => boolean) {
  for (let stillTicks = 0, stepMs = TICK_MS;;) {
    const beforeMs = clock.currentTimeMillisUnsafe()
    yield* clock.withLive(Effect.sleep(TICK_MS))
    stillTicks = clock.currentTimeMillisUnsafe() === beforeMs ? stillTicks + 1 : 0
    const isDue = stillTicks >= PATIENCE_TICKS
    stepMs = isDue && !awaitsIo() ? Math.min(MAX_STEP_MS, Math.ceil(stepMs * GROWTH)) : TICK_MS
    if (isDue) yield* clock.adjust(stepMs)
  }
})

/** Runs a step of a shutdown. While `awaitsIo` holds, the clock advances no faster than real time, so that writes can finish. */
export const withClosingClock = <A, E, R>(
  shutdown: Effect.Effect<A, E, R>,
  awaitsIo: () => boolean = () => false
): Effect.Effect<A, E, R> =>
  Effect.clockWith((clock) =>
    !isTestClock(clock) || !("withLive" in clock) ? shutdown : Effect.acquireUseRelease(
      Effect.forkDetach(advanceWhenStill(clock as TestClock.TestClock, awaitsIo)),
      () => shutdown,
      (advancing) => Effect.sync(() => advancing.interruptUnsafe())
    )
  )

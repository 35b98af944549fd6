/** Periodic work that pauses while there is nothing to do, so that an idle node doesn't wake up needlessly. */
import { Clock, Effect, Latch, type Scope } from "effect"
import { monotonicMs } from "./clocks.ts"

export interface TickerOptions {
  readonly everyMs: number
  readonly tick: () => void
  /** Whether the first tick comes immediately. */
  readonly startsNow?: boolean
  /** Whether ticks have nothing to do until `wake` is called. */
  readonly isIdle: () => boolean
  /**
   * Returns the interval of ticks while there is no work, for cleanup and timeouts. `idleMs` is the time since the last
   * work. By default, there are no ticks while there is no work.
   */
  readonly restMs?: (idleMs: number) => number
  /** This callback runs after each idle period, so that the next tick doesn't mistake that period for a stall. */
  readonly onResume?: () => void
}

/**
 * Periodic ticks continue for this long after the last work, for cleanup, and so that short pauses don't shift the
 * times of the ticks.
 */
const IDLE_AFTER_MS = 10_000

/** The interval for dropping old data: ten minutes, and up to a day when there has been no work for long. */
export const cleanupIntervalMs = (idleMs: number): number =>
  Math.min(24 * 60 * 60_000, Math.max(10 * 60_000, idleMs / 4))

/**
 * A handle through which code can resume paused periodic work, even before that work is started. The handle serves
 * components that get work before they are connected.
 */
export class Ticker {
  #wake = (): void => {}

  /** Resumes the periodic ticks if they are paused. The call costs nothing while the ticks are running. */
  readonly wake = (): void => this.#wake()

  /** Runs the periodic work until the scope closes, and connects `wake` to that work. */
  drive(work: TickerOptions): Effect.Effect<void, never, Scope.Scope> {
    return Effect.map(makeTicker(work), (wake) => void (this.#wake = wake))
  }
}

/**
 * Calls `tick` periodically until the scope closes, and pauses while there is no work. Returns a function that resumes
 * the ticks.
 */
export const makeTicker = (
  { everyMs, isIdle, onResume = () => {}, restMs = () => Infinity, startsNow = false, tick }: TickerOptions
): Effect.Effect<() => void, never, Scope.Scope> =>
  Effect.gen(function* () {
    const nowMs = monotonicMs(yield* Clock.Clock)
    const wakeLatch = Latch.makeUnsafe(false)
    let tickedAtMs = nowMs()
    let busyAtMs = tickedAtMs
    let isPaused = false
    const resume = (): void => {
      if (!isPaused) return
      isPaused = false
      onResume()
    }
    const wake = (): void => {
      if (!isPaused) return
      resume()
      busyAtMs = nowMs()
      wakeLatch.openUnsafe()
    }
    /** Sleeps until the next regular tick, so that an idle period doesn't shift the later ticks. */
    const untilNextTick = Effect.suspend(() => Effect.sleep(everyMs - (nowMs() - tickedAtMs) % everyMs))
    const sleepWhileIdle = Effect.suspend(() => {
      isPaused = true
      wakeLatch.closeUnsafe()
      const limitMs = restMs(nowMs() - busyAtMs)
      const endOfIdlePeriod = limitMs === Infinity ? wakeLatch.await : Effect.raceFirst(
        wakeLatch.await,
        Effect.sleep(Math.max(0, limitMs - everyMs))
      )
      return Effect.andThen(endOfIdlePeriod, untilNextTick)
    })
    const awaitNextTick = Effect.suspend(() =>
      nowMs() - busyAtMs < IDLE_AFTER_MS ? Effect.sleep(everyMs) : sleepWhileIdle
    )
    const runTick = Effect.sync(() => {
      resume()
      tick()
      tickedAtMs = nowMs()
      if (!isIdle()) busyAtMs = tickedAtMs
    })
    yield* Effect.forkScoped(
      Effect.forever(startsNow ? Effect.andThen(runTick, awaitNextTick) : Effect.andThen(awaitNextTick, runTick))
    )
    return wake
  })

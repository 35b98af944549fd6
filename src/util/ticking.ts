/** Periodic work that pauses while there is nothing to do, so that an idle node doesn't wake up needlessly. */
import { Clock, Effect, Latch, type Scope } from "effect"
import { steadyMs } from "./clocks.ts"

export interface Ticking {
  readonly everyMs: number
  readonly tick: () => void
  /** Whether the first tick comes immediately. */
  readonly startsNow?: boolean
  /** Whether ticks have nothing to do until `wake` is called. */
  readonly isIdle: () => boolean
  /**
   * Returns the interval of ticks while idle, for cleanup and timeouts. `idleMs` is the time since the last work. By
   * default, there are no ticks while idle.
   */
  readonly restMs?: (idleMs: number) => number
  /** Is called after each idle period, so that the next tick doesn't mistake that period for a stall. */
  readonly onResume?: () => void
}

/** Ticks continue for this long after the last work, for cleanup, and so that short pauses do not change the rhythm. */
const IDLE_AFTER_MS = 10_000

/** The interval for dropping old data: ten minutes, and up to a day when there has been no work for long. */
export const cleanupIntervalMs = (idleMs: number): number =>
  Math.min(24 * 60 * 60_000, Math.max(10 * 60_000, idleMs / 4))

/**
 * A handle that can wake periodic work before the work is started. It serves parts that get work before they are
 * connected.
 */
export class Ticker {
  #wake = (): void => {}

  /** Resumes the ticks. Costs nothing while they run. */
  readonly wake = (): void => this.#wake()

  /** Ticks until its scope closes. */
  drive(work: Ticking): Effect.Effect<void, never, Scope.Scope> {
    return Effect.map(ticking(work), (wake) => void (this.#wake = wake))
  }
}

/** Ticks until the scope closes. Returns `wake`, as in `Ticker`. */
export const ticking = (
  { everyMs, isIdle, onResume = () => {}, restMs = () => Infinity, startsNow = false, tick }: Ticking
): Effect.Effect<() => void, never, Scope.Scope> =>
  Effect.gen(function* () {
    const nowMs = steadyMs(yield* Clock.Clock)
    const wakeLatch = Latch.makeUnsafe(false)
    let tickedAtMs = nowMs()
    let busyAtMs = tickedAtMs
    let isResting = false
    const resume = (): void => {
      if (!isResting) return
      isResting = false
      onResume()
    }
    const wake = (): void => {
      if (!isResting) return
      resume()
      busyAtMs = nowMs()
      wakeLatch.openUnsafe()
    }
    /** Sleeps until the next regular tick, so that an idle period doesn't shift the later ticks. */
    const untilNextTick = Effect.suspend(() => Effect.sleep(everyMs - (nowMs() - tickedAtMs) % everyMs))
    const rest = Effect.suspend(() => {
      isResting = true
      wakeLatch.closeUnsafe()
      const limitMs = restMs(nowMs() - busyAtMs)
      const endOfRest = limitMs === Infinity ? wakeLatch.await : Effect.raceFirst(
        wakeLatch.await,
        Effect.sleep(Math.max(0, limitMs - everyMs))
      )
      return Effect.andThen(endOfRest, untilNextTick)
    })
    const pause = Effect.suspend(() => nowMs() - busyAtMs < IDLE_AFTER_MS ? Effect.sleep(everyMs) : rest)
    const runTick = Effect.sync(() => {
      resume()
      tick()
      tickedAtMs = nowMs()
      if (!isIdle()) busyAtMs = tickedAtMs
    })
    yield* Effect.forkScoped(
      Effect.forever(startsNow ? Effect.andThen(runTick, pause) : Effect.andThen(pause, runTick))
    )
    return wake
  })

/** Periodic work that pauses while there is none, so that an idle node wakes up for nothing. */
import { Clock, Effect, Latch, type Scope } from "effect"
import { steadyMs } from "./clocks.ts"

export interface Ticking {
  readonly everyMs: number
  readonly tick: () => void
  /** Whether the first tick comes at once. */
  readonly startsNow?: boolean
  /** Whether ticks have nothing to do until `wake` is called. */
  readonly isIdle: () => boolean
  /** Interval of ticks while idle, for cleanup and timeouts. `idleMs`: since the last work. Default: no ticks. */
  readonly restMs?: (idleMs: number) => number
  /** Called after each rest, so that the next tick does not take it for a delay. */
  readonly onResume?: () => void
}

/** Ticks go on for this long after the last work, for cleanup, and so that short pauses do not change the rhythm. */
const IDLE_AFTER_MS = 10_000

/** The interval for dropping old data: ten minutes, and up to a day when there has been no work for long. */
export const tidyMs = (idleMs: number): number => Math.min(24 * 60 * 60_000, Math.max(10 * 60_000, idleMs / 4))

/** Wakes periodic work that is started later, for parts that have work before they are connected. */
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
    const woken = Latch.makeUnsafe(false)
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
      woken.openUnsafe()
    }
    /** Sleeps until the next regular tick, so that a rest does not shift the later ones. */
    const inTime = Effect.suspend(() => Effect.sleep(everyMs - (nowMs() - tickedAtMs) % everyMs))
    const rest = Effect.suspend(() => {
      isResting = true
      woken.closeUnsafe()
      const limitMs = restMs(nowMs() - busyAtMs)
      const isOver = limitMs === Infinity ? woken.await : Effect.raceFirst(
        woken.await,
        Effect.sleep(Math.max(0, limitMs - everyMs))
      )
      return Effect.andThen(isOver, inTime)
    })
    const pause = Effect.suspend(() => nowMs() - busyAtMs < IDLE_AFTER_MS ? Effect.sleep(everyMs) : rest)
    const next = Effect.sync(() => {
      resume()
      tick()
      tickedAtMs = nowMs()
      if (!isIdle()) busyAtMs = tickedAtMs
    })
    yield* Effect.forkScoped(Effect.forever(startsNow ? Effect.andThen(next, pause) : Effect.andThen(pause, next)))
    return wake
  })

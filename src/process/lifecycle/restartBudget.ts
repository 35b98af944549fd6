/** The restart limit and the backoff of one process, and the pauses of a process that has exceeded its limit. */
import { Deferred, Effect, Schedule } from "effect"
import type { ResolvedProcessOptions } from "../../model/hosted/hostedSworm.ts"
import { RestartWindow } from "../../protocol/rules/restartWindow.ts"

/** The first pause of a process that has exceeded its restart limit. */
export const MIN_PAUSE_MS = 1000
/** The longest pause of a process that has exceeded its restart limit. */
export const MAX_PAUSE_MS = 60_000

interface Pause {
  readonly why: string
  /** Completing this `Deferred` ends the pause early. The value `true` also drops the state. */
  readonly resumed: Deferred.Deferred<boolean>
}

/** Decides whether a crashed process may restart, and how long it has to wait first. */
export class RestartBudget {
  #pause: Pause | undefined
  #pauseMs = 0
  #pausedAtMs = -Infinity
  #window = new RestartWindow()
  /** Sleeps for the next delay of the backoff schedule; fails at the schedule's end. */
  #waitForBackoff: ((input: unknown) => Effect.Effect<unknown, unknown>) | undefined

  /** Counts a restart and waits for its backoff; `false` if the restart limit is exceeded or the schedule has ended. */
  allow({ backoff, restartLimit }: ResolvedProcessOptions, nowMs: number): Effect.Effect<boolean> {
    return Effect.gen({ self: this }, function* () {
      if (this.#window.isFresh(nowMs, restartLimit)) this.#waitForBackoff = undefined
      if (!this.#window.allow(nowMs, restartLimit)) return false
      if (backoff === undefined) return true
      const wait = this.#waitForBackoff ??= yield* Schedule.toStepWithSleep(backoff as Schedule.Schedule<unknown>)
      return (yield* Effect.exit(wait(undefined)))._tag === "Success"
    })
  }

  /** The description of the crash that has caused the present pause, or `undefined` if the process is not paused. */
  get pauseCause(): string | undefined {
    return this.#pause?.why
  }

  /** The length of the last pause. */
  get pauseMs(): number {
    return this.#pauseMs
  }

  /**
   * Begins a pause, after which the restart limit counts from zero. The pause is twice as long as the previous pause,
   * unless the process has run for a minute since. Returns whether the state is to be dropped.
   */
  pause(why: string, nowMs: number): Effect.Effect<boolean> {
    const hasCrashedAgainSoon = nowMs - this.#pausedAtMs < this.#pauseMs + MAX_PAUSE_MS
    this.#pauseMs = hasCrashedAgainSoon ? Math.min(MAX_PAUSE_MS, 2 * this.#pauseMs) : MIN_PAUSE_MS
    this.#pausedAtMs = nowMs
    this.#window = new RestartWindow()
    const { resumed } = this.#pause = { why, resumed: Deferred.makeUnsafe<boolean>() }
    return Deferred.await(resumed).pipe(
      Effect.timeoutOrElse({ duration: this.#pauseMs, orElse: () => Effect.succeed(false) }),
      Effect.ensuring(Effect.sync(() => this.#pause = undefined))
    )
  }

  /** Ends the pause after too many crashes early. Returns `false` if the process is not paused. */
  resume(dropsState: boolean): boolean {
    return this.#pause !== undefined && Deferred.doneUnsafe(this.#pause.resumed, Effect.succeed(dropsState))
  }
}

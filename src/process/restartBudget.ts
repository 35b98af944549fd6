/** Restart limit and backoff of one process, and the pauses of one with a durable name that has exceeded the limit. */
import { Deferred, Effect, Schedule } from "effect"
import { RestartWindow } from "../protocol/rules/restarts.ts"
import type { ResolvedProcessOptions } from "../model/hosted/hosted.ts"

const MIN_PAUSE_MS = 1000
export const MAX_PAUSE_MS = 60_000

interface Pause {
  readonly why: string
  /** Ends it early; `true` drops the state. */
  readonly resumed: Deferred.Deferred<boolean>
}

export class RestartBudget {
  #pause: Pause | undefined
  #pauseMs = 0
  #pausedAtMs = -Infinity
  #window = new RestartWindow()
  /** Sleeps for the next delay of the backoff schedule; fails at the schedule's end. */
  #wait: ((input: unknown) => Effect.Effect<unknown, unknown>) | undefined

  /** Counts a restart and waits for its backoff; `false` if the restart limit is exceeded or the schedule has ended. */
  allow({ backoff, restartLimit }: ResolvedProcessOptions, nowMs: number): Effect.Effect<boolean> {
    return Effect.gen({ self: this }, function* () {
      if (this.#window.isFresh(nowMs, restartLimit)) this.#wait = undefined
      if (!this.#window.allow(nowMs, restartLimit)) return false
      if (backoff === undefined) return true
      const wait = this.#wait ??= yield* Schedule.toStepWithSleep(backoff as Schedule.Schedule<unknown>)
      return (yield* Effect.exit(wait(undefined)))._tag === "Success"
    })
  }

  /** The last crash, during a pause. */
  get pausedBy(): string | undefined {
    return this.#pause?.why
  }

  /** The length of the last pause. */
  get pauseMs(): number {
    return this.#pauseMs
  }

  /**
   * Begins a pause, after which the limit counts anew. It is twice as long as the last one, unless the process has run for a
   * minute since. Returns whether the state is to be dropped.
   */
  pause(why: string, nowMs: number): Effect.Effect<boolean> {
    const isRelapse = nowMs - this.#pausedAtMs < this.#pauseMs + MAX_PAUSE_MS
    this.#pauseMs = isRelapse ? Math.min(MAX_PAUSE_MS, 2 * this.#pauseMs) : MIN_PAUSE_MS
    this.#pausedAtMs = nowMs
    this.#window = new RestartWindow()
    const { resumed } = this.#pause = { why, resumed: Deferred.makeUnsafe<boolean>() }
    return Deferred.await(resumed).pipe(
      Effect.timeoutOrElse({ duration: this.#pauseMs, orElse: () => Effect.succeed(false) }),
      Effect.ensuring(Effect.sync(() => this.#pause = undefined))
    )
  }

  /** Ends the pause; `false` if there is none. */
  resume(dropsState: boolean): boolean {
    return this.#pause !== undefined && Deferred.doneUnsafe(this.#pause.resumed, Effect.succeed(dropsState))
  }
}

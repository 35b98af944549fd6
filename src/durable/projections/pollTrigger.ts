/** The pauses of a projection's polling loops. */
import { Deferred, Effect } from "effect"

/** Ends the pauses of polling loops early. On a single node, a test therefore needs no clock to see its rows. */
export class PollTrigger {
  #next = Deferred.makeUnsafe<void>()

  readonly fire = (): void => {
    const current = this.#next
    this.#next = Deferred.makeUnsafe()
    Deferred.doneUnsafe(current, Effect.void)
  }

  /** Returns an effect that waits for the first `fire` after this call, but at most for `limitMs`. */
  watch(): (limitMs: number) => Effect.Effect<unknown> {
    const next = this.#next
    return (limitMs) => Effect.timeoutOption(Deferred.await(next), limitMs)
  }

  /** Repeats `step` until it returns `true`. There is no pause if the trigger has fired during the step. */
  poll<E>(pauseMs: number, step: Effect.Effect<boolean, E>): Effect.Effect<void, E> {
    return Effect.gen({ self: this }, function* () {
      for (let pause = this.watch(); !(yield* step); pause = this.watch()) yield* pause(pauseMs)
    })
  }
}

export interface ProjectionTriggers {
  /** Fires when this node has added work for its writers, or waits for them. */
  readonly work: PollTrigger
  /** Fires when a writer on this node has removed markers, or has compared its table. */
  readonly progress: PollTrigger
  /** Fires when this node has stored a marker, when the cluster or a status has changed, and with `work`. */
  readonly activity: PollTrigger
}

/**
 * Repeats a step after each pause. The step returns how long it has nothing to do. If only this node can change the store,
 * the loop skips that time unless there is some activity, so that an idle day on a test clock passes quickly.
 */
export const pollWhileActive = (
  { activity, work }: ProjectionTriggers,
  isPrivate: () => boolean,
  pauseMs: number,
  step: Effect.Effect<number>
): Effect.Effect<never> =>
  Effect.forever(Effect.gen(function* () {
    const [pause, awaitActivity] = [work.watch(), activity.watch()]
    const idleMs = yield* step
    if (idleMs > pauseMs && isPrivate()) yield* awaitActivity(idleMs - pauseMs)
    yield* pause(pauseMs)
  }))

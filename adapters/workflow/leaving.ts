/** Counts the activities of a workflow that run on this node, so that the node lets them finish before it leaves. */
import { Effect, Latch } from "effect"
import { warn } from "./warn.ts"

export class RunningActivities {
  readonly #none = Latch.makeUnsafe(true)
  #count = 0
  #isLeaving = false

  /** Whether the node begins no further activity. */
  get isLeaving(): boolean {
    return this.#isLeaving
  }

  count<A, E, R>(activity: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> {
    return Effect.acquireUseRelease(
      Effect.sync(() => ++this.#count === 1 && this.#none.closeUnsafe()),
      () => activity,
      () => Effect.sync(() => void (--this.#count === 0 && this.#none.openUnsafe()))
    )
  }

  /** Waits until the results of the running activities are stored, for a limited time. */
  finish(workflow: string, withinMs: number): Effect.Effect<void> {
    const giveUp = (): Effect.Effect<void> =>
      warn(
        `${this.#count} activities of "${workflow}" have not finished within ${withinMs} ms. They are interrupted, and ` +
          "run again. To wait longer, raise finishWithin"
      )
    return Effect.suspend(() => {
      this.#isLeaving = true
      return Effect.timeoutOrElse(Effect.interruptible(this.#none.await), { duration: withinMs, orElse: giveUp })
    })
  }
}

/** Counts the activities of a workflow that run on this node, so that the node lets them finish before it leaves. */
import { Context, Effect, Latch } from "effect"
import { Handoff, Sworm } from "../../mod.ts"
import { warn } from "./warn.ts"

/** Runs a step in which a node that shuts down waits for its activities or jobs. */
export const finishing = <A>(backend: Context.Context<Sworm.Backend>, wait: Effect.Effect<A>): Effect.Effect<A> =>
  Sworm.shuttingDown(Context.getOrUndefined(backend, Handoff.Handoff)?.finishWork?.(wait) ?? wait)

export class RunningActivities {
  readonly #none = Latch.makeUnsafe(true)
  #count = 0
  #isLeaving = false

  /** Whether the node begins no further activity. */
  get isLeaving(): boolean {
    return this.#isLeaving
  }

  /** Counts an activity, except while it waits for a sworm that this node has closed: the activity can't finish here then. */
  count<A, E, R>(activity: Effect.Effect<A, E, R>, isAbandoned: () => boolean): Effect.Effect<A, E, R> {
    return Effect.suspend(() => {
      // The activity counts while nothing blocks it. Its end blocks it for good.
      let blocks = 1
      const block = (change: 1 | -1): void => {
        const wasCounted = blocks === 0
        blocks += change
        if (blocks === 0 && ++this.#count === 1) this.#none.closeUnsafe()
        if (wasCounted && --this.#count === 0) this.#none.openUnsafe()
      }
      return Effect.acquireUseRelease(
        Effect.sync(() => block(-1)),
        () => Effect.provideService(activity, Handoff.CurrentWork, { isAbandoned, countWaiting: block }),
        () => Effect.sync(() => block(1))
      )
    })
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

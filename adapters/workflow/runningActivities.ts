/** Counts the activities of a workflow that run on this node, so that the node lets them finish before it leaves. */
import { Context, Effect, Latch } from "effect"
import { Handoff, Sworm } from "../../mod.ts"
import { CurrentWork, withShutdownClock } from "../../src/services/extensionPoints.ts"
import { warn } from "./warn.ts"

/** Runs `wait` as the step of a node's shutdown in which the node waits for its activities or jobs. */
export const asShutdownStep = <A>(backend: Context.Context<Sworm.Backend>, wait: Effect.Effect<A>): Effect.Effect<A> =>
  withShutdownClock(Context.getOrUndefined(backend, Handoff.Handoff)?.finishWork?.(wait) ?? wait, { realTimeMs: 0 })

/** Counts the running activities of one workflow on this node, and lets a leaving node wait for them. */
export class RunningActivities {
  readonly #noneRunning = Latch.makeUnsafe(true)
  #count = 0
  #isLeaving = false

  /** Whether the node is leaving, and therefore starts no more activities. */
  get isLeaving(): boolean {
    return this.#isLeaving
  }

  /**
   * Runs an activity, and counts it among the activities for which a leaving node waits. The activity is not counted
   * while it waits for a sworm that this node has already closed, since it can't finish on this node then.
   */
  count<A, E, R>(activity: Effect.Effect<A, E, R>, isAbandoned: () => boolean): Effect.Effect<A, E, R> {
    return Effect.suspend(() => {
      // The activity is counted while `blockers` is 0. The value is 1 before the activity starts, rises with each call
      // that waits for a closed sworm, and is raised for good when the activity finishes.
      let blockers = 1
      const block = (change: 1 | -1): void => {
        const wasCounted = blockers === 0
        blockers += change
        if (blockers === 0 && ++this.#count === 1) this.#noneRunning.closeUnsafe()
        if (wasCounted && --this.#count === 0) this.#noneRunning.openUnsafe()
      }
      return Effect.acquireUseRelease(
        Effect.sync(() => block(-1)),
        () => Effect.provideService(activity, CurrentWork, { isAbandoned, countWaiting: block }),
        () => Effect.sync(() => block(1))
      )
    })
  }

  /** Waits up to `withinMs` for the results of the running activities to be stored. */
  finish(workflow: string, withinMs: number): Effect.Effect<void> {
    const warnOfTimeout = (): Effect.Effect<void> =>
      warn(
        `${this.#count} activities of "${workflow}" have not finished within ${withinMs} ms. They are interrupted, and ` +
          "run again. To wait longer, raise finishWithin"
      )
    return Effect.suspend(() => {
      this.#isLeaving = true
      return Effect.timeoutOrElse(Effect.interruptible(this.#noneRunning.await), {
        duration: withinMs,
        orElse: warnOfTimeout
      })
    })
  }
}

/** Fibers that wait for conditions, which are checked again at each `wake`. */
import { Effect } from "effect"
import { PendingSet } from "../../util/concurrency/pendingSet.ts"

export class Waiters {
  readonly #waiters = new PendingSet<{ readonly isReady: () => boolean; readonly resume: () => void }>()

  until(isReady: () => boolean): Effect.Effect<void> {
    return Effect.callback<void>((done) => {
      if (isReady()) return done(Effect.void)
      return Effect.sync(this.add(isReady, () => done(Effect.void)))
    })
  }

  /** Calls `resume` at the first `wake` that finds the condition true. Returns the function that cancels the wait. */
  add(isReady: () => boolean, resume: () => void): () => void {
    return this.#waiters.add({ isReady, resume })
  }

  wake(): void {
    this.#waiters.takeEach(({ isReady }) => isReady(), ({ resume }) => resume())
  }
}

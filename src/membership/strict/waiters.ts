/** Fibers that wait for conditions, which are checked again at each `wake`. */
import { Effect } from "effect"

export class Waiters {
  readonly #waiters = new Set<{ readonly isReady: () => boolean; readonly resume: () => void }>()

  until(isReady: () => boolean): Effect.Effect<void> {
    return Effect.callback<void>((done) => {
      if (isReady()) return done(Effect.void)
      return Effect.sync(this.add(isReady, () => done(Effect.void)))
    })
  }

  /** Calls `resume` at the first `wake` that finds the condition true. Returns the function that cancels the wait. */
  add(isReady: () => boolean, resume: () => void): () => void {
    const waiter = { isReady, resume }
    this.#waiters.add(waiter)
    return () => void this.#waiters.delete(waiter)
  }

  wake(): void {
    for (const waiter of this.#waiters) {
      if (!waiter.isReady()) continue
      this.#waiters.delete(waiter)
      waiter.resume()
    }
  }
}

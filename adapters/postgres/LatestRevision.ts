/** Tracks the highest revision of the store that this node has seen in a response, in a notification or by polling. */
import { Effect } from "effect"

/** The highest known revision of the store, and the watches that wait for a higher revision. */
export class LatestRevision {
  #revision = 0
  readonly #waiters = new Set<{ readonly after: number; readonly resume: () => void }>()

  get revision(): number {
    return this.#revision
  }

  observe(revision: number): void {
    if (!(revision > this.#revision)) return
    this.#revision = revision
    for (const waiter of this.#waiters) {
      if (waiter.after >= revision) continue
      this.#waiters.delete(waiter)
      waiter.resume()
    }
  }

  /** Completes when a revision higher than `after` is known. */
  awaitHigherRevision(after: number): Effect.Effect<void> {
    return Effect.callback<void>((done) => {
      if (this.#revision > after) return done(Effect.void)
      const waiter = { after, resume: () => done(Effect.void) }
      this.#waiters.add(waiter)
      return Effect.sync(() => void this.#waiters.delete(waiter))
    })
  }
}

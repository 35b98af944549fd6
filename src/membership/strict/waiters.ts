/** Fibers that wait for conditions, which are checked again at each `wake`. */
import { Effect } from "effect"

export class Waiters {
  readonly #all = new Set<{ readonly isReady: () => boolean; readonly resume: () => void }>()

  until(isReady: () => boolean): Effect.Effect<void> {
    return Effect.callback<void>((done) => {
      if (isReady()) return done(Effect.void)
      const waiter = { isReady, resume: () => done(Effect.void) }
      this.#all.add(waiter)
      return Effect.sync(() => void this.#all.delete(waiter))
    })
  }

  wake(): void {
    for (const waiter of this.#all) {
      if (!waiter.isReady()) continue
      this.#all.delete(waiter)
      waiter.resume()
    }
  }
}

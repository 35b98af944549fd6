/** A semaphore for each key, which exists only while it is in use. */
import { Effect, Semaphore } from "effect"

export class KeyedSemaphore {
  readonly #permits: number
  readonly #inUse = new Map<string, { readonly semaphore: Semaphore.Semaphore; users: number }>()

  constructor(permits: number) {
    this.#permits = permits
  }

  /** Number of keys in use. */
  get size(): number {
    return this.#inUse.size
  }

  withPermits<A, E>(key: string, permits: number, effect: Effect.Effect<A, E>): Effect.Effect<A, E> {
    return Effect.suspend(() => {
      const entry = this.#inUse.get(key) ?? { semaphore: Semaphore.makeUnsafe(this.#permits), users: 0 }
      if (entry.users++ === 0) this.#inUse.set(key, entry)
      const release = Effect.sync(() => --entry.users === 0 && this.#inUse.delete(key))
      return Effect.ensuring(entry.semaphore.withPermits(permits)(effect), release)
    })
  }
}

/** Callbacks that wait for the next change of a name's registry entries. */
import { keyOf } from "../../protocol/table/keyOf.ts"

export class NameWaiters {
  readonly #waiters = new Map<string, Set<() => void>>()

  get isEmpty(): boolean {
    return this.#waiters.size === 0
  }

  has(sworm: string, name: string): boolean {
    return !this.isEmpty && this.#waiters.has(keyOf(sworm, name))
  }

  /** Calls `waiter` once, at the next `wake` of the name; the returned function cancels that. */
  add(sworm: string, name: string, waiter: () => void): () => void {
    const key = keyOf(sworm, name)
    const waiters = this.#waiters.get(key) ?? new Set()
    this.#waiters.set(key, waiters.add(waiter))
    return () => {
      waiters.delete(waiter)
      if (waiters.size === 0 && this.#waiters.get(key) === waiters) this.#waiters.delete(key)
    }
  }

  wake(sworm: string, name: string): void {
    if (this.isEmpty) return
    const key = keyOf(sworm, name)
    const waiters = this.#waiters.get(key)
    if (waiters === undefined) return
    this.#waiters.delete(key)
    for (const waiter of waiters) {
      waiters.delete(waiter)
      waiter()
    }
  }
}

/** Changes that were sent to the store, and wait for their result. They fail when the node's session ends. */
import { Effect, Exit } from "effect"

export const leaseLost = (store: string): string => `this node has lost its lease in ${store}`

export class PendingChanges {
  readonly #ends = new Set<() => void>()

  /**
   * Sends a change and waits for its result. If the session ends first, there may never be one: then it fails with `over`.
   */
  send<A, E>(over: () => E, begin: (done: (answer: Exit.Exit<A, E>) => void) => () => void): Effect.Effect<A, E> {
    return Effect.callback((resume) => {
      const end = (): void => {
        cancel()
        resume(Exit.fail(over()))
      }
      const cancel = begin((answer) => {
        this.#ends.delete(end)
        resume(answer)
      })
      this.#ends.add(end)
      return Effect.sync(() => {
        this.#ends.delete(end)
        cancel()
      })
    })
  }

  /** Calls back when the session ends, unless the returned function is called before. */
  onEnd(end: () => void): () => void {
    this.#ends.add(end)
    return () => void this.#ends.delete(end)
  }

  /** The session has ended. */
  failAll(): void {
    const ends = [...this.#ends]
    this.#ends.clear()
    // the callers may send new requests at once
    for (const end of ends) end()
  }
}

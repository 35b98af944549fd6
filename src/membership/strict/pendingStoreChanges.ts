/** Tracks the changes that are waiting for a result from the store. They fail when the node's session ends. */
import { Effect, Exit } from "effect"
import { PendingSet } from "../../util/concurrency/pendingSet.ts"

export const leaseLost = (store: string): string => `this node has lost its lease in ${store}`

/** Tracks the operations that wait for a response from the store, and fails them when this node loses its lease. */
export class PendingStoreChanges {
  readonly #endCallbacks = new PendingSet<() => void>()

  /**
   * Sends a change and waits for its result. Fails with `sessionEndError` if the session ends first, since a result may
   * never arrive.
   */
  send<A, E>(
    sessionEndError: () => E,
    begin: (done: (result: Exit.Exit<A, E>) => void) => () => void
  ): Effect.Effect<A, E> {
    return Effect.callback((resume) => {
      const unlisten = this.onEnd(() => {
        cancel()
        resume(Exit.fail(sessionEndError()))
      })
      const cancel = begin((result) => {
        unlisten()
        resume(result)
      })
      return Effect.sync(() => {
        unlisten()
        cancel()
      })
    })
  }

  /** Calls `end` when the session ends. The returned function cancels the registration. */
  onEnd(end: () => void): () => void {
    return this.#endCallbacks.add(end)
  }

  /** Fails all operations that wait for the store, because this node has lost its lease. */
  failAll(): void {
    // The callbacks run after the set has been cleared, since a callback may immediately send a new request.
    for (const end of this.#endCallbacks.takeAll()) end()
  }
}

/**
 * Preserves the order of calls across steps that may wait, such as `allow`. Those steps run concurrently, but each call
 * begins only after the earlier calls to the same name have begun.
 */
import { Effect, Latch } from "effect"

/** The position of a call in the queue of calls to one process. */
export interface CallTurn {
  /**
   * Completes once all earlier calls in the queue have begun or were abandoned. The value is `Effect.void` itself if
   * there are no earlier calls.
   */
  readonly wait: Effect.Effect<void>
  /**
   * Removes the call from the queue, once the call has begun or will never begin. Calling this function twice is
   * harmless.
   */
  readonly end: () => void
}

/** A call's position in its queue, which is a doubly linked list. */
interface TurnNode {
  previous: TurnNode | undefined
  next: TurnNode | undefined
  /** Opens when this call reaches the head of the queue. A call that was added to an empty queue has no latch. */
  readonly latch: Latch.Latch | undefined
}

/**
 * Holds a queue of calls for each key, so that calls with the same key begin in order. A `CallTurn` is a position in
 * such a queue.
 */
export class CallTurns {
  /** The last call of each queue, by key. */
  readonly #lastTurns = new Map<string, TurnNode>()

  take(key: string): CallTurn {
    const previous = this.#lastTurns.get(key)
    const latch = previous === undefined ? undefined : Latch.makeUnsafe()
    let node: TurnNode | undefined = { previous, next: undefined, latch }
    if (previous !== undefined) previous.next = node
    this.#lastTurns.set(key, node)
    return {
      // Yielding lets the previous call start first, and prevents a long queue from overflowing the stack.
      wait: latch === undefined ? Effect.void : Effect.andThen(latch.await, Effect.yieldNow),
      end: () => {
        const endedNode = node
        node = undefined
        if (endedNode !== undefined) this.#remove(key, endedNode)
      }
    }
  }

  #remove(key: string, { next, previous }: TurnNode): void {
    if (next !== undefined) next.previous = previous
    else if (previous !== undefined) this.#lastTurns.set(key, previous)
    else this.#lastTurns.delete(key)
    if (previous !== undefined) previous.next = next
    else next?.latch?.openUnsafe()
  }

  /**
   * Queues a call under `key` and runs it. The call is removed from the queue when it exits, unless it has called
   * `turn.end` earlier.
   */
  use<A, E>(key: string, call: (turn: CallTurn) => Effect.Effect<A, E>): Effect.Effect<A, E> {
    return Effect.suspend(() => {
      let turn: CallTurn | undefined
      return Effect.onExit(Effect.suspend(() => call(turn = this.take(key))), () => (turn?.end(), Effect.void))
    })
  }
}

/** Keeps calls in their order through steps that may wait, such as `allow`: those run concurrently, and calls begin in turn. */
import { Effect, Latch } from "effect"

/** The place of a call among those to its name. */
export interface CallTurn {
  /** Returns once all earlier turns have ended. It is `Effect.void` if there are none. */
  readonly wait: Effect.Effect<void>
  /** Ends the turn, when its call has begun or never will. May be called again. */
  readonly end: () => void
}

/** A turn in a doubly linked list. */
interface InLine {
  previous: InLine | undefined
  next: InLine | undefined
  /** Opens when it becomes the first. One that has begun as the first has none. */
  readonly latch: Latch.Latch | undefined
}

export class CallTurns {
  /** The last turn of each line. */
  readonly #last = new Map<string, InLine>()

  take(key: string): CallTurn {
    const previous = this.#last.get(key)
    const latch = previous === undefined ? undefined : Latch.makeUnsafe()
    let own: InLine | undefined = { previous, next: undefined, latch }
    if (previous !== undefined) previous.next = own
    this.#last.set(key, own)
    return {
      // yields, so that the call before it gets under way first, and a long line doesn't fill the stack
      wait: latch === undefined ? Effect.void : Effect.andThen(latch.await, Effect.yieldNow),
      end: () => {
        const ended = own
        own = undefined
        if (ended !== undefined) this.#remove(key, ended)
      }
    }
  }

  #remove(key: string, { next, previous }: InLine): void {
    if (next !== undefined) next.previous = previous
    else if (previous !== undefined) this.#last.set(key, previous)
    else this.#last.delete(key)
    if (previous !== undefined) previous.next = next
    else next?.latch?.openUnsafe()
  }

  /** Takes a turn that ends with the effect at the latest. */
  use<A, E>(key: string, call: (turn: CallTurn) => Effect.Effect<A, E>): Effect.Effect<A, E> {
    return Effect.suspend(() => {
      let turn: CallTurn | undefined
      return Effect.onExit(Effect.suspend(() => call(turn = this.take(key))), () => (turn?.end(), Effect.void))
    })
  }
}

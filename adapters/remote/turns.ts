/** Keeps calls in their order through steps that may wait, such as `allow`: those run concurrently, and calls begin in turn. */
import { Effect, Latch } from "effect"

/** The place of a call among those to its name. */
export interface CallTurn {
  /** Returns once all earlier turns have ended. It is `Effect.void` if there are none. */
  readonly wait: Effect.Effect<void>
  /** Ends the turn, when its call has begun or never will. May be called again. */
  readonly end: () => void
}

export class CallTurns {
  /** Invariant: only the first latch of a line is open, and no line is empty. */
  readonly #lines = new Map<string, Set<Latch.Latch>>()

  take(key: string): CallTurn {
    const line = this.#lines.get(key) ?? new Set()
    const own = Latch.makeUnsafe(line.size === 0)
    this.#lines.set(key, line.add(own))
    return {
      // yields, so that the call before it gets under way first, and a long line doesn't fill the stack
      wait: line.size === 1 ? Effect.void : Effect.andThen(own.await, Effect.yieldNow),
      end: () => {
        if (!line.delete(own)) return
        const [next] = line
        if (next === undefined) this.#lines.delete(key)
        else next.openUnsafe()
      }
    }
  }

  /** Takes a turn that ends with the effect at the latest. */
  use<A, E>(key: string, call: (turn: CallTurn) => Effect.Effect<A, E>): Effect.Effect<A, E> {
    return Effect.acquireUseRelease(Effect.sync(() => this.take(key)), call, ({ end }) => Effect.sync(end))
  }
}

/** A result for which any number of callers can wait. Unlike the wait for a `Deferred`, their waits need no fibers. */
import { Effect, type Exit } from "effect"
import * as Fiberless from "../effect/fiberless.ts"

export class SharedResult<A, E = never> {
  #exit: Exit.Exit<A, E> | undefined
  readonly #waiters = new Set<Fiberless.Requester<A, E>>()

  /** Returns the result if it is known, or else an effect that waits for the result. */
  await(): Effect.Effect<A, E> {
    return this.#exit ?? Fiberless.request(this, this.#addWaiter, undefined)
  }

  /** Sets the result, unless it is set already. */
  complete(exit: Exit.Exit<A, E>): void {
    if (this.#exit !== undefined) return
    this.#exit = exit
    for (const waiter of this.#waiters) {
      this.#waiters.delete(waiter)
      waiter.answer(exit)
    }
  }

  #addWaiter(waiter: Fiberless.Requester<A, E>): Fiberless.Interruptible | undefined {
    if (this.#exit !== undefined) return void waiter.answer(this.#exit)
    this.#waiters.add(waiter)
    return { interrupt: () => Effect.sync(() => void this.#waiters.delete(waiter)) }
  }
}

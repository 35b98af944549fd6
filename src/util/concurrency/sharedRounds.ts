/** Lets many callers share one round of requests, without giving any caller a result that is older than its call. */
import { Deferred, Effect } from "effect"

/** Runs one round at a time. The callers that arrive during a round share the next round. */
export class SharedRounds<A> {
  readonly #round: Effect.Effect<A>
  readonly #fork: (effect: Effect.Effect<unknown>) => void
  #next: Deferred.Deferred<A> | undefined
  #isRunning = false

  constructor(round: Effect.Effect<A>, fork: (effect: Effect.Effect<unknown>) => void) {
    this.#round = round
    this.#fork = fork
  }

  /** Waits for the result of a round that begins after this effect has begun. */
  readonly join: Effect.Effect<A> = Effect.suspend(() => {
    const result = this.#next ??= Deferred.makeUnsafe()
    if (!this.#isRunning) this.#runNext()
    return Deferred.await(result)
  })

  #runNext(): void {
    const result = this.#next
    this.#next = undefined
    this.#isRunning = result !== undefined
    if (result === undefined) return
    this.#fork(Effect.map(Deferred.into(this.#round, result), () => this.#runNext()))
  }
}

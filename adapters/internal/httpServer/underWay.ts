/** Counts the requests whose responses are not complete yet. */
import { Deferred, Effect } from "effect"

/** How long a request may take from a client to here. */
const IN_FLIGHT_MS = 100

/** The same while requests keep coming: a proxy is using up its idle connections, and must not find one cut. */
const BUSY_MS = 500

export class RequestsUnderWay {
  #count = 0
  #begun = 0
  #idle: Deferred.Deferred<void> | undefined

  get isIdle(): boolean {
    return this.#count === 0
  }

  /** Counts a request until the returned function is first called. */
  begin(): () => void {
    this.#count++
    this.#begun++
    let isOver = false
    return () => {
      if (isOver) return
      isOver = true
      if (--this.#count === 0 && this.#idle !== undefined) Deferred.doneUnsafe(this.#idle, Effect.void)
    }
  }

  /** Returns once no request has been under way for a moment: the next one may have been sent already. */
  readonly done: Effect.Effect<void> = Effect.gen({ self: this }, function* () {
    const first = this.#begun
    let begun: number
    do {
      begun = this.#begun
      if (this.#count > 0) yield* Deferred.await(this.#idle = Deferred.makeUnsafe())
      yield* Effect.sleep(this.#begun > first ? BUSY_MS : IN_FLIGHT_MS)
    } while (this.#count > 0 || this.#begun > begun)
  })
}

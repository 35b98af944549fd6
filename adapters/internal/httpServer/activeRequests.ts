/** Counts the requests whose responses are not complete yet. */
import { Deferred, Effect } from "effect"

/** The time that a request may take to travel from a client to this server. */
const MAX_REQUEST_TRANSIT_MS = 100

/**
 * How long `untilIdle` waits for another request, instead of `MAX_REQUEST_TRANSIT_MS`, if requests are still arriving.
 * A proxy is then using up its idle connections, and none of those connections may be cut.
 */
const BUSY_WAIT_MS = 500

export class ActiveRequests {
  #activeCount = 0
  #startedCount = 0
  #idleSignal: Deferred.Deferred<void> | undefined

  get isIdle(): boolean {
    return this.#activeCount === 0
  }

  /** Counts a request until the returned function is first called. */
  begin(): () => void {
    this.#activeCount++
    this.#startedCount++
    let hasEnded = false
    return () => {
      if (hasEnded) return
      hasEnded = true
      if (--this.#activeCount === 0 && this.#idleSignal !== undefined) {
        Deferred.doneUnsafe(this.#idleSignal, Effect.void)
      }
    }
  }

  /**
   * Completes when no request has been active for a moment. The pause allows for a request that a client has already
   * sent.
   */
  readonly untilIdle: Effect.Effect<void> = Effect.gen({ self: this }, function* () {
    const initialCount = this.#startedCount
    let previousCount: number
    do {
      previousCount = this.#startedCount
      if (this.#activeCount > 0) yield* Deferred.await(this.#idleSignal = Deferred.makeUnsafe())
      yield* Effect.sleep(this.#startedCount > initialCount ? BUSY_WAIT_MS : MAX_REQUEST_TRANSIT_MS)
    } while (this.#activeCount > 0 || this.#startedCount > previousCount)
  })
}

/** Counts the requests whose responses are not complete yet. */
import { Deferred, Effect } from "effect"

/** The time that a request may take to travel from a client to this server. */
const IN_FLIGHT_MS = 100

/**
 * This wait replaces `IN_FLIGHT_MS` while requests keep arriving. A proxy is then using up its idle connections, and
 * none of them may be cut.
 */
const BUSY_MS = 500

export class RequestsUnderWay {
  #activeCount = 0
  #startedCount = 0
  #idle: Deferred.Deferred<void> | undefined

  get isIdle(): boolean {
    return this.#activeCount === 0
  }

  /** Counts a request until the returned function is first called. */
  begin(): () => void {
    this.#activeCount++
    this.#startedCount++
    let isOver = false
    return () => {
      if (isOver) return
      isOver = true
      if (--this.#activeCount === 0 && this.#idle !== undefined) Deferred.doneUnsafe(this.#idle, Effect.void)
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
      if (this.#activeCount > 0) yield* Deferred.await(this.#idle = Deferred.makeUnsafe())
      yield* Effect.sleep(this.#startedCount > initialCount ? BUSY_MS : IN_FLIGHT_MS)
    } while (this.#activeCount > 0 || this.#startedCount > previousCount)
  })
}

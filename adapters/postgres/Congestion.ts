/**
 * Extends timeouts while the server responds slowly. A timeout replaces the connection, and on a congested link the
 * round trips of the new login would take longer than a lease lasts.
 */
import { Effect } from "effect"

/** How long a slow response continues to extend timeouts. */
const SLOW_RESPONSE_TTL_MS = 10_000
/** A timeout is extended by this multiple of the latest slow response time. */
const EXTENSION_FACTOR = 2
/** A timeout is extended by at most this multiple of itself, so that a lease still outlasts a dead connection. */
const EXTENSION_RATIO_MAX = 1.5

/** Tracks the recent response times of a node's connections, and applies timeouts that allow for them. */
export class Congestion {
  readonly #nowMs: () => number
  #slowResponse = { tookMs: 0, atMs: 0 }

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs
  }

  get #slowResponseMs(): number {
    return this.#nowMs() - this.#slowResponse.atMs < SLOW_RESPONSE_TTL_MS ? this.#slowResponse.tookMs : 0
  }

  /**
   * Runs a request, and fails with `timeoutError` if the request takes too long. The extension is computed after
   * `limitMs`, so slow responses to other requests extend this timeout until then.
   */
  limit<A, E, R>(request: Effect.Effect<A, E, R>, limitMs: number, timeoutError: () => E): Effect.Effect<A, E, R> {
    const timeout = Effect.sleep(limitMs).pipe(
      Effect.andThen(() =>
        Effect.sleep(Math.min(EXTENSION_RATIO_MAX * limitMs, EXTENSION_FACTOR * this.#slowResponseMs))
      ),
      Effect.andThen(Effect.failSync(timeoutError))
    )
    return Effect.suspend(() => {
      const sentMs = this.#nowMs()
      return Effect.tap(Effect.raceFirst(request, timeout), () => Effect.sync(() => this.#recordResponse(sentMs)))
    })
  }

  #recordResponse(sentMs: number): void {
    const atMs = this.#nowMs()
    // The response replaces the remembered slow response unless it was much quicker. A quick response may only have hit
    // a gap between two large batches, so it doesn't show that the congestion is over.
    if (2 * (atMs - sentMs) > this.#slowResponseMs) this.#slowResponse = { tookMs: atMs - sentMs, atMs }
  }
}

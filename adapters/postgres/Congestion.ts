/**
 * Extends time limits while the server answers slowly. A timeout replaces the connection, and on a congested link the round trips of
 * a login take longer than a lease lasts.
 */
import { Effect } from "effect"

const RECENT_MS = 10_000
/** A limit grows by this multiple of the last slow answer. */
const TIMES = 2
/** It grows by at most this multiple of itself, so that a lease still outlasts a dead connection. */
const GROWTH_MAX = 1.5

export class Congestion {
  readonly #nowMs: () => number
  #slow = { tookMs: 0, atMs: 0 }

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs
  }

  get #slowMs(): number {
    return this.#nowMs() - this.#slow.atMs < RECENT_MS ? this.#slow.tookMs : 0
  }

  /** Runs a request, or fails with `late`. Answers to others count until `limitMs` has passed. */
  limit<A, E, R>(request: Effect.Effect<A, E, R>, limitMs: number, late: () => E): Effect.Effect<A, E, R> {
    const expired = Effect.sleep(limitMs).pipe(
      Effect.andThen(() => Effect.sleep(Math.min(GROWTH_MAX * limitMs, TIMES * this.#slowMs))),
      Effect.andThen(Effect.failSync(late))
    )
    return Effect.suspend(() => {
      const sinceMs = this.#nowMs()
      return Effect.tap(Effect.raceFirst(request, expired), () => Effect.sync(() => this.#answered(sinceMs)))
    })
  }

  #answered(sinceMs: number): void {
    const atMs = this.#nowMs()
    // a quick answer may have found a gap between two batches
    if (2 * (atMs - sinceMs) > this.#slowMs) this.#slow = { tookMs: atMs - sinceMs, atMs }
  }
}

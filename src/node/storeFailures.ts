/**
 * Logs the failures of this node's stores with advice, and retains each store's last failure for `explain` and `sworm
 * doctor`.
 */
import { STORE_OVERLOADED, type StoreName, type StoreQueue } from "../util/pacing/storeQueue.ts"

/** The advice for an operator whose store fails or times out. */
export const STORE_ADVICE: string =
  "look for a lock that another program holds on the database, a slow or full disk, or a server that can't be reached"

/** Matches the text of a timeout. Unlike a store's error, a timeout names no cause, so advice is added to it. */
const TIMEOUT_PATTERN = /no answer within \d+ ms$/

export interface StoreFailure {
  readonly store: StoreName
  readonly text: string
  readonly atMs: number
}

/** Logs the failures of the stores, and remembers the last failure of each store. */
export class StoreFailures {
  readonly #nowMs: () => number
  readonly #warn: (text: string, kind: string) => void
  readonly #queue: StoreQueue
  readonly #lastFailures = new Map<StoreName, StoreFailure>()

  constructor(nowMs: () => number, queue: StoreQueue, warn: (text: string, kind: string) => void) {
    this.#queue = queue
    this.#nowMs = nowMs
    this.#warn = warn
  }

  /**
   * Reports a failure. Its log line is rate-limited by `kind`, which no other warning may share: an outage would
   * otherwise crowd that warning out of the log.
   */
  report(store: StoreName, text: string, kind: string = store): void {
    if (this.#queue.isLong && TIMEOUT_PATTERN.test(text)) {
      this.#queue.overloadedMs = this.#nowMs()
      return this.#warn(
        `${this.#queue.openRequests} requests of this node wait: ${STORE_OVERLOADED}`,
        "overloaded store"
      )
    }
    this.#lastFailures.set(store, { store, text, atMs: this.#nowMs() })
    this.#warn(
      TIMEOUT_PATTERN.test(text) ? `${text}. Operations that need the store are waiting: ${STORE_ADVICE}` : text,
      kind
    )
  }

  /**
   * Returns each store's last failure, if it occurred within `ms`. A later success doesn't clear a failure, because a
   * locked database still serves reads.
   */
  within(ms: number): ReadonlyArray<StoreFailure> {
    return [...this.#lastFailures.values()].filter(({ atMs }) => this.#nowMs() - atMs < ms)
  }
}

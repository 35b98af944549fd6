/** Logs the failures of this node's stores with advice, and keeps the last of each for `explain` and `sworm doctor`. */
import { STORE_OVERLOADED, type StoreName, type StoreQueue } from "../util/storeQueue.ts"

export const STORE_ADVICE: string =
  "look for a lock that another program holds on the database, a slow or full disk, or a server that can't be reached"

/** A timeout has no cause in its text, unlike the errors of a store. */
const TIMED_OUT = /no answer within \d+ ms$/

export interface StoreFailure {
  readonly store: StoreName
  readonly text: string
  readonly atMs: number
}

export class StoreFailures {
  readonly #nowMs: () => number
  readonly #warn: (text: string, kind: string) => void
  readonly #queue: StoreQueue
  readonly #last = new Map<StoreName, StoreFailure>()

  constructor(nowMs: () => number, queue: StoreQueue, warn: (text: string, kind: string) => void) {
    this.#queue = queue
    this.#nowMs = nowMs
    this.#warn = warn
  }

  /** Reports a failure; its log line is rate-limited by `kind`. */
  report(store: StoreName, text: string, kind = ""): void {
    if (this.#queue.isLong && TIMED_OUT.test(text)) {
      this.#queue.overloadedMs = this.#nowMs()
      return this.#warn(
        `${this.#queue.openRequests} requests of this node wait: ${STORE_OVERLOADED}`,
        "overloaded store"
      )
    }
    this.#last.set(store, { store, text, atMs: this.#nowMs() })
    this.#warn(
      TIMED_OUT.test(text) ? `${text}. Operations that need the store are waiting: ${STORE_ADVICE}` : text,
      kind
    )
  }

  /** The last failure of each store within this time. A success ends none: a locked database still answers reads. */
  within(ms: number): ReadonlyArray<StoreFailure> {
    return [...this.#last.values()].filter(({ atMs }) => this.#nowMs() - atMs < ms)
  }
}

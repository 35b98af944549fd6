/** A model of a store with group commit, whose writes are answered in batches, behind the admission control of one node. */
import { seededRandom } from "../../../src/protocol/rules/random.ts"
import { StoreQueue } from "../../../src/util/pacing/storeQueue.ts"

const CALL_TIMEOUT_MS = 20_000
const WRITERS = 3
const TICK_MS = 10

export interface Phase {
  readonly seconds: number
  /** So many calls arrive together, every `everyMs`. */
  readonly calls: number
  readonly everyMs: number
  /** The time that a row adds to its batch. */
  readonly rowMs: number
  /** This share of the rows delays the whole batch further. */
  readonly outliers?: { readonly share: number; readonly extraMs: number }
}

export interface Counts {
  rejected: number
  inTime: number
  late: number
}

export class BatchingStore {
  #nowMs = 0
  readonly #queue = new StoreQueue(() => this.#nowMs, () => {})
  readonly #random: () => number
  readonly #maxRows: number
  /** The arrival times of the writes that are in no batch yet. */
  readonly #waiting: Array<number> = []
  readonly #batches = new Set<{ readonly arrivals: ReadonlyArray<number>; readonly endMs: number }>()

  constructor(seed: number, maxRows: number) {
    this.#random = seededRandom(seed)
    this.#maxRows = maxRows
  }

  /** Counts the calls that end during the phase. */
  run(phase: Phase): Counts {
    const counts: Counts = { rejected: 0, inTime: 0, late: 0 }
    for (const endMs = this.#nowMs + 1000 * phase.seconds; this.#nowMs < endMs; this.#nowMs += TICK_MS) {
      this.#answerBatches(counts)
      if (this.#nowMs % phase.everyMs === 0) this.#admit(phase.calls, counts)
      this.#beginBatches(phase)
    }
    return counts
  }

  #answerBatches(counts: Counts): void {
    for (const batch of this.#batches) {
      if (batch.endMs > this.#nowMs) continue
      this.#batches.delete(batch)
      for (const arrivalMs of batch.arrivals) {
        const tookMs = this.#nowMs - arrivalMs
        this.#queue.openRequests--
        this.#queue.recordResponse(tookMs, this.#nowMs, "snapshots write")
        counts[tookMs > CALL_TIMEOUT_MS ? "late" : "inTime"]++
      }
    }
  }

  #admit(calls: number, counts: Counts): void {
    for (let n = 0; n < calls; n++) {
      if (this.#queue.whyRejected(CALL_TIMEOUT_MS, 1, false) === undefined) {
        this.#queue.openRequests++
        this.#waiting.push(this.#nowMs)
      } else counts.rejected++
    }
  }

  #beginBatches({ outliers = { share: 0, extraMs: 0 }, rowMs }: Phase): void {
    while (this.#batches.size < WRITERS && this.#waiting.length > 0) {
      const arrivals = this.#waiting.splice(0, this.#maxRows)
      const slowRows = arrivals.filter(() => this.#random() < outliers.share).length
      this.#batches.add({ arrivals, endMs: this.#nowMs + arrivals.length * rowMs + slowRows * outliers.extraMs })
    }
  }
}

/**
 * Adapts the size of transactions to the bandwidth of the database. Excess data then waits in the node instead of on
 * the connection, where it would delay the renewal of leases.
 */

const BYTES_MAX = 8 * 1024 * 1024
const BYTES_INITIAL = 64 * 1024
/** The smallest byte limit to which slow transactions can reduce a batch. Only a timeout lowers the limit further. */
const BYTES_MIN = 16 * 1024
/** Transactions shrink if they take longer than this, and grow if they take less than half of it. */
const TARGET_DURATION_MS = 600
/** The factor by which a batch shrinks after a timeout. */
export const TIMEOUT_DIVISOR = 8

/** Computes the byte limit of the next batch from the durations and timeouts of earlier batches. */
export class BatchSize {
  /** The current byte limit: no further row is added to a transaction that already has this many bytes. */
  maxBytes: number = BYTES_INITIAL
  /**
   * The duration of the last transaction of about the minimum size. Smaller batches can't reduce this latency, so it is
   * subtracted from each measured duration.
   */
  #latencyMs = 0

  recordDuration(rows: number, bytes: number, tookMs: number): void {
    this.#latencyMs = rows === 1 || (bytes <= 2 * BYTES_MIN && this.maxBytes >= BYTES_MIN)
      ? tookMs
      : Math.min(this.#latencyMs, tookMs)
    const transferMs = tookMs - this.#latencyMs
    if (transferMs > TARGET_DURATION_MS) {
      this.maxBytes = Math.min(this.maxBytes, Math.max(BYTES_MIN, bytes * TARGET_DURATION_MS / transferMs))
    } else if (2 * transferMs < TARGET_DURATION_MS && bytes >= this.maxBytes) {
      this.maxBytes = Math.min(BYTES_MAX, 2 * this.maxBytes)
    }
  }

  recordTimeout(bytes: number): void {
    this.maxBytes = Math.max(1, Math.min(this.maxBytes, bytes / TIMEOUT_DIVISOR))
  }
}

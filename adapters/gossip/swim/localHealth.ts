/**
 * Implements Lifeguard's local health score, which is 0 on a healthy node. The score rises with each sign that this
 * node itself is slow, and the node's timeouts grow with the score.
 */

/**
 * The maximum local health score, as in hashicorp/memberlist. At this score, timeouts are nine times their usual
 * length.
 */
const MAX_SLOWNESS = 8

export class LocalHealth {
  #slowness = 0
  #lastTickAtMs: number | undefined

  /** The factor by which this node multiplies its timeouts. */
  get factor(): number {
    return 1 + this.#slowness
  }

  /** Adjusts the local health score. A positive `delta` means that this node seems slower. */
  adjust(delta: number): void {
    this.#slowness = Math.max(0, Math.min(MAX_SLOWNESS, this.#slowness + delta))
  }

  /** Ignores the time since the last tick, so that a deliberate pause doesn't count as a stall. */
  resume(): void {
    this.#lastTickAtMs = undefined
  }

  /** Returns the milliseconds since the last tick if this tick is late, and 0 if it is on time. */
  lag(now: number, expectedMs: number): number {
    const lag = this.#lastTickAtMs === undefined ? 0 : now - this.#lastTickAtMs
    this.#lastTickAtMs = now
    if (lag <= 2 * expectedMs) return 0
    this.adjust(1)
    return lag
  }
}

/**
 * Measures what each kind of message in a queue costs, relative to the other kinds, so that quick messages are not
 * judged by the pace of slow messages.
 */

interface Cost {
  ms: number
  count: number
}

/** Each call of `estimate` multiplies the older measurements by this factor, so that recent messages count more. */
const DECAY_FACTOR = 7 / 8
/** The most kinds of messages whose costs are measured. The number is limited because other nodes choose the kinds. */
const MAX_KINDS = 256

/** Measures the relative cost of each kind of message in one queue. */
export class MessageCosts {
  readonly #costByKind = new Map<unknown, Cost>()
  #currentCost: Cost | undefined
  #currentBeganMs = 0
  #meanMs = 0

  /** Records that a message begins. The cost of a message is the time until the next message begins. */
  recordBegin(kind: unknown, nowMs: number): void {
    if (this.#currentCost !== undefined) {
      this.#currentCost.ms += nowMs - this.#currentBeganMs
      this.#currentCost.count++
    }
    if (!this.#costByKind.has(kind) && this.#costByKind.size < MAX_KINDS) {
      this.#costByKind.set(kind, { ms: 0, count: 0 })
    }
    this.#currentCost = this.#costByKind.get(kind)
    this.#currentBeganMs = nowMs
  }

  estimate(): void {
    let [ms, count] = [0, 0]
    for (const cost of this.#costByKind.values()) {
      ms += cost.ms *= DECAY_FACTOR
      count += cost.count *= DECAY_FACTOR
    }
    this.#meanMs = count === 0 ? 0 : ms / count
  }

  /**
   * Returns the cost of a kind of message, as a multiple of the mean cost of recent messages. A kind counts as free
   * until it has been measured.
   */
  weightOf(kind: unknown): number {
    if (this.#meanMs === 0) return 1
    const cost = this.#costByKind.get(kind)
    return cost === undefined || cost.count === 0 ? 0 : cost.ms / cost.count / this.#meanMs
  }
}

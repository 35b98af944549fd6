/**
 * Measures what each kind of message in a queue costs, relative to the other kinds, so that quick messages are not
 * judged by the pace of slow messages.
 */

interface Cost {
  ms: number
  count: number
}

/** The weight that older measurements keep at each estimate. */
const DECAY = 7 / 8
/** The number of kinds is limited, because other nodes choose them. */
const MAX_KINDS = 256

export class MessageCosts {
  readonly #costByKind = new Map<unknown, Cost>()
  #currentCost: Cost | undefined
  #sinceMs = 0
  #meanMs = 0

  /** Records that a message begins. The cost of a message is the time until the next message begins. */
  recordBegin(kind: unknown, nowMs: number): void {
    if (this.#currentCost !== undefined) {
      this.#currentCost.ms += nowMs - this.#sinceMs
      this.#currentCost.count++
    }
    if (!this.#costByKind.has(kind) && this.#costByKind.size < MAX_KINDS) {
      this.#costByKind.set(kind, { ms: 0, count: 0 })
    }
    this.#currentCost = this.#costByKind.get(kind)
    this.#sinceMs = nowMs
  }

  estimate(): void {
    let [ms, count] = [0, 0]
    for (const cost of this.#costByKind.values()) {
      ms += cost.ms *= DECAY
      count += cost.count *= DECAY
    }
    this.#meanMs = count === 0 ? 0 : ms / count
  }

  /**
   * Returns the cost of a kind, as a multiple of the mean cost of recent messages. A kind counts as free until it has
   * been measured.
   */
  weightOf(kind: unknown): number {
    if (this.#meanMs === 0) return 1
    const cost = this.#costByKind.get(kind)
    return cost === undefined || cost.count === 0 ? 0 : cost.ms / cost.count / this.#meanMs
  }
}

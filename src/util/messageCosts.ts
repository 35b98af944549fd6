/** What each kind of message in a queue costs, relative to the others: quick ones must not be judged by the pace of slow ones. */

interface Cost {
  ms: number
  count: number
}

/** The weight that older measurements keep at each estimate. */
const DECAY = 7 / 8
/** Other nodes choose the kinds. */
const MAX_KINDS = 256

export class MessageCosts {
  readonly #kinds = new Map<unknown, Cost>()
  #current: Cost | undefined
  #sinceMs = 0
  #meanMs = 0

  /** A message costs the time until the next one begins. */
  begins(kind: unknown, nowMs: number): void {
    if (this.#current !== undefined) {
      this.#current.ms += nowMs - this.#sinceMs
      this.#current.count++
    }
    if (!this.#kinds.has(kind) && this.#kinds.size < MAX_KINDS) this.#kinds.set(kind, { ms: 0, count: 0 })
    this.#current = this.#kinds.get(kind)
    this.#sinceMs = nowMs
  }

  estimate(): void {
    let [ms, count] = [0, 0]
    for (const cost of this.#kinds.values()) {
      ms += cost.ms *= DECAY
      count += cost.count *= DECAY
    }
    this.#meanMs = count === 0 ? 0 : ms / count
  }

  /** As a multiple of the mean message that was served lately. A kind counts as free until it has been measured. */
  weightOf(kind: unknown): number {
    if (this.#meanMs === 0) return 1
    const cost = this.#kinds.get(kind)
    return cost === undefined || cost.count === 0 ? 0 : cost.ms / cost.count / this.#meanMs
  }
}

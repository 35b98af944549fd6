/**
 * Caches the results of reads for the step that follows immediately, which would otherwise repeat those reads. Each
 * result can be taken only once.
 */
import { keyOf } from "../../protocol/table/keyOf.ts"
import { OrderedMap } from "../../protocol/table/orderedMap.ts"

const MAX_AGE_MS = 1000
const MAX_ENTRIES = 4096

/** A short-lived cache of read results by process name, from which each result can be taken once. */
export class ReadAhead<A> {
  readonly #nowMs: () => number
  readonly #maxAgeMs: number
  /** The cached results, oldest first. */
  readonly #entries = new OrderedMap<string, { value: A | undefined; readonly atMs: number }>(MAX_ENTRIES)

  constructor(nowMs: () => number, maxAgeMs: number = MAX_AGE_MS) {
    this.#nowMs = nowMs
    this.#maxAgeMs = maxAgeMs
  }

  put(sworm: string, name: string, value: A): void {
    const atMs = this.#nowMs()
    while (atMs - (this.#entries.oldest?.[1].atMs ?? Infinity) >= this.#maxAgeMs) this.#entries.shift()
    this.#entries.set(keyOf(sworm, name), { value, atMs })
  }

  has(sworm: string, name: string): boolean {
    return this.#nowMs() - (this.#entries.get(keyOf(sworm, name))?.atMs ?? -Infinity) < this.#maxAgeMs
  }

  take(sworm: string, name: string): A | undefined {
    if (this.#entries.size === 0) return undefined
    const key = keyOf(sworm, name)
    const entry = this.#entries.get(key)
    if (entry === undefined) return undefined
    const { atMs, value } = entry
    this.#entries.delete(key)
    // A deleted entry can outlive a garbage collection (see `pendingSet.ts`), and must not keep its value alive.
    entry.value = undefined
    return this.#nowMs() - atMs < this.#maxAgeMs ? value : undefined
  }
}

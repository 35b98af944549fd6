/** The table of a snapshot store in memory. */
import { Effect } from "effect"
import { compareUtf8 } from "../../util/compareUtf8.ts"
import { MAX_REQUEST_BYTES } from "./pages.ts"
import { SortedKeys } from "./sortedKeys.ts"
import { ITEMS, type RangeEntry, type RowCommit, type RowRange, type Transactions } from "./transactions.ts"

interface MemoryRow {
  readonly data?: Uint8Array | undefined
  readonly epoch?: number | undefined
  readonly copy?: string | undefined
}

export class MemoryRows {
  readonly #sworms = new Map<string, { readonly rows: Map<string, MemoryRow>; readonly names: SortedKeys }>()

  get(sworm: string, name: string): MemoryRow | undefined {
    return this.#sworms.get(sworm)?.rows.get(name)
  }

  set(sworm: string, name: string, row: MemoryRow | undefined): void {
    if (!this.#sworms.has(sworm)) this.#sworms.set(sworm, { rows: new Map(), names: new SortedKeys() })
    const { names, rows } = this.#sworms.get(sworm)!
    if (row === undefined) return void (rows.delete(name) && names.delete(name))
    if (!rows.has(name)) names.add(name)
    rows.set(name, row)
  }

  /** Writes on the condition of `FencedSnapshots.put`. */
  put(sworm: string, name: string, data: Uint8Array, epoch: number, copy: string): boolean {
    const { copy: last = copy, epoch: lastEpoch = epoch } = this.get(sworm, name) ?? {}
    if (epoch < lastEpoch || (epoch === lastEpoch && copy !== last)) return false
    this.set(sworm, name, { data: data.slice(), epoch, copy })
    return true
  }

  #commit({ data, id, items, name, over, sworm, version }: RowCommit): boolean {
    const last = this.get(sworm, name)?.copy
    if ((over !== undefined && last !== over && last !== id) || !this.put(sworm, name, data, version, id)) return false
    for (const [key, value] of items) this.set(ITEMS, key, value && { data: value.slice() })
    return true
  }

  #range({ from, isReversed, limit, sworm, to }: RowRange): ReadonlyArray<RangeEntry> {
    return this.#page(sworm, this.#sworms.get(sworm)?.names.between(from, to, isReversed) ?? [], limit)
  }

  #page(sworm: string, names: Iterable<string>, limit = Infinity): ReadonlyArray<RangeEntry> {
    const found: Array<RangeEntry> = []
    let bytes = 0
    for (const name of names) {
      const data = this.get(sworm, name)?.data
      if (data === undefined) continue
      bytes += data.length
      if (found.push([name, data]) === limit || bytes >= MAX_REQUEST_BYTES) break
    }
    return found
  }

  readonly transactions: Transactions = {
    names: undefined,
    commit: (commit) => Effect.sync(() => this.#commit(commit)),
    range: (range) => Effect.sync(() => this.#range(range)),
    items: (sworm, name, query) =>
      Effect.sync(() => {
        const items = "keys" in query
          ? this.#page(ITEMS, query.keys.toSorted(compareUtf8))
          : this.#range({ ...query, sworm: ITEMS })
        return { id: this.get(sworm, name)?.copy, items }
      }),
    removeRange: (range) =>
      Effect.sync(() => {
        const found = this.#range(range)
        for (const [name] of found) this.set(range.sworm, name, undefined)
        return found.at(-1)?.[0]
      }),
    removeRow: (sworm, name, id) =>
      Effect.sync(() => this.get(sworm, name)?.copy === id ? this.set(sworm, name, undefined) : undefined)
  }
}

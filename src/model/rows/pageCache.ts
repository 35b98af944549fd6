/** The pages of collections that a node has read lately. A page is found by the commit whose entries it has, so none is ever stale. */
import type { FoundItems, ItemQuery } from "./transactions.ts"

/** Limit of each of the two generations. */
const MAX_BYTES = 2 * 1024 * 1024
const ENTRY_BYTES = 250

const keyOf = (commit: string, { from, isReversed, limit, to }: Extract<ItemQuery, { from: string }>): string =>
  `${commit} ${limit} ${isReversed === true} ${from.length} ${from}${to}`

export class PageCache {
  #newer = new Map<string, FoundItems>()
  #older = new Map<string, FoundItems>()
  #bytes = 0

  get(commit: string | undefined, query: ItemQuery): FoundItems | undefined {
    if (commit === undefined || "keys" in query) return undefined
    const key = keyOf(commit, query)
    return this.#newer.get(key) ?? this.#older.get(key)
  }

  put(query: ItemQuery, page: FoundItems): void {
    if (page.id === undefined || "keys" in query) return
    const key = keyOf(page.id, query)
    const bytes = page.items.reduce(
      (sum, [name, value]) => sum + ENTRY_BYTES + name.length + value.length,
      ENTRY_BYTES + key.length
    )
    if (bytes > MAX_BYTES / 4) return
    if (this.#bytes + bytes > MAX_BYTES) [this.#older, this.#newer, this.#bytes] = [this.#newer, new Map(), 0]
    this.#bytes += bytes
    this.#newer.set(key, page)
  }
}

/**
 * The pages and entries of collections that the processes of a node have read or written lately. A page is found by the commit
 * whose entries it has. An entry is found by a series of commits of one copy, each of which updates it. So none is ever stale.
 */
import type { RowHead } from "../../protocol/rules/rows.ts"
import { bytesIn, isFullPage } from "./pages.ts"
import type { FoundItems, ItemQuery, ItemWrite, RangeEntry } from "./transactions.ts"

/** Limit of each of the two generations. */
const MAX_BYTES = 2 * 1024 * 1024

/** The memory of an entry or a page, without its values. */
const overheadOf = (key: string): number => 250 + key.length

const keyOf = (commit: string, { from, isReversed, limit, to }: Extract<ItemQuery, { from: string }>): string =>
  `${commit} ${limit} ${isReversed === true} ${from.length} ${from}${to}`

export class PageCache {
  #newer = new Map<string, ReadonlyArray<RangeEntry>>()
  #older = new Map<string, ReadonlyArray<RangeEntry>>()
  #bytes = 0
  /** The series of each copy, by its latest head. A head that was read from the store begins a new one. */
  readonly #series = new WeakMap<RowHead, number>()
  #lastSeries = 0

  /** Returns the answer to a query, if all of it is known. */
  get(head: RowHead, query: ItemQuery): FoundItems | undefined {
    const keys = "keys" in query ? query.keys.map((key) => `${this.#series.get(head)} ${key}`) : [keyOf(head.id, query)]
    const pages = keys.map((key) => this.#newer.get(key) ?? this.#older.get(key))
    return pages.every((page) => page !== undefined) ? { id: head.id, items: pages.flat() } : undefined
  }

  /** Notes an answer of the store. `head` is that of the copy when the answer arrives. */
  put(head: RowHead | undefined, query: ItemQuery, { id, items }: FoundItems): void {
    if (id === undefined || id !== head?.id || isFullPage(items)) return
    if (!("keys" in query)) return this.#set(keyOf(id, query), items)
    const values = new Map(items)
    this.advance(head, head, query.keys.map((key) => [key, values.get(key)]))
  }

  /** Notes a commit that has replaced `before`, with the entries that it has written. */
  advance(before: RowHead, after: RowHead, entries: ReadonlyArray<ItemWrite>): void {
    const series = this.#series.get(before) ?? ++this.#lastSeries
    this.#series.delete(before)
    this.#series.set(after, series)
    // copied, since a value may be a view of a driver's much larger buffer
    for (const [key, value] of entries) this.#set(`${series} ${key}`, value ? [[key, new Uint8Array(value)]] : [])
  }

  #set(key: string, page: ReadonlyArray<RangeEntry>): void {
    const bytes = page.reduce((sum, [name]) => sum + overheadOf(name), overheadOf(key) + bytesIn(page))
    this.#older.delete(key)
    if (bytes > MAX_BYTES / 4) return void this.#newer.delete(key)
    if (this.#bytes + bytes > MAX_BYTES) [this.#older, this.#newer, this.#bytes] = [this.#newer, new Map(), 0]
    this.#bytes += bytes
    this.#newer.set(key, page)
  }
}

/**
 * Caches the pages and entries of collections that the processes of a node have recently read or written.
 *
 * The cache is never stale. A page is cached under the id of the commit at which it was read. A single entry is cached
 * under a series number, which stands for consecutive commits of one instance, and each of those commits updates the
 * cached entry.
 */
import type { RowHead } from "../../protocol/rules/rows.ts"
import { bytesIn, isFullPage } from "../../model/rows/pages.ts"
import type { FoundItems, ItemQuery, ItemWrite, RangeEntry } from "../../model/rows/transactions.ts"

/**
 * The cache consists of a map of newer pages and a map of older pages, each with at most this size. When the newer map
 * is full, it replaces the older map.
 */
const MAX_BYTES = 2 * 1024 * 1024

/** Estimates the bytes that an entry or a page takes in memory, excluding its values. */
const overheadOf = (key: string): number => 250 + key.length

const pageKeyOf = (commit: string, { from, isReversed, limit, to }: Extract<ItemQuery, { from: string }>): string =>
  `${commit} ${limit} ${isReversed === true} ${from.length} ${from}${to}`

/** A node's cache of the collection entries that its processes have recently read or written. */
export class PageCache {
  #newerPages = new Map<string, ReadonlyArray<RangeEntry>>()
  #olderPages = new Map<string, ReadonlyArray<RangeEntry>>()
  #bytes = 0
  /**
   * The number under which each instance's entries are cached, by the header of the instance's latest stored row. The
   * number stays the same across the instance's own commits, and a header that was read from the store gets a new
   * number.
   */
  readonly #series = new WeakMap<RowHead, number>()
  #lastSeries = 0

  /** Returns the result of a query, or `undefined` unless the whole result is cached. */
  get(head: RowHead, query: ItemQuery): FoundItems | undefined {
    const keys = "keys" in query
      ? query.keys.map((key) => `${this.#series.get(head)} ${key}`)
      : [pageKeyOf(head.id, query)]
    const pages = keys.map((key) => this.#newerPages.get(key) ?? this.#olderPages.get(key))
    return pages.every((page) => page !== undefined) ? { id: head.id, items: pages.flat() } : undefined
  }

  /**
   * Caches the result of a query. `head` is the header of the instance's latest stored row at the time when the result
   * arrives.
   */
  put(head: RowHead | undefined, query: ItemQuery, { id, items }: FoundItems): void {
    if (id === undefined || id !== head?.id || isFullPage(items)) return
    if (!("keys" in query)) return this.#set(pageKeyOf(id, query), items)
    const values = new Map(items)
    this.advance(head, head, query.keys.map((key) => [key, values.get(key)]))
  }

  /**
   * Records that a commit has replaced the row header `before` by `after`, and caches the collection entries that the
   * commit has written.
   */
  advance(before: RowHead, after: RowHead, entries: ReadonlyArray<ItemWrite>): void {
    const series = this.#series.get(before) ?? ++this.#lastSeries
    this.#series.delete(before)
    this.#series.set(after, series)
    // Each value is copied, because it may be a view of a database driver's much larger buffer.
    for (const [key, value] of entries) this.#set(`${series} ${key}`, value ? [[key, new Uint8Array(value)]] : [])
  }

  #set(key: string, page: ReadonlyArray<RangeEntry>): void {
    const bytes = page.reduce((sum, [name]) => sum + overheadOf(name), overheadOf(key) + bytesIn(page))
    this.#olderPages.delete(key)
    if (bytes > MAX_BYTES / 4) return void this.#newerPages.delete(key)
    if (this.#bytes + bytes > MAX_BYTES) {
      ;[this.#olderPages, this.#newerPages, this.#bytes] = [this.#newerPages, new Map(), 0]
    }
    this.#bytes += bytes
    this.#newerPages.set(key, page)
  }
}

/** A store ends its answer with the value that reaches `MAX_REQUEST_BYTES`, so a query may take several requests. */
import { justAfter } from "../../protocol/rules/collections.ts"
import { compareUtf8 } from "../../util/compareUtf8.ts"
import type { ItemQuery, RangeEntry } from "./transactions.ts"

export const MAX_REQUEST_BYTES = 4 * 1024 * 1024

export const bytesIn = (page: ReadonlyArray<RangeEntry>): number =>
  page.reduce((sum, [, { length }]) => sum + length, 0)

/** Whether the store may have left out entries for their size. */
export const isFullPage = (page: ReadonlyArray<RangeEntry>): boolean => bytesIn(page) >= MAX_REQUEST_BYTES

/** The query for the entries that a page has left out; `undefined` if there are none. */
export const queryAfter = (query: ItemQuery, page: ReadonlyArray<RangeEntry>): ItemQuery | undefined => {
  if (!isFullPage(page)) return undefined
  const [last] = page.at(-1)!
  if ("keys" in query) {
    const keys = query.keys.filter((key) => compareUtf8(key, last) > 0)
    return keys.length === 0 ? undefined : { keys }
  }
  const bound = query.isReversed === true ? { to: last } : { from: justAfter(last) }
  return page.length === query.limit ? undefined : { ...query, ...bound, limit: query.limit - page.length }
}

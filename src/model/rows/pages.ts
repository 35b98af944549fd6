/**
 * A store truncates its response after the value that reaches `MAX_REQUEST_BYTES`, so a query may need several
 * requests.
 */
import { keyAfter } from "../../durable/collections/rules.ts"
import { compareUtf8 } from "../../util/compareUtf8.ts"
import type { ItemQuery, RangeEntry } from "./transactions.ts"

export const MAX_REQUEST_BYTES = 4 * 1024 * 1024

export const bytesIn = (page: ReadonlyArray<RangeEntry>): number =>
  page.reduce((sum, [, { length }]) => sum + length, 0)

/** Whether the page has reached the size limit, so that the store may have omitted further entries. */
export const isFullPage = (page: ReadonlyArray<RangeEntry>): boolean => bytesIn(page) >= MAX_REQUEST_BYTES

/** Returns the query for the entries that a truncated page has omitted, or `undefined` if the result is complete. */
export const queryAfter = (query: ItemQuery, page: ReadonlyArray<RangeEntry>): ItemQuery | undefined => {
  if (!isFullPage(page)) return undefined
  const [lastKey] = page.at(-1)!
  if ("keys" in query) {
    const keys = query.keys.filter((key) => compareUtf8(key, lastKey) > 0)
    return keys.length === 0 ? undefined : { keys }
  }
  const bound = query.isReversed === true ? { to: lastKey } : { from: keyAfter(lastKey) }
  return page.length === query.limit ? undefined : { ...query, ...bound, limit: query.limit - page.length }
}

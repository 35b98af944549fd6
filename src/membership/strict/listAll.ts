/** Lists all keys of a range at one revision. The keys are read in pages, so that no request times out. */
import { Effect } from "effect"
import type { Keys, KeyValue, RangeResult, SharedStore, StoreError } from "./sharedStore.ts"

/** Pages are large, since a store may count all keys of the range for each page. */
const PAGE_SIZE = 5000

export const listAll = (
  store: Pick<SharedStore, "range">,
  keys: Keys,
  pageSize = PAGE_SIZE
): Effect.Effect<RangeResult, StoreError> =>
  Effect.gen(function* () {
    const kvs: Array<KeyValue> = []
    let revision: number | undefined
    let limit = pageSize
    let { from } = keys
    while (true) {
      const response = store.range({ from, to: keys.to }, { limit, revision })
      const canRetryWithSmallerPage = ({ reason }: StoreError): boolean => reason === "TooLarge" && limit > 1
      const read = yield* Effect.catchIf(response, canRetryWithSmallerPage, () => Effect.undefined)
      if (read === undefined) {
        limit = Math.ceil(limit / 2)
        continue
      }
      revision ??= read.revision
      for (const kv of read.kvs) kvs.push(kv)
      const last = read.kvs.at(-1)
      if (last === undefined || read.count <= read.kvs.length) return { revision, kvs, count: kvs.length }
      from = `${last.key}\0`
    }
  })

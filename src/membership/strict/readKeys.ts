/** Reads single keys in one transaction, or in several if the store accepts fewer steps than it should. */
import { Effect } from "effect"
import type { KeyValue, SharedStore, StoreError } from "./sharedStore.ts"

/** The result of reading a key, and the revision at which it was read. */
export interface KeyReadResult {
  readonly kvs: ReadonlyArray<KeyValue>
  readonly revision: number
}

export const readKeys = (
  store: SharedStore,
  keys: ReadonlyArray<string>
): Effect.Effect<ReadonlyArray<KeyReadResult>, StoreError> =>
  Effect.matchEffect(store.txn({ then: keys.map((key) => ({ range: { key } })) }), {
    onSuccess: ({ results, revision }) => Effect.succeed(results.map(({ kvs = [] }) => ({ kvs, revision }))),
    onFailure: (error) => {
      if (keys.length <= 1 || (error.reason !== "Invalid" && error.reason !== "TooLarge")) return Effect.fail(error)
      const middle = keys.length >> 1
      const halves = [keys.slice(0, middle), keys.slice(middle)]
      return Effect.map(Effect.forEach(halves, (half) => readKeys(store, half)), (results) => results.flat())
    }
  })

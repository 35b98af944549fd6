/** Reads, lists and removes the snapshots in a `KeyValueStore`. Their keys have the form `<prefix><sworm>/<name>`. */
import { Effect, Stream } from "effect"
import type { KeyValueStore } from "effect/persistence"
import { storageKey } from "../../src/model/rows/storageKey.ts"
import { SnapshotStoreError } from "../../src/SwormError.ts"
import { orUndefined } from "../../src/util/orUndefined.ts"
import type { OldSnapshotStore } from "../sql/import/options.ts"

const withStoreError = Effect.mapError(({ message }: KeyValueStore.KeyValueStoreError) =>
  new SnapshotStoreError({ detail: message })
)

export const readKeyValues = (store: KeyValueStore.KeyValueStore, prefix: string): OldSnapshotStore => {
  const keyOf = (sworm: string, name: string): string => prefix + storageKey(sworm, name)
  const ownersOf = (key: string): ReadonlyArray<readonly [string, string]> => {
    const [sworm, name] = orUndefined(() => key.slice(prefix.length).split("/").map(decodeURIComponent)) ?? []
    return sworm !== undefined && name !== undefined && keyOf(sworm, name) === key ? [[sworm, name]] : []
  }
  return {
    get: (sworm, name) => withStoreError(store.getUint8Array(keyOf(sworm, name))),
    remove: (sworm, name) => withStoreError(store.remove(keyOf(sworm, name))),
    // With a prefix such as "shop", the keys of another cluster with the prefix "shop2" would look like this cluster's.
    keys: prefix.endsWith("/")
      ? Stream.fromIterableEffect(Effect.map(withStoreError(store.keys), (keys) => keys.flatMap(ownersOf)))
      : undefined
  }
}

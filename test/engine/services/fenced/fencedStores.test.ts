// The contract of stores that refuse writes of earlier copies, in those that Sworm brings and in an example.
import { Context, Effect, Layer, type Scope } from "effect"
import { KeyValueStore } from "effect/persistence"
import { Fenced } from "@sworm/sworm"
import { layerSqlite } from "../../../../examples/fenced/sqlite.ts"
import { fencedStore } from "./fencedStores.ts"

type Store = Fenced.FencedStore

const storeOf = (
  layer: Layer.Layer<Store, Fenced.FencedStoreError>
): Effect.Effect<Store, Fenced.FencedStoreError, Scope.Scope> =>
  Effect.map(Layer.build(Layer.fresh(layer)), (context) => Context.get(context, Fenced.FencedStore))

/** A store with a pause after each operation, so that a sequence of operations is not atomic. */
const slowly = (store: KeyValueStore.KeyValueStore): KeyValueStore.KeyValueStore => ({
  ...store,
  get: (key) => Effect.andThen(Effect.yieldNow, Effect.tap(store.get(key), () => Effect.yieldNow)),
  set: (key, value) => Effect.andThen(Effect.yieldNow, Effect.tap(store.set(key, value), () => Effect.yieldNow))
})

const layerSlow = Layer.effect(KeyValueStore.KeyValueStore)(Effect.map(KeyValueStore.KeyValueStore, slowly)).pipe(
  Layer.provide(KeyValueStore.layerMemory)
)

const stores = {
  "in memory": storeOf(Fenced.layerMemory),
  "in a KeyValueStore": storeOf(Fenced.layerKeyValueStore.pipe(Layer.provide(layerSlow))),
  "in SQLite": storeOf(layerSqlite(":memory:"))
}

for (const [where, make] of Object.entries(stores)) fencedStore(where, make)

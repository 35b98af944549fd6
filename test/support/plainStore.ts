import { Layer } from "effect"
import { KeyValueStore } from "effect/persistence"
import { SnapshotStore } from "@sworm/sworm"

/** A snapshot store in memory that has no conditional writes. */
export const layerPlainStore: Layer.Layer<SnapshotStore.SnapshotStore> = Layer.provide(
  SnapshotStore.layerKeyValueStore(),
  KeyValueStore.layerMemory
)

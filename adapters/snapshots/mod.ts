/**
 * Reads the states in a snapshot folder or in a `KeyValueStore`, so that the option `importFrom` can move them into a
 * database.
 *
 * @example
 * ```ts no-run layers
 * import * as Setup from "@sworm/sworm/setup"
 * import * as Snapshots from "@sworm/sworm/snapshots"
 *
 * export const Backend = Setup.layer({
 *   database: "shop.db",
 *   importFrom: Snapshots.fromDirectory("/var/lib/shop/snapshots")
 * })
 * ```
 *
 * @module snapshots
 */
import type { Layer } from "effect"
import type { KeyValueStore } from "effect/persistence"
import { importAdvice, layerOfRemovedStore } from "../../src/model/rows/removedStores.ts"
import type { SnapshotStore } from "../../src/SnapshotStore.ts"
import { checkedOptions } from "../../src/util/options/checks.ts"
import * as Known from "../../src/util/options/knownOptions.ts"
import type { OldSnapshotStore } from "../sql/import/options.ts"
import { readDirectory } from "./directory.ts"
import { readKeyValues } from "./keyValues.ts"

/** Reads a snapshot folder. All of its states move before the node starts, and a missing folder fails the start. */
export const fromDirectory = (directory: string): OldSnapshotStore => readDirectory(directory)

/** The options of `Snapshots.fromKeyValueStore`. */
export interface KeyValueOptions {
  /** The prefix with which the states were stored. Default `"sworm/"`. */
  readonly prefix?: string | undefined
}

/**
 * Reads the states in a `KeyValueStore`. If the prefix ends with `/`, as the default does, all states move before the
 * node starts. Otherwise, each state moves when it is first read.
 */
export const fromKeyValueStore = (
  store: KeyValueStore.KeyValueStore,
  options: KeyValueOptions = {}
): OldSnapshotStore =>
  readKeyValues(store, checkedOptions("Snapshots.fromKeyValueStore", Known.keyValues, options).prefix ?? "sworm/")

/** Fails at the start with the upgrade step. @internal */
export const layerFileSystem = (_options: unknown): Layer.Layer<SnapshotStore> =>
  layerOfRemovedStore("Snapshots.layerFileSystem", importAdvice("Snapshots.fromDirectory(directory)"))

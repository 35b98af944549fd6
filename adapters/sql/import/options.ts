/** The options with which a SQL store takes over the data of older stores. */
import type { Effect, Stream } from "effect"
import type { NameQuery, StoredName } from "../../../src/model/rows/nameRecords.ts"
import type { SnapshotStoreError } from "../../../src/SwormError.ts"

/**
 * A store whose states are to move into a SQL store. `@sworm/sworm/snapshots` has those for folders and key-value
 * stores.
 */
export interface OldSnapshotStore {
  /** Reads a value. An error with `isDamaged` concerns only that value, and any other error means an outage. */
  readonly get: (sworm: string, name: string) => Effect.Effect<Uint8Array | undefined, SnapshotStoreError>
  /** Removes a value durably. Does nothing if there is none. */
  readonly remove: (sworm: string, name: string) => Effect.Effect<void, SnapshotStoreError>
  /**
   * Lists the values, so that all of them move before the node starts. Otherwise, each state moves when it is first
   * read.
   */
  readonly keys?: Stream.Stream<readonly [sworm: string, name: string], SnapshotStoreError> | undefined
}

/** A custom store of durable names, whose registrations are to be copied into a SQL store. */
export interface OldNameStore {
  /** Returns a page of the sworm's records, in the order of their names. */
  readonly list: (sworm: string, query: NameQuery) => Effect.Effect<ReadonlyArray<StoredName>, SnapshotStoreError>
}

/** The options for an upgrade from a store that is not a SQL store. */
export interface ImportOptions {
  /**
   * An old store whose states move into the database, such as `Snapshots.fromDirectory("snapshots")`. A state is
   * removed from the old store once the database has it. Default: none.
   */
  readonly importFrom?: OldSnapshotStore | undefined
  /** A custom store of durable names. The first use of a sworm copies its registrations, once. Default: none. */
  readonly importNamesFrom?: OldNameStore | undefined
}

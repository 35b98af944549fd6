/**
 * Stores registrations, so that the processes of a sworm with `durable: true` survive the loss of all nodes. The store
 * does not decide which node runs a process. It keeps one record per name, which writers replace by compare-and-swap.
 *
 * `@sworm/sworm/sql` has implementations for SQLite and PostgreSQL.
 *
 * @module
 */
import { Context, type Effect, Layer } from "effect"
import { MemoryNames } from "./model/rows/memoryNames.ts"
import type { DueQuery, NameQuery, StoredName, WrittenName } from "./model/rows/nameRecords.ts"
import type { SnapshotStoreError } from "./SwormError.ts"

export type { DueQuery, NameQuery, StoredName, WrittenName }

/** Selects the page of stored names that `NameStore.countPage` counts. @internal */
export type CountQuery = Pick<NameQuery, "after" | "limit">

/** The result of `NameStore.countPage`: the number of stored names in a page, and the last of those names. @internal */
export interface NameCount {
  readonly count: number
  /** The name after which the next page begins; `undefined` at the end. */
  readonly last: string | undefined
}

/** The operations that a store of durable names implements. */
export interface NameStore {
  /** A random id, which is written once when the store is created. */
  readonly id: string
  /** Reads the records of these names in input order, including the records of deleted processes. */
  readonly read: (
    sworm: string,
    names: ReadonlyArray<string>
  ) => Effect.Effect<ReadonlyArray<StoredName | undefined>, SnapshotStoreError>
  /** Finds the process with this alias. */
  readonly withAlias: (sworm: string, alias: string) => Effect.Effect<StoredName | undefined, SnapshotStoreError>
  /**
   * Writes each record only if the store has its previous revision, or has no record in the case of revision 1. Returns
   * which records were written, once they are durable. Each name appears at most once in the list.
   */
  readonly write: (records: ReadonlyArray<WrittenName>) => Effect.Effect<ReadonlyArray<boolean>, SnapshotStoreError>
  readonly list: (sworm: string, query: NameQuery) => Effect.Effect<ReadonlyArray<StoredName>, SnapshotStoreError>
  /** Counts the names in the page that `list` would return, without reading their data. @internal */
  readonly countPage?: (sworm: string, query: CountQuery) => Effect.Effect<NameCount, SnapshotStoreError>
  /** Finds names by the time when they are due, earliest first. */
  readonly due: (sworm: string, query: DueQuery) => Effect.Effect<ReadonlyArray<StoredName>, SnapshotStoreError>
  /** Removes the records of processes that were deleted before this time, in ms since 1970. */
  readonly forget: (beforeMs: number) => Effect.Effect<void, SnapshotStoreError>
}

/** The service that keeps durable names. `Setup` and the layers of `@sworm/sworm/sql` provide it. */
export const NameStore: Context.Service<NameStore, NameStore> = Context.Service<NameStore>("sworm/NameStore")

/** Stores names in memory: for tests, and for clusters within one program. */
export const makeMemory = (id: string = crypto.randomUUID()): NameStore => new MemoryNames(id).store

/** Stores names in memory. */
export const layerMemory: Layer.Layer<NameStore> = Layer.sync(NameStore)(() => makeMemory())

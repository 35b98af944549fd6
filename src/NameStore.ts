/**
 * Stores registered names, so that those of a sworm with `durable: true` outlive all nodes. The store decides nothing:
 * it keeps one record for each name, and replaces it only if its writer knows the previous one.
 *
 * `@sworm/sworm/sql` has implementations for SQLite and for any other SQL database.
 *
 * @module
 */
import { Context, Effect, Layer } from "effect"
import type { SnapshotStoreError } from "./SwormError.ts"
import { compareUtf8 } from "./util/compareUtf8.ts"
import { storageKey } from "./util/storageKey.ts"
import { markInMemory } from "./util/storesInMemory.ts"

/** The record of one name. Names, aliases and groups are well-formed Unicode of at most 512 bytes, and may contain NUL. */
export interface StoredName {
  readonly sworm: string
  readonly name: string
  /** 1 for the first record of a name, and one more for each that replaces it. */
  readonly revision: number
  /** The content, in Sworm's own format. */
  readonly data: Uint8Array
  // ---- what records are found by
  readonly aliases: ReadonlyArray<string>
  readonly groups: ReadonlyArray<string>
  /** When the next timer fires or the lease expires, in ms since 1970. */
  readonly dueMs: number | undefined
  /** When the name ended, in ms since 1970: only `read` returns such records. */
  readonly endedMs: number | undefined
}

/** A record that is to be written. */
export interface WrittenName extends StoredName {
  /** Set if it is found by the same aliases and groups as the revision before, so that a store may leave their index as it is. */
  readonly hasSameKeys?: boolean | undefined
}

/** Selects records of a sworm, in the order of their names' UTF-8. */
export interface NameQuery {
  /** Only names after this one: the last of the previous page. */
  readonly after?: string | undefined
  readonly prefix?: string | undefined
  readonly group?: string | undefined
  readonly limit: number
  /** Lets the store end the page early for its size, after at least one record. @internal */
  readonly isBounded?: boolean | undefined
}

/** Selects records that are due, ordered by `dueMs` and then by name. Times are in ms since 1970. */
export interface DueQuery {
  /** Only records due after this time, or at this time and with a name after this one: the last of the previous page. */
  readonly after: { readonly dueMs: number; readonly name: string }
  readonly untilMs: number
  readonly limit: number
}

/** Selects the page of records to count. @internal */
export type CountQuery = Pick<NameQuery, "after" | "limit">

/** The number of records in a page, and its last name. @internal */
export interface NameCount {
  readonly count: number
  /** The name after which the next page begins; `undefined` at the end. */
  readonly last: string | undefined
}

/** The operations that a store of durable names implements. */
export interface NameStore {
  /** Identifies the store: random, and written once, when the store is created. */
  readonly id: string
  /** Reads the records of these names, in the same order; also those of names that have ended. */
  readonly read: (
    sworm: string,
    names: ReadonlyArray<string>
  ) => Effect.Effect<ReadonlyArray<StoredName | undefined>, SnapshotStoreError>
  /** Finds the process with this alias. */
  readonly withAlias: (sworm: string, alias: string) => Effect.Effect<StoredName | undefined, SnapshotStoreError>
  /**
   * Writes records, each only if the stored one has the revision before it, or is missing for revision 1. Returns which
   * were written; these are durable by then. A list has each name once.
   */
  readonly write: (records: ReadonlyArray<WrittenName>) => Effect.Effect<ReadonlyArray<boolean>, SnapshotStoreError>
  readonly list: (sworm: string, query: NameQuery) => Effect.Effect<ReadonlyArray<StoredName>, SnapshotStoreError>
  /** Counts the records of a page of `list` without reading them. @internal */
  readonly countPage?: (sworm: string, query: CountQuery) => Effect.Effect<NameCount, SnapshotStoreError>
  /** Finds names by the time when they are due, earliest first. */
  readonly due: (sworm: string, query: DueQuery) => Effect.Effect<ReadonlyArray<StoredName>, SnapshotStoreError>
  /** Deletes the records of names that ended before this time, in ms since 1970. */
  readonly forget: (beforeMs: number) => Effect.Effect<void, SnapshotStoreError>
}

/** The service that keeps durable names. `Setup` and the layers of `@sworm/sworm/sql` provide it. */
export const NameStore: Context.Service<NameStore, NameStore> = Context.Service<NameStore>("sworm/NameStore")

/** Stores names in memory: for tests, and for clusters within one program. */
export const makeMemory = (id: string = crypto.randomUUID()): NameStore => {
  const records = new Map<string, StoredName>()
  const living = (sworm: string): Array<StoredName> =>
    [...records.values()].filter((one) => one.sworm === sworm && one.endedMs === undefined)
  return markInMemory<NameStore>({
    id,
    read: (sworm, names) => Effect.sync(() => names.map((name) => records.get(storageKey(sworm, name)))),
    withAlias: (sworm, alias) => Effect.sync(() => living(sworm).find(({ aliases }) => aliases.includes(alias))),
    write: (written) =>
      Effect.sync(() =>
        written.map(({ hasSameKeys: _, ...record }) => {
          const key = storageKey(record.sworm, record.name)
          if (record.revision !== (records.get(key)?.revision ?? 0) + 1) return false
          records.set(key, { ...record, data: record.data.slice() })
          return true
        })
      ),
    list: (sworm, { after = "", group, limit, prefix = "" }) =>
      Effect.sync(() =>
        living(sworm)
          .filter(({ groups, name }) =>
            name.startsWith(prefix) && (after === "" || compareUtf8(name, after) > 0) &&
            (group === undefined || groups.includes(group))
          )
          .sort((a, b) => compareUtf8(a.name, b.name))
          .slice(0, limit)
      ),
    due: (sworm, { after, limit, untilMs }) =>
      Effect.sync(() =>
        living(sworm)
          .filter((one) => one.dueMs !== undefined && one.dueMs <= untilMs && compareDue(one, after) > 0)
          .sort(compareDue)
          .slice(0, limit)
      ),
    forget: (beforeMs) =>
      Effect.sync(() => {
        for (const [key, { endedMs = Infinity }] of records) if (endedMs < beforeMs) records.delete(key)
      })
  })
}

const compareDue = (
  a: Pick<StoredName, "dueMs" | "name">,
  b: Pick<StoredName, "dueMs" | "name">
): number => a.dueMs! - b.dueMs! || compareUtf8(a.name, b.name)

/** Stores names in memory. */
export const layerMemory: Layer.Layer<NameStore> = Layer.sync(NameStore)(() => makeMemory())

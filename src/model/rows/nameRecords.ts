/** The records of a store, and the queries that select them. */
import type { Effect } from "effect"
import type { SnapshotStoreError } from "../../SwormError.ts"

/** The record of one name. Names, aliases and groups are well-formed Unicode of at most 512 bytes, and may contain NUL. */
export interface StoredName {
  readonly sworm: string
  readonly name: string
  /** The record's version, which starts at 1 and increases by one with each replacement. */
  readonly revision: number
  /** The content, in Sworm's own format. */
  readonly data: Uint8Array
  // ---- the indexed fields
  readonly aliases: ReadonlyArray<string>
  readonly groups: ReadonlyArray<string>
  /** When the next timer fires or the lease expires, in ms since 1970. */
  readonly dueMs: number | undefined
  /** When the process was deleted, in ms since 1970. Only `read` returns the records of deleted processes. */
  readonly endedMs: number | undefined
  /** The section id of the node that has acquired the name, until that node releases it. */
  readonly owner?: string | undefined
  /** The highest epoch that a replaced owner may have used. Only an acquisition writes it. */
  readonly replacedEpoch?: number | undefined
}

/** A record that is to be written. */
export interface WrittenName extends StoredName {
  /**
   * Set if the record has the same aliases and groups as its previous revision, so the store can skip updating their
   * index.
   */
  readonly hasSameKeys?: boolean | undefined
}

/** Selects records of a sworm, sorted by name in UTF-8 byte order. */
export interface NameQuery {
  /** Selects names after this one. Pass the last name of the previous page to continue a listing. */
  readonly after?: string | undefined
  readonly prefix?: string | undefined
  readonly group?: string | undefined
  readonly limit: number
  /**
   * Allows the store to return fewer than `limit` names if the page would get too large in bytes, but at least one.
   *
   * @internal
   */
  readonly isBounded?: boolean | undefined
}

/** Selects records that are due, ordered by `dueMs` and then by name. Times are in ms since 1970. */
export interface DueQuery {
  /**
   * The last record of the previous page. Selects records that are due later, or that are due at the same time and have
   * a later name.
   */
  readonly after: { readonly dueMs: number; readonly name: string }
  readonly untilMs: number
  readonly limit: number
}

/** Selects the page of stored names that `NameRecords.countPage` counts. */
export type CountQuery = Pick<NameQuery, "after" | "limit">

/** The number of stored names in a page, and the last of those names. */
export interface NameCount {
  readonly count: number
  /** The name after which the next page begins; `undefined` at the end. */
  readonly last: string | undefined
}

/** A registered name and its owner. */
export interface NameWithOwner {
  readonly owner: string
  readonly name: string
}

/** Selects owned names, ordered by owner and then by name. Without a name, `after` skips all names of its owner. */
export interface OwnedQuery {
  readonly after: { readonly owner: string; readonly name?: string | undefined }
  readonly limit: number
}

/** The part of a store that keeps one record for each name, which writers replace by compare-and-swap. */
export interface NameRecords<E = SnapshotStoreError> {
  /** A random id, which is written once when the store is created. */
  readonly id: string
  /** Reads the records of these names in input order, including the records of deleted processes. */
  readonly read: (
    sworm: string,
    names: ReadonlyArray<string>
  ) => Effect.Effect<ReadonlyArray<StoredName | undefined>, E>
  /** Finds the process with this alias. */
  readonly withAlias: (sworm: string, alias: string) => Effect.Effect<StoredName | undefined, E>
  /**
   * Writes each record only if the store has its previous revision, or has no record in the case of revision 1. Returns
   * which records were written, once they are durable. Each name appears at most once in the list.
   */
  readonly write: (records: ReadonlyArray<WrittenName>) => Effect.Effect<ReadonlyArray<boolean>, E>
  readonly list: (sworm: string, query: NameQuery) => Effect.Effect<ReadonlyArray<StoredName>, E>
  /** Counts the names in the page that `list` would return, without reading their data. */
  readonly countPage: (sworm: string, query: CountQuery) => Effect.Effect<NameCount, E>
  /** Finds names by the time when they are due, earliest first. */
  readonly due: (sworm: string, query: DueQuery) => Effect.Effect<ReadonlyArray<StoredName>, E>
  /** Finds the registered names that have an owner. */
  readonly owned: (sworm: string, query: OwnedQuery) => Effect.Effect<ReadonlyArray<NameWithOwner>, E>
  /** Removes the records of processes that were deleted before this time, in ms since 1970. */
  readonly forget: (beforeMs: number) => Effect.Effect<void, E>
}

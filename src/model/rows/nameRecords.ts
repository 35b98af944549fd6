/** The records of a name store, and the queries that select them. `NameStore.ts` exports these types. */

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

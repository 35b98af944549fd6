/**
 * The form in which commits of processes and records of the store wait to be written, and the SQL fragments that
 * their statements share.
 */
import type { RowCommit } from "../../src/model/rows/transactions.ts"
import type { StoredName, WrittenName } from "../../src/model/rows/nameRecords.ts"
import { toAsciiJson, toBytes } from "./nameEncoding.ts"
import type { Tables } from "./tables.ts"

export interface EncodedCommit {
  readonly sworm: Uint8Array
  readonly name: Uint8Array
  readonly key: string
  readonly id: Uint8Array
  readonly commit: RowCommit
}

export interface EncodedName {
  readonly sworm: Uint8Array
  readonly name: Uint8Array
  readonly record: WrittenName
  /**
   * A random number that is stored with the name's record, so that a retry of this write recognizes that an earlier
   * attempt has succeeded.
   */
  readonly writer: number
  /**
   * If set, the name's record is written only if the commit with this id has written the process's row in the snapshot
   * table.
   */
  readonly id?: Uint8Array
}

export const newWriter = (): number => Math.floor(Math.random() * Number.MAX_SAFE_INTEGER)

/** Rounds a time down and clamps it, because an integer column can't store fractions or infinity. */
export const integer = (ms: number): number =>
  Math.min(Number.MAX_SAFE_INTEGER, Math.max(Number.MIN_SAFE_INTEGER, Math.floor(ms)))

export const integerOrNull = (ms: number | undefined): number | null => ms === undefined ? null : integer(ms)

/** Encodes aliases and groups as JSON, which escapes NUL. Returns `null` for a name with neither, as most names are. */
export const keysOf = ({ aliases, groups }: StoredName): string | null =>
  aliases.length + groups.length === 0 ? null : toAsciiJson([aliases, groups])

export const ownerOf = ({ owner }: StoredName): Uint8Array | null => owner === undefined ? null : toBytes(owner)

/** The columns of a record in the table `n` that say who owns its name. */
export const ownerColumns = ({ hasOwners }: Tables): ReadonlyArray<string> => hasOwners ? ["n.owner", "n.replaced"] : []

/**
 * Returns a subquery for the id of the last commit of a process, which is stored in the column `copy` of its row in the
 * snapshot table. With a join instead of a subquery, SQLite would scan the whole table.
 */
export const lastCommitIdSql = ({ snapshots }: Tables): string =>
  `(SELECT o.copy FROM ${snapshots} o WHERE o.sworm = v.column1 AND o.name = v.column2)`

/**
 * The SQL condition under which a commit may replace a row of the snapshot table: it has a higher version than the row,
 * or has the same version while no other commit has written the row. The column `epoch` has the version, and `copy` the
 * id.
 */
export const IS_CURRENT_WRITER_SQL =
  "s.epoch IS NULL OR excluded.epoch > s.epoch OR (excluded.epoch = s.epoch AND (s.copy IS NULL OR s.copy = excluded.copy))"

/**
 * Identifies a PostgreSQL server by the time of its start, in milliseconds. A promoted standby is another server, also behind a
 * pooler that keeps its clients' connections.
 */
export const SERVER_SQL = "CAST(floor(extract(epoch FROM pg_postmaster_start_time()) * 1000) AS BIGINT)"

/** The condition that a commit is bound to no server or to this one. Its server is the last of `columnCount` columns. */
export const isOnServerSql = (columnCount: number): string =>
  `AND (v.column${columnCount} IS NULL OR v.column${columnCount} = (SELECT ${SERVER_SQL}))`

export const hasServer = ({ commit }: EncodedCommit): boolean => commit.server !== undefined

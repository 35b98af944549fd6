/** The form in which commits and records wait to be written, and the parts of SQL that all their statements share. */
import type { RowCommit } from "../../src/model/rows/transactions.ts"
import type { StoredName, WrittenName } from "../../src/NameStore.ts"
import type { Tables } from "./tables.ts"
import { toAsciiJson } from "./text.ts"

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
   * Identifies this write in the stored record, so that a repeated attempt recognizes an earlier one that has
   * succeeded.
   */
  readonly writer: number
  /** The id of the commit that must have written the name's row, or else the record is not written. */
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

/**
 * A subquery for a row's column `copy`, which holds the id of its last commit. With a join, SQLite would scan the whole
 * table.
 */
export const idOfRow = ({ snapshots }: Tables): string =>
  `(SELECT o.copy FROM ${snapshots} o WHERE o.sworm = v.column1 AND o.name = v.column2)`

/** The condition of `FencedSnapshots.put`. */
export const IS_LATER =
  "s.epoch IS NULL OR excluded.epoch > s.epoch OR (excluded.epoch = s.epoch AND (s.copy IS NULL OR s.copy = excluded.copy))"

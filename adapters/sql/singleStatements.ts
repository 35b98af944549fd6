/**
 * The frequent writes to PostgreSQL, each as one statement that commits by itself. The text of a statement does not
 * depend on the number of its rows, so a session plans it once. A batch that does not fit these statements, or whose
 * statement fails, is written by a transaction (`commits.ts`, `names.ts`), which has the same conditions.
 */
import { Effect } from "effect"
import type { WrittenName } from "../../src/NameStore.ts"
import { getOrInsert } from "../../src/util/getOrInsert.ts"
import { type Database, SHARED_LOCK_MS, type Statement } from "./database.ts"
import {
  type EncodedCommit,
  type EncodedName,
  idOfRow,
  integerOrNull,
  IS_LATER,
  keysOf,
  newWriter
} from "./encodedRows.ts"
import type { WriteKind } from "./GroupCommit.ts"
import { type PackedCell, packedParams, packedTable } from "./packedValues.ts"
import { WAIT_FOR_DISK } from "./postgresSessions.ts"
import type { Tables } from "./tables.ts"
import { areWritten, PLACE, sortedByPlace, toBytes } from "./text.ts"

/** This condition is always true. Its side effect limits how long the statement waits for locked rows. */
const SET_LOCK_TIMEOUT = `set_config('lock_timeout', '${SHARED_LOCK_MS}', true) <> ''`

/** The parameters of a row: its sworm, name, data, version and id, and the id of the row that it replaces. */
const ROW_TYPES = ["BYTEA", "BYTEA", "BYTEA", "BIGINT", "BYTEA", "BYTEA"]
/** The parameters of a record: its sworm, name, revision, data, keys, due time and writer. */
const RECORD_TYPES = ["BYTEA", "BYTEA", "BIGINT", "BYTEA", "BYTEA", "BIGINT", "BIGINT"]
/** The parameters of an item: the sworm and name of its row, its key and its value. */
const ITEM_TYPES = ["BYTEA", "BYTEA", "BYTEA", "BYTEA"]

/**
 * `IS TRUE` makes the planner hash the written rows, instead of choosing a join for a number of rows that it cannot
 * know.
 */
const HAS_WRITTEN_ROW = "((v.column1, v.column2) IN (SELECT sworm, name FROM written)) IS TRUE"

/** Whether a record is not a tombstone, and needs no change in the table of aliases and groups. */
const isSimple = (record: WrittenName): boolean =>
  record.endedMs === undefined && (record.dueMs ?? 0) >= 0 &&
  (record.hasSameKeys === true || (record.revision === 1 && keysOf(record) === null))

/**
 * Whether one statement can write a commit. The removal of items needs a second statement, because only a later
 * statement sees the items that were written during the wait for the row's lock.
 */
const fitsOneStatement = ({ commit: { items, record } }: EncodedCommit): boolean =>
  (record === undefined || isSimple(record)) && items.every(([, value]) => value !== undefined)

const cellsOfRecord = ({ name, record, sworm, writer }: EncodedName): ReadonlyArray<PackedCell> => {
  const keys = keysOf(record)
  const { data, dueMs, revision } = record
  return [sworm, name, revision, data, keys === null ? null : toBytes(keys), integerOrNull(dueMs), writer]
}

const insertRecords = ({ names }: Tables, from: string, condition: string): string =>
  `INSERT INTO ${names} AS n (sworm, name, revision, data, keys, due, writer)
    SELECT v.column1, v.column2, v.column3, v.column4, convert_from(v.column5, 'UTF8'), v.column6, v.column7
    FROM ${from} WHERE ${condition}`

const OR_REPLACE_RECORD = `ON CONFLICT (sworm, name) DO UPDATE SET revision = excluded.revision, data = excluded.data,
  keys = excluded.keys, due = excluded.due, ended = NULL, writer = excluded.writer
  WHERE n.revision = excluded.revision - 1 OR n.writer = excluded.writer`

/**
 * Returns the SQL that writes rows, and the records and items of the rows that were not rejected. A missing record
 * can't be locked, so a first record is inserted without `ON CONFLICT`: if another transaction inserts the record
 * meanwhile, the whole statement fails.
 */
const commitText = (tables: Tables, hasRecords: boolean, hasItems: boolean): string => {
  const { names, snapshots } = tables
  const revision = `(SELECT n.revision FROM ${names} n WHERE n.sworm = v.column1 AND n.name = v.column2 FOR UPDATE)`
  const isRecordCurrent = `v.column7 IS NULL OR v.column7 = coalesce(${revision}, 0) OR ${idOfRow(tables)} = v.column5`
  const rows = `written AS (INSERT INTO ${snapshots} AS s (sworm, name, data, epoch, copy)
    SELECT v.column1, v.column2, v.column3, v.column4, v.column5 FROM ${packedTable([...ROW_TYPES, "BIGINT"])}
    WHERE (SELECT ${SET_LOCK_TIMEOUT}) AND (v.column6 IS NULL OR ${idOfRow(tables)} IN (v.column6, v.column5))
      ${hasRecords ? `AND (${isRecordCurrent})` : ""}
    ON CONFLICT (sworm, name) DO UPDATE SET data = excluded.data, epoch = excluded.epoch, copy = excluded.copy
    WHERE ${IS_LATER} RETURNING sworm, name)`
  const records = `, records AS (SELECT * FROM ${packedTable(RECORD_TYPES)} WHERE ${HAS_WRITTEN_ROW}),
    created AS (${insertRecords(tables, "records v", "v.column3 = 1")}),
    replaced AS (${insertRecords(tables, "records v", "v.column3 > 1")} ${OR_REPLACE_RECORD})`
  const items = `, items AS (INSERT INTO ${snapshots} (sworm, name, data)
    SELECT '', v.column3, v.column4 FROM ${packedTable(ITEM_TYPES)} WHERE ${HAS_WRITTEN_ROW}
    ON CONFLICT (sworm, name) DO UPDATE SET data = excluded.data)`
  return `WITH ${rows}${hasRecords ? records : ""}${hasItems ? items : ""}
    SELECT ${PLACE.pg} FROM written WHERE (SELECT coalesce(${WAIT_FOR_DISK}, '') IS NOT NULL)`
}

/**
 * Returns a function that makes the statement for a batch of commits. The statement returns the rows that it has
 * written.
 */
export const commitStatements = (tables: Tables): (rows: ReadonlyArray<EncodedCommit>) => Statement | undefined => {
  const update = `UPDATE ${tables.snapshots} SET data = ?, epoch = ?, copy = ?
    WHERE sworm = ? AND name = ? AND copy IN (?, ?) AND ${SET_LOCK_TIMEOUT} RETURNING ${WAIT_FOR_DISK}`
  const sqlCache = new Map<string, string>()
  return (batch) => {
    const { commit: first, id, name, sworm } = batch[0]!
    if (batch.length === 1 && first.over !== undefined && first.record === undefined && first.items.length === 0) {
      return { sql: update, params: [first.data, first.version, id, sworm, name, toBytes(first.over), id] }
    }
    if (!batch.every(fitsOneStatement)) return undefined
    // `Array.of` avoids array literals, which V8 would allocate in the old generation after slow writes. Each row would
    // then stay in memory until a full garbage collection.
    const [rows, records, items] = [Array.of<PackedCell>(), Array.of<PackedCell>(), Array.of<PackedCell>()]
    for (const { commit, id, name, sworm } of sortedByPlace(batch)) {
      const { data, over, record, version } = commit
      const revisionBefore = record === undefined ? null : record.revision - 1
      rows.push(sworm, name, data, version, id, over === undefined ? null : toBytes(over), revisionBefore)
      if (record !== undefined) records.push(...cellsOfRecord({ sworm, name, record, writer: newWriter() }))
      for (const [key, value] of commit.items) items.push(sworm, name, toBytes(key), value!)
    }
    const [hasRecords, hasItems] = [records.length > 0, items.length > 0]
    return {
      sql: getOrInsert(sqlCache, `${hasRecords} ${hasItems}`, () => commitText(tables, hasRecords, hasItems)),
      params: [
        ...packedParams(ROW_TYPES.length + 1, rows),
        ...hasRecords ? packedParams(RECORD_TYPES.length, records) : [],
        ...hasItems ? packedParams(ITEM_TYPES.length, items) : []
      ]
    }
  }
}

/** Returns a function that makes the statement for a batch of records. The statement returns the written records. */
export const recordStatements = (tables: Tables): (rows: ReadonlyArray<EncodedName>) => Statement | undefined => {
  const exists = `(SELECT true FROM ${tables.names} o WHERE o.sworm = v.column1 AND o.name = v.column2)`
  const sql = `${
    insertRecords(tables, packedTable(RECORD_TYPES), `(SELECT ${SET_LOCK_TIMEOUT}) AND (v.column3 = 1 OR ${exists})`)
  }
    ${OR_REPLACE_RECORD} RETURNING ${PLACE.pg}, ${WAIT_FOR_DISK}`
  return (batch) =>
    batch.every(({ record }) => isSimple(record))
      ? { sql, params: packedParams(RECORD_TYPES.length, sortedByPlace(batch).flatMap(cellsOfRecord)) }
      : undefined
}

/** Returns the `shortcut` of a `WriteKind`, which writes a batch in a single statement if the database has `send`. */
export const shortcutOf = <Row extends EncodedCommit | EncodedName>(
  send: Database["send"],
  statementOf: (rows: ReadonlyArray<Row>) => Statement | undefined
): WriteKind<Row, boolean>["shortcut"] =>
  send && ((rows) => {
    const statement = statementOf(rows)
    return statement && Effect.map(send(statement), (written) => areWritten(rows, written))
  })

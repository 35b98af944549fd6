/**
 * The frequent writes to PostgreSQL, each as one statement that commits by itself. The text of a statement does not
 * depend on the number of its rows, so a session plans it once. A batch that does not fit these statements, or whose
 * statement fails, is written by a transaction (`commits.ts`, `nameStore.ts`), which has the same conditions.
 */
import { Effect } from "effect"
import type { WrittenName } from "../../src/model/rows/nameRecords.ts"
import { type Database, SHARED_LOCK_MS, type Statement } from "./database.ts"
import {
  type EncodedCommit,
  type EncodedName,
  hasServer,
  integerOrNull,
  IS_CURRENT_WRITER_SQL,
  isOnServerSql,
  keysOf,
  lastCommitIdSql,
  newWriter,
  ownerOf,
  SERVER_SQL
} from "./encodedRows.ts"
import type { WriteKind } from "./GroupCommit.ts"
import { ROW_KEY_SQL, sortedByPrimaryKey, toBytes, writtenFlagsOfRows } from "./nameEncoding.ts"
import { type PackedCell, packedParams, packedTable } from "./packedValues.ts"
import { WAIT_FOR_DISK } from "./postgresSessions.ts"
import type { Tables } from "./tables.ts"

/** This condition is always true. Its side effect limits how long the statement waits for locked rows. */
export const SET_LOCK_TIMEOUT = `set_config('lock_timeout', '${SHARED_LOCK_MS}', true) <> ''`

/**
 * The parameter types for a process's row in the snapshot table: its sworm, name, data, version and commit id, and the
 * id of the commit that it replaces.
 */
const ROW_TYPES = ["BYTEA", "BYTEA", "BYTEA", "BIGINT", "BYTEA", "BYTEA"]
/**
 * The parameter types for a record of the store: its sworm, name, revision, data, aliases and groups, due time,
 * the id of the write, and the owner.
 */
const RECORD_TYPES = ["BYTEA", "BYTEA", "BIGINT", "BYTEA", "BYTEA", "BIGINT", "BIGINT", "BYTEA"]
/**
 * The parameter types for an item of a process, such as an entry of a collection: the process's sworm and name, and the
 * item's key and value.
 */
const ITEM_TYPES = ["BYTEA", "BYTEA", "BYTEA", "BYTEA"]

/**
 * The SQL condition that the same statement has written the process's snapshot row. `IS TRUE` makes the planner hash
 * the written rows, instead of choosing a join for a number of rows that it cannot know.
 */
const HAS_WRITTEN_ROW = "((v.column1, v.column2) IN (SELECT sworm, name FROM written)) IS TRUE"

/**
 * Whether a record of the store can be written by a single statement: the record is not that of a deleted process,
 * and needs no change in the table of aliases and groups.
 */
const isRecordSimple = (record: WrittenName): boolean =>
  record.endedMs === undefined && (record.dueMs ?? 0) >= 0 &&
  (record.hasSameKeys === true || (record.revision === 1 && keysOf(record) === null))

/**
 * Whether a single statement can write a process's commit. A commit that removes items needs a second statement,
 * because only a later statement sees the items that were written while the first waited for the lock on the process's
 * row.
 */
const fitsOneStatement = ({ commit: { items, record } }: EncodedCommit): boolean =>
  (record === undefined || isRecordSimple(record)) && items.every(([, value]) => value !== undefined)

const cellsOfRecord = ({ name, record, sworm, writer }: EncodedName): ReadonlyArray<PackedCell> => {
  const keys = keysOf(record)
  const { data, dueMs, revision } = record
  return [
    sworm,
    name,
    revision,
    data,
    keys === null ? null : toBytes(keys),
    integerOrNull(dueMs),
    writer,
    ownerOf(record)
  ]
}

const insertRecords = ({ names }: Tables, from: string, condition: string): string =>
  `INSERT INTO ${names} AS n (sworm, name, revision, data, keys, due, writer, owner)
    SELECT v.column1, v.column2, v.column3, v.column4, convert_from(v.column5, 'UTF8'), v.column6, v.column7, v.column8
    FROM ${from} WHERE ${condition}`

const OR_REPLACE_RECORD = `ON CONFLICT (sworm, name) DO UPDATE SET revision = excluded.revision, data = excluded.data,
  keys = excluded.keys, due = excluded.due, ended = NULL, writer = excluded.writer, owner = excluded.owner
  WHERE n.revision = excluded.revision - 1 OR n.writer = excluded.writer`

/**
 * Returns one SQL statement that writes the snapshot rows of a batch of commits, and also the name records and items of
 * the commits that were not rejected. A missing name record can't be locked, so a name's first record is inserted
 * without `ON CONFLICT`: if another transaction inserts that record meanwhile, the whole statement fails.
 */
const commitSql = (tables: Tables, hasRecords: boolean, hasItems: boolean, hasServers: boolean): string => {
  const { names, snapshots } = tables
  const revision = `(SELECT n.revision FROM ${names} n WHERE n.sworm = v.column1 AND n.name = v.column2 FOR UPDATE)`
  const recordIsCurrentSql = `v.column7 IS NULL OR v.column7 = coalesce(${revision}, 0) OR ${
    lastCommitIdSql(tables)
  } = v.column5`
  const types = [...ROW_TYPES, "BIGINT", ...hasServers ? ["BIGINT"] : []]
  const rows = `written AS (INSERT INTO ${snapshots} AS s (sworm, name, data, epoch, copy)
    SELECT v.column1, v.column2, v.column3, v.column4, v.column5 FROM ${packedTable(types)}
    WHERE (SELECT ${SET_LOCK_TIMEOUT}) AND (v.column6 IS NULL OR ${lastCommitIdSql(tables)} IN (v.column6, v.column5))
      ${hasRecords ? `AND (${recordIsCurrentSql})` : ""} ${hasServers ? isOnServerSql(types.length) : ""}
    ON CONFLICT (sworm, name) DO UPDATE SET data = excluded.data, epoch = excluded.epoch, copy = excluded.copy
    WHERE ${IS_CURRENT_WRITER_SQL} RETURNING sworm, name)`
  const records = `, records AS (SELECT * FROM ${packedTable(RECORD_TYPES)} WHERE ${HAS_WRITTEN_ROW}),
    created AS (${insertRecords(tables, "records v", "v.column3 = 1")}),
    replaced AS (${insertRecords(tables, "records v", "v.column3 > 1")} ${OR_REPLACE_RECORD})`
  const items = `, items AS (INSERT INTO ${snapshots} (sworm, name, data)
    SELECT '', v.column3, v.column4 FROM ${packedTable(ITEM_TYPES)} WHERE ${HAS_WRITTEN_ROW}
    ON CONFLICT (sworm, name) DO UPDATE SET data = excluded.data)`
  return `WITH ${rows}${hasRecords ? records : ""}${hasItems ? items : ""}
    SELECT ${ROW_KEY_SQL.pg} FROM written WHERE (SELECT coalesce(${WAIT_FOR_DISK}, '') IS NOT NULL)`
}

/**
 * Returns a function that makes the statement for a batch of commits. The statement returns the rows that it has
 * written.
 */
export const commitStatements = (tables: Tables): (rows: ReadonlyArray<EncodedCommit>) => Statement | undefined => {
  const [updateSql, updateOnServerSql] = ["", `AND CAST(? AS BIGINT) = ${SERVER_SQL}`].map((condition) =>
    `UPDATE ${tables.snapshots} SET data = ?, epoch = ?, copy = ?
    WHERE sworm = ? AND name = ? AND copy IN (?, ?) ${condition} AND ${SET_LOCK_TIMEOUT} RETURNING ${WAIT_FOR_DISK}`
  )
  const sqlCache = new Map<string, string>()
  return (batch) => {
    const { commit: first, id, name, sworm } = batch[0]!
    if (batch.length === 1 && first.over !== undefined && first.record === undefined && first.items.length === 0) {
      const params = [first.data, first.version, id, sworm, name, toBytes(first.over), id]
      return first.server === undefined
        ? { sql: updateSql!, params }
        : { sql: updateOnServerSql!, params: [...params, first.server] }
    }
    if (!batch.every(fitsOneStatement)) return undefined
    // `Array.of` avoids array literals, which V8 would allocate in the old generation after slow writes. Each row would
    // then stay in memory until a full garbage collection.
    const [rows, records, items] = [Array.of<PackedCell>(), Array.of<PackedCell>(), Array.of<PackedCell>()]
    const hasServers = batch.some(hasServer)
    for (const { commit, id, name, sworm } of sortedByPrimaryKey(batch)) {
      const { data, over, record, version } = commit
      const revisionBefore = record === undefined ? null : record.revision - 1
      rows.push(sworm, name, data, version, id, over === undefined ? null : toBytes(over), revisionBefore)
      if (hasServers) rows.push(commit.server ?? null)
      if (record !== undefined) records.push(...cellsOfRecord({ sworm, name, record, writer: newWriter() }))
      for (const [key, value] of commit.items) items.push(sworm, name, toBytes(key), value!)
    }
    const [hasRecords, hasItems] = [records.length > 0, items.length > 0]
    return {
      sql: sqlCache.getOrInsertComputed(
        `${hasRecords} ${hasItems} ${hasServers}`,
        () => commitSql(tables, hasRecords, hasItems, hasServers)
      ),
      params: [
        ...packedParams(ROW_TYPES.length + (hasServers ? 2 : 1), rows),
        ...hasRecords ? packedParams(RECORD_TYPES.length, records) : [],
        ...hasItems ? packedParams(ITEM_TYPES.length, items) : []
      ]
    }
  }
}

/**
 * Returns a function that makes one statement for a batch of records of the store. The statement returns the keys
 * of the records that it has written.
 */
export const recordStatements = (tables: Tables): (rows: ReadonlyArray<EncodedName>) => Statement | undefined => {
  const recordExistsSql = `(SELECT true FROM ${tables.names} o WHERE o.sworm = v.column1 AND o.name = v.column2)`
  const sql = `${
    insertRecords(
      tables,
      packedTable(RECORD_TYPES),
      `(SELECT ${SET_LOCK_TIMEOUT}) AND (v.column3 = 1 OR ${recordExistsSql})`
    )
  }
    ${OR_REPLACE_RECORD} RETURNING ${ROW_KEY_SQL.pg}, ${WAIT_FOR_DISK}`
  return (batch) =>
    tables.hasOwners && batch.every(({ record }) => isRecordSimple(record))
      ? { sql, params: packedParams(RECORD_TYPES.length, sortedByPrimaryKey(batch).flatMap(cellsOfRecord)) }
      : undefined
}

/** Returns the `shortcut` of a `WriteKind`, which writes a batch in a single statement if the database has `send`. */
export const singleStatementShortcut = <Row extends EncodedCommit | EncodedName>(
  send: Database["send"],
  statementOf: (rows: ReadonlyArray<Row>) => Statement | undefined
): WriteKind<Row, boolean>["shortcut"] =>
  send && ((rows) => {
    const statement = statementOf(rows)
    return statement && Effect.map(send(statement), (written) => writtenFlagsOfRows(rows, written))
  })

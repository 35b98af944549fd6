/**
 * Builds the SQL that commits a process's state. One transaction writes the process's row in the snapshot store, its
 * items (such as the entries of its collections), and its record in the store.
 */
import type { ItemWrite } from "../../src/model/rows/transactions.ts"
import type { PlannedWrites, WriteKind } from "./GroupCommit.ts"
import {
  BYTES,
  type Database,
  type Dialect,
  padToPowerOfTwo,
  partsOf,
  type Statement,
  type Value,
  valuesOf
} from "./database.ts"
import { ROW_KEY_SQL, sortedByPrimaryKey, toBytes, writtenFlagsOfRows } from "./nameEncoding.ts"
import { planNames } from "./nameStore.ts"
import type { Tables } from "./tables.ts"
import { type PackedCell, packedParams, packedTable } from "./packedValues.ts"
import {
  type EncodedCommit,
  hasServer,
  IS_CURRENT_WRITER_SQL,
  isOnServerSql,
  lastCommitIdSql,
  newWriter
} from "./encodedRows.ts"
import { commitStatements, singleStatementShortcut } from "./singleStatements.ts"

/**
 * The number of rows from which a statement's parameters are packed (see `packedValues.ts`). For fewer rows, a `VALUES`
 * list gives the shorter statement.
 */
const MIN_ROWS_TO_PACK = 8

/**
 * Builds the conditional upsert of processes' rows in the snapshot table. If PostgreSQL has to wait for a row's lock,
 * it checks the row's version again afterwards. A retry of a commit that was already written takes that lock too.
 */
const upsertRows = (
  tables: Tables,
  dialect: Dialect,
  rows: ReadonlyArray<EncodedCommit>
): Statement => {
  const bytesType = BYTES[dialect]
  const hasRecords = rows.some(({ commit }) => commit.record !== undefined)
  const hasServers = rows.some(hasServer)
  const revision = `(SELECT n.revision FROM ${tables.names} n WHERE n.sworm = v.column1 AND n.name = v.column2${
    dialect === "pg" ? " FOR UPDATE" : ""
  })`
  // `Array.of` avoids an array literal, which V8 would allocate in the old generation after slow writes. Each row would
  // then stay in memory until a full garbage collection.
  const cells = Array.of<PackedCell>()
  for (const { commit: { data, over, record, server, version }, id, name, sworm } of rows) {
    cells.push(sworm, name, data, version, id, over === undefined ? null : toBytes(over))
    if (hasRecords) cells.push(record === undefined ? null : record.revision - 1)
    if (hasServers) cells.push(server ?? null)
  }
  const types = [bytesType, bytesType, bytesType, "BIGINT", bytesType, bytesType]
  if (hasRecords) types.push("BIGINT")
  if (hasServers) types.push("BIGINT")
  const { params, sql: values } = dialect === "pg" && rows.length >= MIN_ROWS_TO_PACK
    ? { sql: packedTable(types), params: packedParams(types.length, cells) }
    : { sql: valuesOf(types, rows.length), params: cells }
  return {
    sql: `INSERT INTO ${tables.snapshots} AS s (sworm, name, data, epoch, copy)
      SELECT v.column1, v.column2, v.column3, v.column4, v.column5
      FROM ${values}
      WHERE (v.column6 IS NULL OR ${lastCommitIdSql(tables)} IN (v.column6, v.column5))
        ${
      hasRecords
        ? `AND (v.column7 IS NULL OR v.column7 = coalesce(${revision}, 0) OR ${lastCommitIdSql(tables)} = v.column5)`
        : ""
    }
      ${hasServers ? isOnServerSql(types.length) : ""}
      ON CONFLICT (sworm, name) DO UPDATE SET data = excluded.data, epoch = excluded.epoch, copy = excluded.copy
      WHERE ${IS_CURRENT_WRITER_SQL}
      RETURNING ${ROW_KEY_SQL[dialect]}`,
    params
  }
}

interface EncodedItem {
  readonly row: EncodedCommit
  /** The key, and the value unless the item is removed. */
  readonly cells: ReadonlyArray<Uint8Array>
}

/**
 * Builds a query that selects those `items` whose process's row the same transaction has written, so that a rejected
 * commit changes no items.
 *
 * Each process's row is looked up only once, because PostgreSQL visits all versions of a row while a long transaction
 * is open. The value of the `sworm` column is a subquery, for the reason given at `OPAQUE_BYTES_PARAM`.
 */
const itemsOfWrittenRows = (tables: Tables, dialect: Dialect, items: ReadonlyArray<EncodedItem>): Statement => {
  const bytesType = BYTES[dialect]
  const distinctRows = [...new Set(items.map(({ row }) => row))]
  const rows = dialect === "pg" ? distinctRows : padToPowerOfTwo(distinctRows)
  const writtenRows = `SELECT v.column4 FROM ${valuesOf([bytesType, bytesType, bytesType, "BIGINT"], rows.length)}
    WHERE ${lastCommitIdSql(tables)} = v.column3`
  const types = items[0]!.cells.map(() => bytesType)
  return {
    sql: `SELECT (SELECT CAST('' AS ${bytesType})), ${types.map((_, at) => `v.column${at + 2}`).join(", ")}
      FROM ${valuesOf(["BIGINT", ...types], items.length)}
      WHERE v.column1 ${dialect === "pg" ? `= ANY(ARRAY(${writtenRows}))` : `IN (${writtenRows})`}`,
    params: [
      ...items.flatMap(({ cells, row }) => [rows.indexOf(row), ...cells]),
      ...rows.flatMap(({ id, name, sworm }, at) => [sworm, name, id, at])
    ]
  }
}

const writeItems = (tables: Tables, dialect: Dialect, rows: ReadonlyArray<EncodedCommit>): ReadonlyArray<Statement> => {
  const items = rows.flatMap((row) =>
    row.commit.items.map(([key, value]) => ({ row, cells: [toBytes(key), ...value === undefined ? [] : [value]] }))
  )
  const selectItemsWithCellCount = (count: number): ReadonlyArray<Statement> =>
    partsOf(items.filter(({ cells }) => cells.length === count)).map((part) =>
      itemsOfWrittenRows(tables, dialect, part)
    )
  const puts = selectItemsWithCellCount(2).map(({ params, sql }) => ({
    sql: `INSERT INTO ${tables.snapshots} (sworm, name, data) ${sql}
      ON CONFLICT (sworm, name) DO UPDATE SET data = excluded.data`,
    params
  }))
  const removals = selectItemsWithCellCount(1).map(({ params, sql }) => ({
    sql: `DELETE FROM ${tables.snapshots} WHERE (sworm, name) IN (${sql})`,
    params
  }))
  return [...puts, ...removals]
}

/**
 * Returns the statements that run before and after commits that create a name's first record in the store. `FOR
 * UPDATE` can't lock a missing record, so another transaction could insert the record after the process's snapshot row
 * is written. A placeholder record at revision 0 makes one of the two transactions wait for the other.
 */
const lockMissingRecords = (
  { names }: Tables,
  dialect: Dialect,
  rows: ReadonlyArray<EncodedCommit>
): readonly [ReadonlyArray<Statement>, ReadonlyArray<Statement>] => {
  const newRecordRows = dialect === "pg"
    ? sortedByPrimaryKey(rows.filter(({ commit }) => commit.record?.revision === 1))
    : []
  if (newRecordRows.length === 0) return [[], []]
  const keysTable = valuesOf([BYTES.pg, BYTES.pg], newRecordRows.length)
  const params = newRecordRows.flatMap(({ name, sworm }) => [sworm, name])
  const insert = `INSERT INTO ${names} (sworm, name, revision, data, writer)
    SELECT v.column1, v.column2, 0, '', 0 FROM ${keysTable} ON CONFLICT DO NOTHING`
  // The placeholder records are deleted by `ctid` through a subquery. With a join, PostgreSQL would read the whole
  // table until it has statistics.
  const placeholderQuery =
    `SELECT n.ctid FROM ${names} n WHERE n.sworm = v.column1 AND n.name = v.column2 AND n.revision = 0`
  const remove = `DELETE FROM ${names} WHERE ctid = ANY(ARRAY(SELECT (${placeholderQuery}) FROM ${keysTable}))`
  return [[{ sql: insert, params }], [{ sql: remove, params }]]
}

const isUpdate = ({ commit }: EncodedCommit): boolean => commit.over !== undefined && commit.record === undefined

/**
 * Plans commits as one `UPDATE` per row. SQLite runs these in half the time of the batched upsert, which needs
 * temporary tables.
 */
const planUpdates = (tables: Tables, rows: ReadonlyArray<EncodedCommit>): PlannedWrites<boolean> => {
  const sql = `UPDATE ${tables.snapshots} SET data = CAST(? AS BLOB), epoch = ?, copy = CAST(? AS BLOB)
    WHERE sworm = CAST(? AS BLOB) AND name = CAST(? AS BLOB) AND copy IN (CAST(? AS BLOB), CAST(? AS BLOB))`
  const params: Array<Value> = []
  for (const { commit: { data, over, version }, id, name, sworm } of rows) {
    params.push(data, version, id, sworm, name, toBytes(over!), id)
  }
  return {
    statements: [{ sql, params, times: rows.length }, ...writeItems(tables, "sqlite", rows)],
    results: ([unchangedRows]) => {
      const rejectedIndexes = new Set(unchangedRows!.map(({ at }) => at))
      return rows.map((_, at) => !rejectedIndexes.has(at))
    }
  }
}

const addItemBytes = (sum: number, [key, value]: ItemWrite): number => sum + 100 + key.length + (value?.length ?? 0)

export const commits = (tables: Tables, { canRepeat, dialect, send }: Database): WriteKind<EncodedCommit, boolean> => ({
  isConditional: true,
  rowKeyOf: ({ key }) => key,
  bytesOf: ({ commit: { data, items }, name }) => items.reduce(addItemBytes, 200 + name.length + data.length),
  shortcut: singleStatementShortcut(send, commitStatements(tables)),
  plan: (rows) => {
    if (canRepeat === true && rows.every(isUpdate)) return planUpdates(tables, rows)
    const upserts = (dialect === "pg" ? [sortedByPrimaryKey(rows)] : partsOf(rows)).map((part) =>
      upsertRows(tables, dialect, part)
    )
    const records = rows.flatMap(({ commit: { record }, id, name, sworm }) =>
      record === undefined ? [] : [{ sworm, name, record, id, writer: newWriter() }]
    )
    const recordWrites = records.length === 0
      ? []
      : planNames(tables, dialect, records, lastCommitIdSql(tables)).statements
    const [locks, unlocks] = lockMissingRecords(tables, dialect, rows)
    return {
      statements: [...locks, ...upserts, ...writeItems(tables, dialect, rows), ...recordWrites, ...unlocks],
      results: (returned) =>
        writtenFlagsOfRows(rows, returned.slice(locks.length, locks.length + upserts.length).flat())
    }
  }
})

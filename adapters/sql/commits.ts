/** The commit of a row in SQL: the row, its items and its name's record in one transaction. */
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
import { planNames } from "./names.ts"
import type { Tables } from "./tables.ts"
import { areWritten, PLACE, sortedByPlace, toBytes } from "./text.ts"
import { type PackedCell, packedParams, packedTable } from "./packedValues.ts"
import { type EncodedCommit, idOfRow, IS_LATER, newWriter } from "./encodedRows.ts"
import { commitStatements, shortcutOf } from "./singleStatements.ts"

/** From this many rows on, parameters are packed. For fewer rows, `VALUES` gives the shorter statement. */
const MIN_ROWS_TO_PACK = 8

/**
 * Builds the conditional upsert of rows. PostgreSQL checks the version again after it has waited for a row's lock. A
 * retried commit also takes that lock.
 */
const upsertRows = (
  tables: Tables,
  dialect: Dialect,
  rows: ReadonlyArray<EncodedCommit>
): Statement => {
  const bytes = BYTES[dialect]
  const hasRecords = rows.some(({ commit }) => commit.record !== undefined)
  const revision = `(SELECT n.revision FROM ${tables.names} n WHERE n.sworm = v.column1 AND n.name = v.column2${
    dialect === "pg" ? " FOR UPDATE" : ""
  })`
  // `Array.of` avoids an array literal, which V8 would allocate in the old generation after slow writes. Each row would
  // then stay in memory until a full garbage collection.
  const cells = Array.of<PackedCell>()
  for (const { commit: { data, over, record, version }, id, name, sworm } of rows) {
    cells.push(sworm, name, data, version, id, over === undefined ? null : toBytes(over))
    if (hasRecords) cells.push(record === undefined ? null : record.revision - 1)
  }
  const types = [bytes, bytes, bytes, "BIGINT", bytes, bytes, ...hasRecords ? ["BIGINT"] : []]
  const { params, sql: values } = dialect === "pg" && rows.length >= MIN_ROWS_TO_PACK
    ? { sql: packedTable(types), params: packedParams(types.length, cells) }
    : { sql: valuesOf(types, rows.length), params: cells }
  return {
    sql: `INSERT INTO ${tables.snapshots} AS s (sworm, name, data, epoch, copy)
      SELECT v.column1, v.column2, v.column3, v.column4, v.column5
      FROM ${values}
      WHERE (v.column6 IS NULL OR ${idOfRow(tables)} IN (v.column6, v.column5))
        ${
      hasRecords
        ? `AND (v.column7 IS NULL OR v.column7 = coalesce(${revision}, 0) OR ${idOfRow(tables)} = v.column5)`
        : ""
    }
      ON CONFLICT (sworm, name) DO UPDATE SET data = excluded.data, epoch = excluded.epoch, copy = excluded.copy
      WHERE ${IS_LATER}
      RETURNING ${PLACE[dialect]}`,
    params
  }
}

interface EncodedItem {
  readonly row: EncodedCommit
  /** The key, and the value unless the item is removed. */
  readonly cells: ReadonlyArray<Uint8Array>
}

/**
 * Selects the items of those commits whose rows were written. Each row is looked up only once, because PostgreSQL
 * visits all versions of a row while a long transaction is open. The items' sworm is a subquery, for the reason given
 * at `OPAQUE`.
 */
const itemsOfWrittenRows = (tables: Tables, dialect: Dialect, items: ReadonlyArray<EncodedItem>): Statement => {
  const bytes = BYTES[dialect]
  const distinctRows = [...new Set(items.map(({ row }) => row))]
  const rows = dialect === "pg" ? distinctRows : padToPowerOfTwo(distinctRows)
  const writtenRows = `SELECT v.column4 FROM ${valuesOf([bytes, bytes, bytes, "BIGINT"], rows.length)}
    WHERE ${idOfRow(tables)} = v.column3`
  const types = items[0]!.cells.map(() => bytes)
  return {
    sql: `SELECT (SELECT CAST('' AS ${bytes})), ${types.map((_, at) => `v.column${at + 2}`).join(", ")}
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
 * Returns the statements that run before and after commits that create a name's first record. `FOR UPDATE` can't lock a
 * missing record, so another transaction could insert the record after the row is written. A placeholder record at
 * revision 0 makes one of the two transactions wait for the other.
 */
const lockMissingRecords = (
  { names }: Tables,
  dialect: Dialect,
  rows: ReadonlyArray<EncodedCommit>
): readonly [ReadonlyArray<Statement>, ReadonlyArray<Statement>] => {
  const newRecordRows = dialect === "pg"
    ? sortedByPlace(rows.filter(({ commit }) => commit.record?.revision === 1))
    : []
  if (newRecordRows.length === 0) return [[], []]
  const places = valuesOf([BYTES.pg, BYTES.pg], newRecordRows.length)
  const params = newRecordRows.flatMap(({ name, sworm }) => [sworm, name])
  const insert = `INSERT INTO ${names} (sworm, name, revision, data, writer)
    SELECT v.column1, v.column2, 0, '', 0 FROM ${places} ON CONFLICT DO NOTHING`
  // With a join, PostgreSQL would read the whole table until it has statistics.
  const placeholderQuery =
    `SELECT n.ctid FROM ${names} n WHERE n.sworm = v.column1 AND n.name = v.column2 AND n.revision = 0`
  const remove = `DELETE FROM ${names} WHERE ctid = ANY(ARRAY(SELECT (${placeholderQuery}) FROM ${places}))`
  return [[{ sql: insert, params }], [{ sql: remove, params }]]
}

const isUpdate = ({ commit }: EncodedCommit): boolean => commit.over !== undefined && commit.record === undefined

/** SQLite updates rows one by one in half the time of the upsert, which needs temporary tables. */
const planUpdates = (tables: Tables, rows: ReadonlyArray<EncodedCommit>): PlannedWrites<boolean> => {
  const sql = `UPDATE ${tables.snapshots} SET data = CAST(? AS BLOB), epoch = ?, copy = CAST(? AS BLOB)
    WHERE sworm = CAST(? AS BLOB) AND name = CAST(? AS BLOB) AND copy IN (CAST(? AS BLOB), CAST(? AS BLOB))`
  const params: Array<Value> = []
  for (const { commit: { data, over, version }, id, name, sworm } of rows) {
    params.push(data, version, id, sworm, name, toBytes(over!), id)
  }
  return {
    statements: [{ sql, params, times: rows.length }, ...writeItems(tables, "sqlite", rows)],
    results: ([unchanged]) => {
      const rejectedIndexes = new Set(unchanged!.map(({ at }) => at))
      return rows.map((_, at) => !rejectedIndexes.has(at))
    }
  }
}

const addItemBytes = (sum: number, [key, value]: ItemWrite): number => sum + 100 + key.length + (value?.length ?? 0)

export const commits = (tables: Tables, { canRepeat, dialect, send }: Database): WriteKind<EncodedCommit, boolean> => ({
  isConditional: true,
  placeOf: ({ key }) => key,
  bytesOf: ({ commit: { data, items }, name }) => items.reduce(addItemBytes, 200 + name.length + data.length),
  shortcut: shortcutOf(send, commitStatements(tables)),
  plan: (rows) => {
    if (canRepeat === true && rows.every(isUpdate)) return planUpdates(tables, rows)
    const upserts = (dialect === "pg" ? [sortedByPlace(rows)] : partsOf(rows)).map((part) =>
      upsertRows(tables, dialect, part)
    )
    const records = rows.flatMap(({ commit: { record }, id, name, sworm }) =>
      record === undefined ? [] : [{ sworm, name, record, id, writer: newWriter() }]
    )
    const recordWrites = records.length === 0 ? [] : planNames(tables, dialect, records, idOfRow(tables)).statements
    const [locks, unlocks] = lockMissingRecords(tables, dialect, rows)
    return {
      statements: [...locks, ...upserts, ...writeItems(tables, dialect, rows), ...recordWrites, ...unlocks],
      results: (returned) => areWritten(rows, returned.slice(locks.length, locks.length + upserts.length).flat())
    }
  }
})

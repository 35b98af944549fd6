/** The `NameRecords` in SQL. */
import { Effect } from "effect"
import type { NameRecords, StoredName, WrittenName } from "../../src/model/rows/nameRecords.ts"
import { compareUtf8 } from "../../src/util/compareUtf8.ts"
import {
  BYTES,
  type Database,
  type Dialect,
  OPAQUE_BYTES_PARAM,
  padToPowerOfTwo,
  partsOf,
  type SqlRow,
  type Statement,
  valuesOf
} from "./database.ts"
import { boundedPage } from "./boundedPage.ts"
import { selectWithData } from "./largeRows.ts"
import type { Tables } from "./tables.ts"
import type { GroupCommit, PlannedWrites, WriteKind } from "./GroupCommit.ts"
import { GroupRead } from "./GroupRead.ts"
import { type EncodedName, integer, integerOrNull, keysOf, newWriter, ownerColumns, ownerOf } from "./encodedRows.ts"
import { afterPrefix, ROW_KEY_SQL, sortedByPrimaryKey, toBytes, toText, writtenFlagsOfRows } from "./nameEncoding.ts"
import { recordStatements, singleStatementShortcut } from "./singleStatements.ts"

const READ_CHUNK_NAMES = 256
/** This byte is greater than any byte of UTF-8. */
const AFTER_ALL_NAMES = Uint8Array.of(0xff)

/** Expired tombstones are deleted in chunks of this size, so that other writes don't wait for long. */
const DELETE_CHUNK_ROWS = 1_000

/**
 * Returns a subquery for the first process name that has the alias `key`. A join is avoided because PostgreSQL would
 * overestimate its result: aliases and groups share a table, so it expects as many names per alias as the average group
 * has members.
 */
export const ownerOfAlias = (keys: string, dialect: Dialect, sworm: string, key: string): string => {
  // The key is compared with `BETWEEN` instead of `=`. With `=`, the index on names would also satisfy the `ORDER BY`,
  // and a plan that was made while the table was small would scan that whole index.
  const owners = `SELECT k.name FROM ${keys} k WHERE k.sworm = ${sworm} AND k.key BETWEEN ${key} AND ${key}
    ORDER BY k.key, k.name`
  // SQLite takes the first row by itself. With `LIMIT`, PostgreSQL would need a transaction (see `readInPostgres`).
  return dialect === "pg" ? `(${owners} FETCH FIRST ROW ONLY)` : `(${owners})`
}

export const makeNames = (database: Database, queue: GroupCommit, tables: Tables, id: string): NameRecords => {
  const { keys, names } = tables
  const columns = ["n.name", "n.revision", "n.keys", "n.due", "n.ended", ...ownerColumns(tables)]
  const nameWrites = writeNames(tables, database)
  const select = (sworm: string, fromClause: string, ...params: Statement["params"]) =>
    Effect.map(
      selectWithData(database, { columns, from: fromClause, params }),
      (rows) => rows.map((row) => recordOf(sworm, row))
    )
  /**
   * Reads the store's records for the names that `query` selects. `query` gets one pair of parameters, the sworm
   * and a value, for each of `values`. With a single condition on the sworm instead, PostgreSQL would read all rows of
   * the sworm until it has statistics.
   */
  const selectEach = (sworm: string, values: ReadonlyArray<string>, query: (pairs: number) => string) => {
    const [paddedValues, swormBytes] = [padToPowerOfTwo(values), toBytes(sworm)]
    const fromClause = `${names} n WHERE (n.sworm, n.name) IN (${query(paddedValues.length)})`
    return select(sworm, fromClause, ...paddedValues.flatMap((value) => [swormBytes, toBytes(value)]))
  }
  const bytesType = BYTES[database.dialect]
  const byNameSql = (pairs: number): string => `SELECT * FROM ${valuesOf([bytesType, bytesType], pairs)}`
  const namesWithKey = `SELECT sworm, name FROM ${keys} WHERE sworm = ${
    OPAQUE_BYTES_PARAM[database.dialect]
  } AND key = ?`
  const aliasOwnerSql = ownerOfAlias(keys, database.dialect, "v.column1", "v.column2")
  const byAliasSql = (pairs: number): string =>
    `SELECT v.column1, ${aliasOwnerSql} FROM ${valuesOf([bytesType, bytesType], pairs)}`
  const readByAliases = (sworm: string, aliases: ReadonlyArray<string>) =>
    Effect.map(selectEach(sworm, aliases.map((alias) => ALIAS + alias), byAliasSql), (foundRecords) => {
      foundRecords.sort((a, b) => compareUtf8(a.name, b.name))
      return aliases.map((alias) => foundRecords.find((record) => record.aliases.includes(alias)))
    })
  /**
   * The batched reads of aliases, by sworm. Batching pays off because every new name is checked against the aliases of
   * its sworm.
   */
  const aliasReads = new Map<string, GroupRead<string, StoredName | undefined>>()
  return {
    id,
    read: (sworm, requestedNames) =>
      Effect.gen(function* () {
        const foundRecords = new Map<string, StoredName>()
        const all = [...new Set(requestedNames)]
        for (let at = 0; at < all.length; at += READ_CHUNK_NAMES) {
          const part = selectEach(sworm, all.slice(at, at + READ_CHUNK_NAMES), byNameSql)
          for (const record of yield* part) foundRecords.set(record.name, record)
        }
        return requestedNames.map((name) => foundRecords.get(name))
      }),
    withAlias: (sworm, alias) => {
      if (!aliasReads.has(sworm)) aliasReads.set(sworm, new GroupRead((aliases) => readByAliases(sworm, aliases)))
      return aliasReads.get(sworm)!.get(alias)
    },
    write: (records) => Effect.suspend(() => queue.write(nameWrites, records.map(encodeRecord))),
    list: (sworm, { after, group, isBounded, limit, prefix = "" }) => {
      const start = toBytes(prefix)
      const end = afterPrefix(start)
      const conditions: ReadonlyArray<readonly [string, Uint8Array]> = [
        ...prefix === "" ? [] : [[">=", start] as const],
        ...end === undefined ? [] : [["<", end] as const],
        ...after === undefined ? [] : [[">", toBytes(after)] as const]
      ]
      const pageSql = `${conditions.map(([operator]) => `AND name ${operator} ? `).join("")}ORDER BY name LIMIT ?`
      const bounds = [...conditions.map(([, name]) => name), limit]
      if (group === undefined) {
        const from = `${names} n WHERE sworm = ? AND ended IS NULL ${pageSql}`
        const all = { columns, from, params: [toBytes(sworm), ...bounds] }
        return select(sworm, isBounded === true ? boundedPage(names, database.dialect, all).from : from, ...all.params)
      }
      // The page of group members is selected before the join with the table of names. Otherwise, PostgreSQL would read
      // all names that precede the page.
      const membersSql = `(${namesWithKey} ${pageSql}) v
        JOIN ${names} n ON n.sworm = v.sworm AND n.name = v.name ORDER BY v.name`
      return select(sworm, membersSql, toBytes(sworm), toBytes(GROUP + group), ...bounds)
    },
    countPage: (sworm, { after = "", limit }) => {
      const pageSql = `SELECT name FROM ${names} WHERE sworm = ? AND ended IS NULL AND name > ? ORDER BY name LIMIT ?`
      // PostgreSQL before version 18 has no `max` for bytes, so the last name is found by sorting.
      const sql = `WITH page AS (${pageSql})
        SELECT count(*) AS size, (SELECT name FROM page ORDER BY name DESC LIMIT 1) AS name FROM page`
      return Effect.map(database.read({ sql, params: [toBytes(sworm), toBytes(after), limit] }), ([row]) => {
        const count = Number(row!["size"])
        return { count, last: count < limit ? undefined : toText(row!["name"]) }
      })
    },
    due: (sworm, { after, limit, untilMs }) =>
      select(
        sworm,
        `${names} n WHERE n.sworm = ? AND n.due IS NOT NULL AND n.ended IS NULL
         AND (n.due, n.name) > (?, ?) AND n.due <= ? ORDER BY n.due, n.name LIMIT ?`,
        ...[toBytes(sworm), integer(after.dueMs), toBytes(after.name), integer(untilMs), limit]
      ),
    owned: (sworm, { after, limit }) => {
      const sql = `SELECT owner, name FROM ${names} WHERE sworm = ? AND owner IS NOT NULL AND ended IS NULL
        AND (owner, name) > (?, ?) ORDER BY owner, name LIMIT ?`
      const name = after.name === undefined ? AFTER_ALL_NAMES : toBytes(after.name)
      return Effect.map(
        database.read({ sql, params: [toBytes(sworm), toBytes(after.owner), name, limit] }),
        (rows) => rows.map((row) => ({ owner: toText(row["owner"]), name: toText(row["name"]) }))
      )
    },
    forget: (beforeMs) => {
      const oldestTombstonesSql = (row: string): string =>
        `SELECT ${row} FROM ${names} WHERE ended >= ? AND ended < ? ORDER BY ended LIMIT ${DELETE_CHUNK_ROWS}`
      // On PostgreSQL, the rows are selected by `ctid`, since an `IN` subquery would scan the whole table. Locked rows
      // are skipped until the next call.
      const chunkCondition = database.dialect === "sqlite"
        ? `rowid IN (${oldestTombstonesSql("rowid")})`
        : `ctid = ANY(ARRAY(${oldestTombstonesSql("ctid")} FOR UPDATE SKIP LOCKED))`
      const sql = `DELETE FROM ${names} WHERE ${chunkCondition} RETURNING ended`
      // Each chunk begins where the previous one ended, because deleted rows stay in the index while a long transaction
      // is open.
      const forgetFrom = (fromMs: number): ReturnType<NameRecords["forget"]> =>
        Effect.flatMap(
          database.write([{ sql, params: [fromMs, integer(beforeMs)] }]),
          ([deletedRows]) =>
            deletedRows!.length < DELETE_CHUNK_ROWS
              ? Effect.void
              : forgetFrom(Math.max(...deletedRows!.map(({ ended }) => Number(ended))))
        )
      return forgetFrom(Number.MIN_SAFE_INTEGER)
    }
  }
}

// ---- rows

/** The prefix of aliases in the table `keys`. That table also holds groups, which have the prefix `GROUP`. */
export const ALIAS = "a"
const GROUP = "g"

// The data is copied, because the caller may reuse its buffer, which may also be a view of a much larger one.
const encodeRecord = (record: WrittenName): EncodedName => ({
  sworm: toBytes(record.sworm),
  name: toBytes(record.name),
  record: { ...record, data: new Uint8Array(record.data) },
  writer: newWriter()
})

export const recordOf = (sworm: string, row: SqlRow): StoredName => {
  const [aliases, groups] = row["keys"] === null
    ? [[], []]
    : JSON.parse(String(row["keys"])) as [ReadonlyArray<string>, ReadonlyArray<string>]
  const numberOf = (column: string): number | undefined => row[column] === null ? undefined : Number(row[column])
  return {
    sworm,
    name: toText(row["name"]),
    revision: Number(row["revision"]),
    data: new Uint8Array(row["data"] as Uint8Array),
    aliases,
    groups,
    dueMs: numberOf("due"),
    endedMs: numberOf("ended"),
    ...row["owner"] instanceof Uint8Array && { owner: toText(row["owner"]) },
    ...(row["replaced"] ?? null) !== null && { replacedEpoch: numberOf("replaced") }
  }
}

// ---- writing

const writeNames = (tables: Tables, { dialect, send }: Database): WriteKind<EncodedName, boolean> => ({
  rowKeyOf: ({ record: { name, sworm } }) => `name ${sworm.length}/${sworm}${name}`,
  bytesOf: ({ name, record: { data } }) => 200 + name.length + data.length,
  isConditional: true,
  shortcut: singleStatementShortcut(send, recordStatements(tables)),
  plan: (rows) => planNames(tables, dialect, rows)
})

/**
 * Plans the statements that write records of the store. `lastCommitIdSql` is a subquery for the id of the commit
 * that last wrote a process's snapshot row. If it is given, a record is written only if the record's own commit has
 * written that row.
 */
export const planNames = (
  tables: Tables,
  dialect: Dialect,
  rows: ReadonlyArray<EncodedName>,
  lastCommitIdSql?: string
): PlannedWrites<boolean> => {
  const sortedRows = sortedByPrimaryKey(rows)
  // The statements of a transaction are not prepared in PostgreSQL, so they can have any number of rows.
  const upserts = (dialect === "pg" ? [sortedRows] : partsOf(sortedRows)).map((part) =>
    upsert(tables, dialect, part, lastCommitIdSql)
  )
  const rowsWithNewKeys = sortedRows.filter(({ record }) => record.hasSameKeys !== true)
  // Old aliases and groups are removed only from revision 2 on, because a name's first record has no predecessor.
  const rowsWithOldKeys = rowsWithNewKeys.filter(({ record }) => record.revision > 1)
  const removals = partsOf(rowsWithOldKeys).map((part) => removeKeys(tables, dialect, part))
  const newKeyRows = rowsWithNewKeys.flatMap((row) => row.record.endedMs === undefined ? keyRows(row) : [])
  const additions = partsOf(newKeyRows).map((part) => addKeys(tables, dialect, part))
  return {
    statements: [...upserts, ...removals, ...additions],
    results: (returned) => writtenFlagsOfRows(rows, returned.slice(0, upserts.length).flat())
  }
}

/**
 * Builds the conditional upsert of records of the store. A record is written if its revision follows the stored
 * revision, or if an earlier attempt of the same write has stored it. PostgreSQL checks this condition again after it
 * has waited for a row's lock.
 */
const upsert = (
  { hasOwners, names }: Tables,
  dialect: Dialect,
  rows: ReadonlyArray<EncodedName>,
  lastCommitIdSql: string | undefined
): Statement => {
  const bytesType = BYTES[dialect]
  const columns = ["revision", "data", "keys", "due", "ended", "writer", ...hasOwners ? ["owner"] : []]
  const types = [bytesType, bytesType, "BIGINT", bytesType, "TEXT", "BIGINT", "BIGINT", "BIGINT"]
  if (hasOwners) types.push(bytesType)
  const firstOrExistingCondition =
    `v.column3 = 1 OR EXISTS (SELECT 1 FROM ${names} o WHERE o.sworm = v.column1 AND o.name = v.column2)`
  return {
    sql: `INSERT INTO ${names} AS n (sworm, name, ${columns.join(", ")})
      SELECT ${types.map((_, at) => `v.column${at + 1}`).join(", ")} FROM ${
      valuesOf(lastCommitIdSql === undefined ? types : [...types, bytesType], rows.length)
    }
      WHERE ${
      lastCommitIdSql === undefined ? firstOrExistingCondition : `${lastCommitIdSql} = v.column${types.length + 1}`
    }
      ORDER BY v.column1, v.column2
      ON CONFLICT (sworm, name) DO UPDATE SET ${columns.map((column) => `${column} = excluded.${column}`).join(", ")}
      WHERE n.revision = excluded.revision - 1 OR n.writer = excluded.writer
      RETURNING ${ROW_KEY_SQL[dialect]}`,
    params: rows.flatMap(({ id, name, record, sworm, writer }) => {
      const { data, dueMs, endedMs, revision } = record
      return [
        sworm,
        name,
        revision,
        data,
        keysOf(record),
        integerOrNull(dueMs),
        integerOrNull(endedMs),
        writer,
        ...hasOwners ? [ownerOf(record)] : [],
        ...id ? [id] : []
      ]
    })
  }
}

/**
 * Returns the SQL condition that a name's record was last written by the write whose id is in `v.column3`. With a join
 * instead of a subquery, SQLite would scan the whole table.
 */
const writtenByWriterCondition = (names: string): string =>
  `(SELECT n.writer FROM ${names} n WHERE n.sworm = v.column1 AND n.name = v.column2) = v.column3`

const removeKeys = (
  { keys, names }: Tables,
  dialect: Dialect,
  rows: ReadonlyArray<EncodedName>
): Statement => ({
  sql: `DELETE FROM ${keys} WHERE (sworm, name) IN (
      SELECT v.column1, v.column2 FROM ${valuesOf([BYTES[dialect], BYTES[dialect], "BIGINT"], rows.length)}
      WHERE ${writtenByWriterCondition(names)})`,
  params: rows.flatMap(({ name, sworm, writer }) => [sworm, name, writer])
})

type KeyRow = readonly [sworm: Uint8Array, name: Uint8Array, writer: number, key: Uint8Array]

const keyRows = ({ name, record: { aliases, groups }, sworm, writer }: EncodedName): ReadonlyArray<KeyRow> =>
  [...new Set([...aliases.map((alias) => ALIAS + alias), ...groups.map((group) => GROUP + group)])]
    .map((key) => [sworm, name, writer, toBytes(key)])

const addKeys = (
  { keys, names }: Tables,
  dialect: Dialect,
  rows: ReadonlyArray<KeyRow>
): Statement => {
  const bytesType = BYTES[dialect]
  return {
    sql: `INSERT INTO ${keys} (sworm, name, key)
      SELECT v.column1, v.column2, v.column4 FROM ${valuesOf([bytesType, bytesType, "BIGINT", bytesType], rows.length)}
      WHERE ${writtenByWriterCondition(names)}
      ON CONFLICT DO NOTHING`,
    params: rows.flat()
  }
}

/** The `NameStore` in SQL. */
import { Effect } from "effect"
import type { NameStore, StoredName, WrittenName } from "../../src/NameStore.ts"
import { compareUtf8 } from "../../src/util/compareUtf8.ts"
import {
  BYTES,
  type Database,
  type Dialect,
  OPAQUE,
  padToPowerOfTwo,
  partsOf,
  type SqlRow,
  type Statement,
  valuesOf
} from "./database.ts"
import { boundedPage } from "./boundedPage.ts"
import { selectWithData } from "./largeRows.ts"
import type { Tables } from "./tables.ts"
import { afterPrefix, areWritten, PLACE, sortedByPlace, toBytes, toText } from "./text.ts"
import type { GroupCommit, PlannedWrites, WriteKind } from "./GroupCommit.ts"
import { GroupRead } from "./GroupRead.ts"
import { type EncodedName, integer, integerOrNull, keysOf, newWriter } from "./encodedRows.ts"
import { recordStatements, shortcutOf } from "./singleStatements.ts"

const COLUMNS = ["n.name", "n.revision", "n.keys", "n.due", "n.ended"]
const READ_CHUNK_NAMES = 256

/** Expired tombstones are deleted in chunks of this size, so that other writes don't wait for long. */
const DELETE_CHUNK_ROWS = 1_000

/**
 * Returns a subquery for the first name that has an alias. In a join, PostgreSQL would overestimate the result: it
 * expects as many names per alias as the average group has members.
 */
export const ownerOfAlias = (keys: string, dialect: Dialect, sworm: string, key: string): string => {
  // `BETWEEN` is used because with `=`, the index by name would also yield this order, and a plan made for a small
  // table would scan that whole index.
  const owners = `SELECT k.name FROM ${keys} k WHERE k.sworm = ${sworm} AND k.key BETWEEN ${key} AND ${key}
    ORDER BY k.key, k.name`
  // SQLite takes the first row by itself. With `LIMIT`, PostgreSQL would need a transaction (see `readInPostgres`).
  return dialect === "pg" ? `(${owners} FETCH FIRST ROW ONLY)` : `(${owners})`
}

export const makeNames = (database: Database, queue: GroupCommit, tables: Tables, id: string): NameStore => {
  const { keys, names } = tables
  const nameWrites = writeNames(tables, database)
  const select = (sworm: string, fromClause: string, ...params: Statement["params"]) =>
    Effect.map(
      selectWithData(database, { columns: COLUMNS, from: fromClause, params }),
      (rows) => rows.map((row) => recordOf(sworm, row))
    )
  /**
   * Selects the records whose names `query` returns. The query takes pairs of the sworm and a value, because with a
   * single condition on the sworm, PostgreSQL reads all rows of the sworm until it has statistics.
   */
  const selectEach = (sworm: string, values: ReadonlyArray<string>, query: (pairs: number) => string) => {
    const [paddedValues, swormBytes] = [padToPowerOfTwo(values), toBytes(sworm)]
    const fromClause = `${names} n WHERE (n.sworm, n.name) IN (${query(paddedValues.length)})`
    return select(sworm, fromClause, ...paddedValues.flatMap((value) => [swormBytes, toBytes(value)]))
  }
  const bytes = BYTES[database.dialect]
  const byName = (pairs: number): string => `SELECT * FROM ${valuesOf([bytes, bytes], pairs)}`
  const namesWithKey = `SELECT sworm, name FROM ${keys} WHERE sworm = ${OPAQUE[database.dialect]} AND key = ?`
  const owner = ownerOfAlias(keys, database.dialect, "v.column1", "v.column2")
  const byAlias = (pairs: number): string => `SELECT v.column1, ${owner} FROM ${valuesOf([bytes, bytes], pairs)}`
  const withAliases = (sworm: string, aliases: ReadonlyArray<string>) =>
    Effect.map(selectEach(sworm, aliases.map((alias) => ALIAS + alias), byAlias), (found) => {
      found.sort((a, b) => compareUtf8(a.name, b.name))
      return aliases.map((alias) => found.find((record) => record.aliases.includes(alias)))
    })
  /** Alias lookups are batched per sworm, because every new name is checked against the aliases of its sworm. */
  const aliasReads = new Map<string, GroupRead<string, StoredName | undefined>>()
  return {
    id,
    read: (sworm, requestedNames) =>
      Effect.gen(function* () {
        const found = new Map<string, StoredName>()
        const all = [...new Set(requestedNames)]
        for (let at = 0; at < all.length; at += READ_CHUNK_NAMES) {
          const part = selectEach(sworm, all.slice(at, at + READ_CHUNK_NAMES), byName)
          for (const record of yield* part) found.set(record.name, record)
        }
        return requestedNames.map((name) => found.get(name))
      }),
    withAlias: (sworm, alias) => {
      if (!aliasReads.has(sworm)) aliasReads.set(sworm, new GroupRead((aliases) => withAliases(sworm, aliases)))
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
      const page = `${conditions.map(([operator]) => `AND name ${operator} ? `).join("")}ORDER BY name LIMIT ?`
      const bounds = [...conditions.map(([, name]) => name), limit]
      if (group === undefined) {
        const from = `${names} n WHERE sworm = ? AND ended IS NULL ${page}`
        const all = { columns: COLUMNS, from, params: [toBytes(sworm), ...bounds] }
        return select(sworm, isBounded === true ? boundedPage(names, database.dialect, all).from : from, ...all.params)
      }
      // The page is selected before the join, or PostgreSQL would read all names that precede the page.
      const members = `(${namesWithKey} ${page}) v
        JOIN ${names} n ON n.sworm = v.sworm AND n.name = v.name ORDER BY v.name`
      return select(sworm, members, toBytes(sworm), toBytes(GROUP + group), ...bounds)
    },
    countPage: (sworm, { after = "", limit }) => {
      const page = `SELECT name FROM ${names} WHERE sworm = ? AND ended IS NULL AND name > ? ORDER BY name LIMIT ?`
      // PostgreSQL before version 18 has no `max` for bytes, so the last name is found by sorting.
      const sql = `WITH page AS (${page})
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
    forget: (beforeMs) => {
      const oldest = (row: string): string =>
        `SELECT ${row} FROM ${names} WHERE ended >= ? AND ended < ? ORDER BY ended LIMIT ${DELETE_CHUNK_ROWS}`
      // PostgreSQL would scan the whole table for an `IN` subquery. Locked rows are skipped until the next call.
      const isInChunk = database.dialect === "sqlite"
        ? `rowid IN (${oldest("rowid")})`
        : `ctid = ANY(ARRAY(${oldest("ctid")} FOR UPDATE SKIP LOCKED))`
      const sql = `DELETE FROM ${names} WHERE ${isInChunk} RETURNING ended`
      // Each chunk begins where the previous one ended, because deleted rows stay in the index while a long transaction
      // is open.
      const forgetFrom = (fromMs: number): ReturnType<NameStore["forget"]> =>
        Effect.flatMap(
          database.write([{ sql, params: [fromMs, integer(beforeMs)] }]),
          ([deleted]) =>
            deleted!.length < DELETE_CHUNK_ROWS
              ? Effect.void
              : forgetFrom(Math.max(...deleted!.map(({ ended }) => Number(ended))))
        )
      return forgetFrom(Number.MIN_SAFE_INTEGER)
    }
  }
}

// ---- rows

/** The first character of a key in the table `keys` says whether the key is an alias or a group. */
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
    endedMs: numberOf("ended")
  }
}

// ---- writing

const writeNames = (tables: Tables, { dialect, send }: Database): WriteKind<EncodedName, boolean> => ({
  placeOf: ({ record: { name, sworm } }) => `name ${sworm.length}/${sworm}${name}`,
  bytesOf: ({ name, record: { data } }) => 200 + name.length + data.length,
  isConditional: true,
  shortcut: shortcutOf(send, recordStatements(tables)),
  plan: (rows) => planNames(tables, dialect, rows)
})

/**
 * Plans the writes of name records. With `idOfRow`, a query for the id of a row's last commit, a record is written only
 * if its commit has written the row.
 */
export const planNames = (
  tables: Tables,
  dialect: Dialect,
  rows: ReadonlyArray<EncodedName>,
  idOfRow?: string
): PlannedWrites<boolean> => {
  const sorted = sortedByPlace(rows)
  // The statements of a transaction are not prepared in PostgreSQL, so they can have any number of rows.
  const upserts = (dialect === "pg" ? [sorted] : partsOf(sorted)).map((part) => upsert(tables, dialect, part, idOfRow))
  const rowsWithNewKeys = sorted.filter(({ record }) => record.hasSameKeys !== true)
  // The first record of a name has no keys to replace.
  const rowsWithOldKeys = rowsWithNewKeys.filter(({ record }) => record.revision > 1)
  const removals = partsOf(rowsWithOldKeys).map((part) => removeKeys(tables, dialect, part))
  const newKeyRows = rowsWithNewKeys.flatMap((row) => row.record.endedMs === undefined ? keyRows(row) : [])
  const additions = partsOf(newKeyRows).map((part) => addKeys(tables, dialect, part))
  return {
    statements: [...upserts, ...removals, ...additions],
    results: (returned) => areWritten(rows, returned.slice(0, upserts.length).flat())
  }
}

/**
 * Writes each record that has the next revision, or that an earlier attempt of the same write has stored. PostgreSQL
 * checks this condition again after it has waited for a row's lock.
 */
const upsert = (
  { names }: Tables,
  dialect: Dialect,
  rows: ReadonlyArray<EncodedName>,
  idOfRow: string | undefined
): Statement => {
  const bytes = BYTES[dialect]
  const columns = ["revision", "data", "keys", "due", "ended", "writer"]
  const types = [bytes, bytes, "BIGINT", bytes, "TEXT", "BIGINT", "BIGINT", "BIGINT"]
  const isNext = `v.column3 = 1 OR EXISTS (SELECT 1 FROM ${names} o WHERE o.sworm = v.column1 AND o.name = v.column2)`
  return {
    sql: `INSERT INTO ${names} AS n (sworm, name, ${columns.join(", ")})
      SELECT ${types.map((_, at) => `v.column${at + 1}`).join(", ")} FROM ${
      valuesOf(idOfRow === undefined ? types : [...types, bytes], rows.length)
    }
      WHERE ${idOfRow === undefined ? isNext : `${idOfRow} = v.column9`}
      ORDER BY v.column1, v.column2
      ON CONFLICT (sworm, name) DO UPDATE SET ${columns.map((column) => `${column} = excluded.${column}`).join(", ")}
      WHERE n.revision = excluded.revision - 1 OR n.writer = excluded.writer
      RETURNING ${PLACE[dialect]}`,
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
        ...id ? [id] : []
      ]
    })
  }
}

/**
 * The condition that the writer in `column3` has written the record. With a join, SQLite would scan the whole table.
 */
const isWritten = (names: string): string =>
  `(SELECT n.writer FROM ${names} n WHERE n.sworm = v.column1 AND n.name = v.column2) = v.column3`

const removeKeys = (
  { keys, names }: Tables,
  dialect: Dialect,
  rows: ReadonlyArray<EncodedName>
): Statement => ({
  sql: `DELETE FROM ${keys} WHERE (sworm, name) IN (
      SELECT v.column1, v.column2 FROM ${valuesOf([BYTES[dialect], BYTES[dialect], "BIGINT"], rows.length)}
      WHERE ${isWritten(names)})`,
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
  const bytes = BYTES[dialect]
  return {
    sql: `INSERT INTO ${keys} (sworm, name, key)
      SELECT v.column1, v.column2, v.column4 FROM ${valuesOf([bytes, bytes, "BIGINT", bytes], rows.length)}
      WHERE ${isWritten(names)}
      ON CONFLICT DO NOTHING`,
    params: rows.flat()
  }
}

/** Reads what PostgreSQL and SQLite know about a projection's table. */
import { Effect } from "effect"
import type { SqlClient, SqlError } from "effect/sql"
import { sharedByCopies } from "../../src/services/extensionPoints.ts"

/**
 * The kinds of columns that need different parameters. `"short text"` has a maximum length. `"any"` is a column of SQLite
 * that stores text and numbers as they are.
 */
export type ColumnFamily =
  | "jsonb"
  | "json"
  | "text"
  | "short text"
  | "bytes"
  | "numeric"
  | "time"
  | "array"
  | "any"
  | "other"

export interface TableColumn {
  readonly name: string
  /** The declared type, for messages. */
  readonly type: string
  readonly kind: ColumnFamily
}

export const isSqlite = (sql: SqlClient.SqlClient): boolean =>
  sql.onDialectOrElse({ sqlite: () => true, orElse: () => false })

export const sqlStateOf = ({ reason }: SqlError.SqlError): string => String((reason.cause as { code?: unknown })?.code)

const quotedName = (sql: SqlClient.SqlClient, name: string): string => sql`${sql(name)}`.compile()[0]

/** Returns the parts of a dotted name as the database sees them, after the client's `transformQueryNames`. */
export const partsOfName = (sql: SqlClient.SqlClient, name: string): ReadonlyArray<string> =>
  [...quotedName(sql, name).matchAll(/"((?:[^"]|"")*)"/g)].map(([, part]) => part!.replaceAll('""', '"'))

/** Applies the rules for SQLite's type affinity. */
const kindInSqlite = (type: string): ColumnFamily =>
  /INT/i.test(type)
    ? "other"
    : /CHAR|CLOB|TEXT/i.test(type)
    ? "text"
    : /JSON/i.test(type)
    ? "json"
    : /BLOB|^(ANY)?$/i.test(type)
    ? "any"
    : "other"

type ColumnRow = { readonly name: string; readonly type: string }

const columnsInSqlite = (sql: SqlClient.SqlClient, table: string) => {
  const [name, schema = null] = partsOfName(sql, table).toReversed()
  return Effect.map(
    sql<ColumnRow>`SELECT name, type FROM pragma_table_info(${name}, ${schema})`,
    (rows) => rows.map(({ name, type }) => ({ name, type, kind: kindInSqlite(type) }))
  )
}

// A domain counts as its base type. An array of bytes or of JSON would change the elements of an array literal.
const columnsInPostgres = (sql: SqlClient.SqlClient, table: string) =>
  sql<TableColumn>`SELECT CAST(a.attname AS TEXT) AS name, format_type(a.atttypid, a.atttypmod) AS type,
      CASE WHEN b.typname IN ('jsonb', 'json', 'numeric') THEN CAST(b.typname AS TEXT)
        WHEN b.typname = 'bytea' THEN 'bytes'
        WHEN b.typcategory = 'S' THEN CASE WHEN greatest(a.atttypmod, t.typtypmod) < 0 THEN 'text' ELSE 'short text' END
        WHEN b.typcategory = 'D' THEN 'time'
        WHEN b.typcategory = 'A' AND b.typname NOT IN ('_bytea', '_json', '_jsonb') THEN 'array'
        ELSE 'other' END AS kind
    FROM pg_attribute a JOIN pg_type t ON t.oid = a.atttypid
    JOIN pg_type b ON b.oid = CASE WHEN t.typtype = 'd' THEN t.typbasetype ELSE t.oid END
    WHERE a.attrelid = CAST(CAST(${
    quotedName(sql, table)
  } AS TEXT) AS regclass) AND a.attnum > 0 AND NOT a.attisdropped`

/** The columns of a table, as they are now. A migration may change them at any time, so each write reads them. */
export interface TableColumns {
  readonly find: (name: string) => TableColumn | undefined
}

export const readColumns = (sql: SqlClient.SqlClient, table: string): Effect.Effect<TableColumns, SqlError.SqlError> =>
  Effect.map(isSqlite(sql) ? columnsInSqlite(sql, table) : columnsInPostgres(sql, table), (all) => {
    const keyOf = (name: string): string => isSqlite(sql) ? name.toLowerCase() : name
    const byKey = new Map(all.map((column) => [keyOf(column.name), column]))
    return { find: (name) => byKey.get(keyOf(partsOfName(sql, name).join("."))) }
  })

/** A SQLite database in memory has no file, and belongs to one client. */
const idsOfMemoryDatabases = /* @__PURE__ */ sharedByCopies("idsOfMemoryDatabases", () => new WeakMap<object, string>())

const placeInSqlite = Effect.fnUntraced(function* (sql: SqlClient.SqlClient, table: string) {
  const [name, schema = "main"] = partsOfName(sql, table).toReversed().map((part) => part.toLowerCase())
  const [database] = yield* sql<
    { readonly file: string }
  >`SELECT file FROM pragma_database_list WHERE lower(name) = ${schema}`
  if (!idsOfMemoryDatabases().has(sql)) idsOfMemoryDatabases().set(sql, crypto.randomUUID())
  return [database?.file || idsOfMemoryDatabases().get(sql), name]
})

/** The states with which a server that only resembles PostgreSQL, or restricts the function, refuses to name its cluster. */
const UNSUPPORTED_STATES = ["0A000", "42501", "42883"]

const placeInPostgres = Effect.fnUntraced(function* (sql: SqlClient.SqlClient, table: string) {
  const [found] = yield* sql`SELECT CAST(current_database() AS TEXT) AS database, CAST(n.nspname AS TEXT) AS schema,
      CAST(c.relname AS TEXT) AS name
    FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
    WHERE c.oid = CAST(CAST(${quotedName(sql, table)} AS TEXT) AS regclass)`
  const [cluster] = yield* Effect.catchIf(
    sql`SELECT CAST(system_identifier AS TEXT) AS id FROM pg_control_system()`,
    (error) => UNSUPPORTED_STATES.includes(sqlStateOf(error)),
    () => Effect.succeed([])
  )
  return [cluster?.["id"], found?.["database"], found?.["schema"], found?.["name"]]
})

/** Returns a text that differs between any two tables, also if they have the same name in different databases. */
export const readPlace = (sql: SqlClient.SqlClient, table: string): Effect.Effect<string, SqlError.SqlError> =>
  Effect.map(isSqlite(sql) ? placeInSqlite(sql, table) : placeInPostgres(sql, table), (parts) => JSON.stringify(parts))

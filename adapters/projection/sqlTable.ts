/** Writes a projection to a table in PostgreSQL or SQLite. */
import { Array, Effect, Option, Record, Stream } from "effect"
import { SqlClient } from "effect/sql"
import { SwormError } from "../../mod.ts"
import { checkedOptions } from "../../src/services/extensionPoints.ts"
import type { ProjectedChange, ProjectedTable, Projection } from "./projection.ts"
import { readColumns, readPlace } from "./catalog.ts"
import { columnsOf } from "./columns.ts"
import { PlaceListener, TABLE_IDENTITY } from "./identity.ts"
import { RowWrites } from "./rowWrites.ts"
import { defaultTombstones, Tombstones } from "./tombstones.ts"
import { inInterruptibleTransaction } from "./transaction.ts"

/**
 * The options of `Projection.sqlTable`.
 *
 * The column for the name must store each name unchanged. For example, the row is rejected if a `UUID` column would
 * convert its name to lower case. A name that the column can't represent has no row, so its deletion succeeds.
 *
 * Tombstones are kept for at least a week, and an older write can be rejected. A table name of 63 bytes leaves no room
 * for the suffix, so its tombstones are in `sworm_<hash>_tombstones`. If your database user can't create tables, create
 * the table of tombstones yourself:
 *
 * ```sql
 * CREATE TABLE report_tombstones (
 *   hash TEXT PRIMARY KEY,
 *   version BIGINT NOT NULL,
 *   UNIQUE (version, hash)
 * );
 * ```
 */
export interface SqlTableOptions {
  /**
   * The name of your table, which may begin with a schema and a dot.
   *
   * The table must hold only this projection.
   */
  readonly table: string
  /** The column for the name of the process. It must be the primary key, or unique. Default `"name"`. */
  readonly nameColumn?: string | undefined
  /** The `BIGINT` column for the version of the row. Default `"version"`. */
  readonly versionColumn?: string | undefined
  /** The table that remembers deletions, which Sworm creates if it is missing. Default: `table` with `_tombstones`. */
  readonly tombstones?: string | undefined
}

const NAMES_PER_PAGE = 1000

const supportedClient = Effect.filterOrFail(
  SqlClient.SqlClient,
  (sql) => sql.onDialectOrElse({ pg: () => true, sqlite: () => true, orElse: () => false }),
  () => "Projection.sqlTable supports PostgreSQL and SQLite. Implement write and names yourself"
)

/**
 * Implements `write` and `names` for a table in the PostgreSQL or SQLite database of a `SqlClient`. The projection's schema
 * must be a struct. You create the table, with a column for the name, one for the version, and one for each field.
 *
 * Each field goes to the column with the same name, after any `transformQueryNames` of your client. Other columns keep
 * their values, and need a default if they are `NOT NULL`. See docs/projections.md#write-to-a-sql-table for the types.
 *
 * Sworm converts a field by its schema, so the string `"10115"` of a `Schema.Json` stays a JSON string, with quotes.
 * The node warns once if that column is not declared as JSON. A field that is always a string reaches a JSON column as
 * it is, and must be JSON text. A number stays a number in a SQLite column without a type, but a column may round a
 * number. In PostgreSQL, NUL and half of a surrogate pair become U+FFFD.
 */
export const sqlTable = <Row extends object>(
  projection: Projection<Row>,
  options: SqlTableOptions
): ProjectedTable<Row, SqlClient.SqlClient> => {
  const invalid = (detail: string) =>
    new SwormError.InvalidInput({ what: `table of the projection "${projection.name}"`, detail })
  const { table, nameColumn = "name", versionColumn = "version", tombstones = `${table}_tombstones` } = { ...options }
  const identifiers = { table, nameColumn, versionColumn, tombstones }
  for (const [option, value] of Object.entries(identifiers)) {
    if (typeof value !== "string" || value === "") throw invalid(`the option ${option} must be a non-empty string`)
  }
  checkedOptions("Projection.sqlTable", Record.map(identifiers, () => ({})), options)
  if (tombstones === table) throw invalid("the tombstones need a table of their own")
  const fields = columnsOf(projection.schema)
  if (fields === undefined) throw invalid("the projection's schema must be a struct, with a field for each column")
  const columns = [nameColumn, versionColumn, ...fields.names]
  const repeated = columns.find((column, at) => columns.indexOf(column) < at)
  if (repeated !== undefined) {
    throw invalid(`the column "${repeated}" is used twice. Rename the field, or set nameColumn or versionColumn`)
  }

  const layout = { table, nameColumn, versionColumn, fields }

  const apply = Effect.fnUntraced(
    function* (sql: SqlClient.SqlClient, writes: RowWrites, all: ReadonlyArray<ProjectedChange<Row>>) {
      const deletions = new Tombstones(sql, options.tombstones ?? defaultTombstones(sql, table))
      yield* deletions.lock()
      for (const changes of Object.values(Array.groupBy(all, ({ version }) => String(version)))) {
        const { version } = changes[0]
        const current = yield* deletions.withoutDeleted(changes, version)
        const deleted = current.filter(({ row }) => row === undefined).map(({ name }) => name)
        if (Array.isArrayNonEmpty(deleted)) {
          yield* deletions.add(deleted, version)
          yield* writes.delete(deleted, version)
        }
        yield* writes.upsert(current.filter(({ row }) => row !== undefined))
      }
    }
  )

  const reportedFields = new Set<string>()
  const warnOfQuotes = (field: string): Effect.Effect<void> => {
    if (reportedFields.has(field)) return Effect.void
    reportedFields.add(field)
    return Effect.logWarning(
      `The field "${field}" of the projection "${projection.name}" can also be an object or an array, so the table ` +
        `"${table}" stores its strings as JSON, with quotes, and a comparison with a plain string finds nothing. Declare ` +
        "the column as JSON to keep the quotes, or project the strings into a field that is only a string"
    )
  }

  const write = Effect.fnUntraced(function* (changes: ReadonlyArray<ProjectedChange<Row>>) {
    const sql = yield* supportedClient
    const writes = new RowWrites(sql, layout, yield* readColumns(sql, table))
    // The writer splits a failed batch, so only the failure of a single row needs an explanation.
    const [change] = changes.length === 1 ? changes : []
    yield* Effect.catch(
      inInterruptibleTransaction(sql, apply(sql, writes, changes)),
      (error) =>
        change?.row === undefined || typeof error === "string"
          ? Effect.fail(error)
          : Effect.flatMap(writes.explainFailure(change, error), Effect.fail)
    )
    yield* Effect.forEach(writes.quotedFields, warnOfQuotes)
  })

  const readNames = Effect.fnUntraced(function* (after: string | undefined) {
    const [sql, onPlace] = [yield* supportedClient, yield* PlaceListener]
    if (onPlace !== undefined) onPlace(yield* readPlace(sql, table))
    const column = sql`t.${sql(nameColumn)}`
    const page = yield* sql<{ readonly name: string }>`SELECT CAST(${column} AS TEXT) AS name FROM ${sql(table)} AS t
      WHERE ${after === undefined ? sql`${column} IS NOT NULL` : sql`${column} > ${after}`}
      ORDER BY ${column} LIMIT ${NAMES_PER_PAGE}`
    const names = page.map(({ name }) => name)
    return [names, names.length < NAMES_PER_PAGE ? Option.none() : Option.some(names.at(-1))] as const
  })

  const identity = JSON.stringify([table, nameColumn, versionColumn])
  const names = Stream.paginate(undefined as string | undefined, readNames)
  return Object.assign({ write, names }, { [TABLE_IDENTITY]: identity })
}

/** Writes a projection to a table in PostgreSQL or SQLite. */
import { Array, Effect, Option, Stream } from "effect"
import { SqlClient } from "effect/sql"
import { Sworm, SwormError } from "../../mod.ts"
import type { ProjectedChange, ProjectedTable, Projection } from "./projection.ts"
import { columnsOf } from "./columns.ts"
import { Tombstones } from "./tombstones.ts"
import { inInterruptibleTransaction } from "./transaction.ts"

/** The options of `Projection.sqlTable`. */
export interface SqlTableOptions {
  /** The name of your table, which may begin with a schema and a dot. The table must hold only this projection. */
  readonly table: string
  /** The column for the name of the process. It must be the primary key, or unique. Default `"name"`. */
  readonly nameColumn?: string | undefined
  /** The `BIGINT` column for the version of the row. Default `"version"`. */
  readonly versionColumn?: string | undefined
  /** The table that remembers deletions, which Sworm creates if it is missing. Default: `table` with `_tombstones`. */
  readonly tombstones?: string | undefined
}

const NAMES_PER_PAGE = 1000
/** SQLite accepts 32,766 parameters in a statement, and PostgreSQL more. */
const MAX_PARAMETERS = 30_000

/**
 * Implements `write` and `names` for a table in the PostgreSQL or SQLite database of a `SqlClient`. The projection's schema
 * must be a struct. You create the table, with a column for the name, one for the version, and one for each field.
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
  Sworm.warnOfUnknownOptions("Projection.sqlTable", Object.keys(identifiers), options)
  if (tombstones === table) throw invalid("the tombstones need a table of their own")
  const fields = columnsOf(projection.schema)
  if (fields === undefined) throw invalid("the projection's schema must be a struct, with a field for each column")
  const columns = [nameColumn, versionColumn, ...fields.names]
  const repeated = columns.find((column, at) => columns.indexOf(column) < at)
  if (repeated !== undefined) {
    throw invalid(`the column "${repeated}" is used twice. Rename the field, or set nameColumn or versionColumn`)
  }

  const upsert = Effect.fnUntraced(function* (sql: SqlClient.SqlClient, changes: ReadonlyArray<ProjectedChange<Row>>) {
    const isSqlite = sql.onDialectOrElse({ sqlite: () => true, orElse: () => false })
    const rows = changes.map(({ name, row, version }) =>
      sql`${sql.in([name, version, ...fields.valuesOf(row, isSqlite)])}`
    )
    const assignments = columns.slice(1).map((column) => sql`${sql(column)} = excluded.${sql(column)}`)
    // The statement differs with the number of rows, and would displace the user's prepared statements.
    const written = yield* sql<{ readonly name: string }>`INSERT INTO ${sql(table)} AS t
      (${sql.csv(columns.map((column) => sql`${sql(column)}`))})
      VALUES ${sql.csv(rows)} ON CONFLICT (${sql(nameColumn)}) DO UPDATE SET ${sql.csv(assignments)}
      WHERE coalesce(t.${sql(versionColumn)}, 0) <= excluded.${sql(versionColumn)}
      RETURNING CAST(${sql(nameColumn)} AS TEXT) AS name`.unprepared
    // The comparison would find no process for an altered name, such as a UUID in lower case, and would delete its row.
    const names = new Set(changes.map(({ name }) => name))
    const altered = written.find(({ name }) => !names.has(name))
    if (altered !== undefined) {
      return yield* Effect.fail(
        `the column "${nameColumn}" stores a name as "${altered.name}", which is another name. Use a TEXT column`
      )
    }
  })

  const apply = Effect.fnUntraced(function* (sql: SqlClient.SqlClient, all: ReadonlyArray<ProjectedChange<Row>>) {
    const deletions = new Tombstones(sql, tombstones)
    yield* deletions.lock()
    for (const changes of Object.values(Array.groupBy(all, ({ version }) => String(version)))) {
      const { version } = changes[0]
      const current = yield* deletions.withoutDeleted(changes, version)
      const deleted = current.filter(({ row }) => row === undefined).map(({ name }) => name)
      if (Array.isArrayNonEmpty(deleted)) {
        yield* deletions.add(deleted, version)
        // The first condition uses the index, and the second spares the row "7" of a numeric column if "007" is deleted.
        yield* sql`DELETE FROM ${sql(table)} AS t
          WHERE t.${sql(nameColumn)} IN ${sql.in(deleted)} AND CAST(t.${sql(nameColumn)} AS TEXT) IN ${sql.in(deleted)}
          AND coalesce(t.${sql(versionColumn)}, 0) <= ${version}`
          .unprepared
      }
      const present = current.filter(({ row }) => row !== undefined)
      for (const part of Array.chunksOf(present, Math.floor(MAX_PARAMETERS / columns.length))) yield* upsert(sql, part)
    }
  })

  const readNames = Effect.fnUntraced(function* (after: string | undefined) {
    const sql = yield* SqlClient.SqlClient
    const column = sql`t.${sql(nameColumn)}`
    const page = yield* sql<{ readonly name: string }>`SELECT CAST(${column} AS TEXT) AS name FROM ${sql(table)} AS t
      WHERE ${after === undefined ? sql`${column} IS NOT NULL` : sql`${column} > ${after}`}
      ORDER BY ${column} LIMIT ${NAMES_PER_PAGE}`
    const names = page.map(({ name }) => name)
    return [names, names.length < NAMES_PER_PAGE ? Option.none() : Option.some(names.at(-1))] as const
  })

  return {
    write: (changes) =>
      Effect.flatMap(SqlClient.SqlClient, (sql) => inInterruptibleTransaction(sql, apply(sql, changes))),
    names: Stream.paginate(undefined as string | undefined, readNames)
  }
}

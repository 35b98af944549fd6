/** The statements that change the rows of a projection's SQL table. */
import { Array, Effect, Exit } from "effect"
import type { SqlClient, SqlError, Statement } from "effect/sql"
import { describe } from "../../src/services/extensionPoints.ts"
import { isSqlite, sqlStateOf, type TableColumns } from "./catalog.ts"
import type { RowColumns } from "./columns.ts"
import { CurrentDeletions } from "./identity.ts"
import type { ProjectedChange } from "./projection.ts"

/** SQLite accepts 32,766 parameters in a statement, and PostgreSQL more. */
const MAX_PARAMETERS = 30_000

/** The names of a table and of its columns. */
export interface SqlTableNames {
  readonly table: string
  readonly nameColumn: string
  readonly versionColumn: string
  readonly fields: RowColumns
}

type TableRequest<A = void> = Effect.Effect<A, SqlError.SqlError | string>
type NameRow = { readonly name: string }

/** Whether PostgreSQL has rejected a value, because of its contents or its type. */
const isBadValue = (error: SqlError.SqlError): boolean => /^22|^42804$/.test(sqlStateOf(error))

/**
 * Each method except `explainFailure` must run in a transaction. Most statements differ with the number of rows, and are not
 * prepared, because they would displace the user's prepared statements.
 */
export class RowWrites {
  /** The fields whose strings have got quotes in a column that is not declared as JSON. */
  readonly quotedFields: Set<string> = new Set()
  readonly #sql: SqlClient.SqlClient
  readonly #layout: SqlTableNames
  readonly #columns: TableColumns
  readonly #columnNames: ReadonlyArray<string>

  constructor(sql: SqlClient.SqlClient, layout: SqlTableNames, columns: TableColumns) {
    this.#sql = sql
    this.#layout = layout
    this.#columns = columns
    this.#columnNames = [layout.nameColumn, layout.versionColumn, ...layout.fields.names]
  }

  #valuesOf({ name, row, version }: ProjectedChange<unknown>): ReadonlyArray<unknown> {
    const { fields } = this.#layout
    const kinds = fields.names.map((field) => this.#columns.find(field)?.kind ?? "other")
    return [name, version, ...fields.valuesOf(row, kinds, isSqlite(this.#sql), this.#onQuoted)]
  }

  readonly #onQuoted = (field: string): void => {
    const { kind, type = "" } = this.#columns.find(field) ?? {}
    if (kind !== "json" && kind !== "jsonb" && !/JSON/i.test(type)) this.quotedFields.add(field)
  }

  #upsertOf(source: Statement.Fragment, mayUpdate: Statement.Fragment): Statement.Fragment {
    const [sql, { nameColumn, table }] = [this.#sql, this.#layout]
    const assignments = this.#columnNames.slice(1).map((column) => sql`${sql(column)} = excluded.${sql(column)}`)
    return sql`INSERT INTO ${sql(table)} AS t (${sql.csv(this.#columnNames.map((column) => sql`${sql(column)}`))})
      ${source} ON CONFLICT (${sql(nameColumn)}) DO UPDATE SET ${sql.csv(assignments)}
      WHERE ${mayUpdate}`
  }

  readonly upsert = Effect.fnUntraced(
    { self: this },
    function* (this: RowWrites, all: ReadonlyArray<ProjectedChange<unknown>>) {
      const [sql, { nameColumn, versionColumn }] = [this.#sql, this.#layout]
      const isCurrent = sql`coalesce(t.${sql(versionColumn)}, 0) <= excluded.${sql(versionColumn)}`
      for (const changes of Array.chunksOf(all, Math.floor(MAX_PARAMETERS / this.#columnNames.length))) {
        const values = sql.csv(changes.map((change) => sql`${sql.in(this.#valuesOf(change))}`))
        const written = yield* sql<NameRow>`${this.#upsertOf(sql`VALUES ${values}`, isCurrent)}
          RETURNING CAST(${sql(nameColumn)} AS TEXT) AS name`.unprepared
        // The comparison would find no process for an altered name, such as a UUID in lower case, and would delete its row.
        const names = new Set(changes.map(({ name }) => name))
        const altered = written.find(({ name }) => !names.has(name))
        if (altered !== undefined) {
          return yield* Effect.fail(
            `the column "${nameColumn}" stores a name as "${altered.name}", which is another name. Use a TEXT column`
          )
        }
      }
    }
  )

  /** Runs a statement, and undoes its changes or its failure. */
  #undone<A>(statement: TableRequest<A>): TableRequest<A> {
    const sql = this.#sql
    return sql`SAVEPOINT sworm_probe`.pipe(
      Effect.andThen(Effect.result(statement)),
      Effect.tap(sql`ROLLBACK TO SAVEPOINT sworm_probe`),
      Effect.tap(sql`RELEASE SAVEPOINT sworm_probe`),
      Effect.flatMap(Effect.fromResult)
    )
  }

  /**
   * Fails unless the table can take the projection's rows. Any other table is the wrong one, and must lose no row. The
   * test offers one of these rows again, with only the projection's columns. Without a row, it still checks the columns,
   * the key and the privileges. It updates nothing, because a trigger may forbid changes to a row that can be deleted.
   */
  #requireWritable(rows: Statement.Fragment): TableRequest<unknown> {
    const sql = this.#sql
    const columns = sql.csv(this.#columnNames.map((column) => sql`t.${sql(column)}`))
    return this.#undone(sql`${this.#upsertOf(sql`SELECT ${columns} FROM ${rows} LIMIT 1`, sql`1 = 0`)}`.unprepared)
  }

  #hasName(names: ReadonlyArray<string>): Statement.Fragment {
    const sql = this.#sql
    const column = sql`t.${sql(this.#layout.nameColumn)}`
    // The first condition uses the index, and the second spares the row "7" of a numeric column if "007" is deleted.
    return sql`${column} IN ${sql.in(names)} AND CAST(${column} AS TEXT) IN ${sql.in(names)}`
  }

  /** Returns the names that the key's type can represent. PostgreSQL rejects a whole statement for any other name. */
  #possibleNames(names: ReadonlyArray<string>): TableRequest<ReadonlyArray<string>> {
    const [sql, { nameColumn, table }] = [this.#sql, this.#layout]
    if (names.length === 0 || isSqlite(sql) || this.#columns.find(nameColumn)?.kind === "text") {
      return Effect.succeed(names)
    }
    const probe = sql`SELECT 1 FROM ${sql(table)} AS t WHERE false AND ${this.#hasName(names)}`.unprepared
    const halves = names.length === 1 ? [] : Array.splitAt(names, names.length >> 1)
    return this.#undone(Effect.catchIf(Effect.as(probe, true), isBadValue, () => Effect.succeed(false))).pipe(
      Effect.flatMap((arePossible) =>
        arePossible
          ? Effect.succeed(names)
          : Effect.map(Effect.forEach(halves, (half) => this.#possibleNames(half)), Array.flatten)
      )
    )
  }

  readonly delete = Effect.fnUntraced(
    { self: this },
    function* (this: RowWrites, all: ReadonlyArray<string>, version: number) {
      const [sql, { nameColumn, table, versionColumn }] = [this.#sql, this.#layout]
      const { minVersionOf, onSurvivor, ownRowsFrom } = yield* CurrentDeletions
      // A driver would send half of a surrogate pair as U+FFFD, which makes another name.
      const storable = all.filter((name) => name.isWellFormed() && (isSqlite(sql) || !name.includes("\0")))
      const groups = Array.groupBy(yield* this.#possibleNames(storable), (name) => String(minVersionOf(name)))
      for (const names of Object.values(groups)) {
        const [rowVersion, minVersion] = [sql`coalesce(t.${sql(versionColumn)}, 0)`, minVersionOf(names[0])]
        const rows = sql`${sql(table)} AS t WHERE ${this.#hasName(names)} AND ${rowVersion} <= ${version}
          ${minVersion > 0 ? sql`AND ${rowVersion} >= ${minVersion}` : sql``}`
        // The table has accepted the projection's own rows before, even if a trigger or a check would reject them now.
        yield* this.#requireWritable(sql`${rows} AND ${rowVersion} < ${ownRowsFrom}`)
        yield* sql`DELETE FROM ${rows}`.unprepared
        const [survivor] = yield* sql<NameRow>`SELECT CAST(t.${sql(nameColumn)} AS TEXT) AS name FROM ${rows} LIMIT 1`
          .unprepared
        if (survivor !== undefined) onSurvivor(survivor.name)
      }
    }
  )

  /** Adds the field and its column to an error of PostgreSQL about one of a row's values, which names neither. */
  readonly explainFailure = Effect.fnUntraced(
    { self: this },
    function* (this: RowWrites, change: ProjectedChange<unknown>, error: SqlError.SqlError) {
      const [sql, values] = [this.#sql, this.#valuesOf(change)]
      for (const [index, name] of isBadValue(error) ? this.#columnNames.entries() : []) {
        const plan = sql`EXPLAIN INSERT INTO ${sql(this.#layout.table)} (${sql(name)}) VALUES (${values[index]})`
        const outcome = yield* Effect.result(plan.unprepared)
        if (outcome._tag === "Success" || !isBadValue(outcome.failure)) continue
        const column = this.#columns.find(name)
        const subject = ["the name", "the version"][index] ?? `the field "${name}"`
        return `${subject} doesn't fit the column "${column?.name}" of the type ${column?.type}: ` +
          describe(Exit.fail(outcome.failure.reason.cause))
      }
      return error
    }
  )
}

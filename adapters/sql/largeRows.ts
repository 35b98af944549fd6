/**
 * Reads rows whose column `data` may have any size. Drivers for PostgreSQL limit the rows that they read,
 * `@effect/sql-pg` to 16 MiB, but not those that they write. So large values are read in slices.
 */
import { Effect } from "effect"
import type { SnapshotStoreError } from "../../src/SwormError.ts"
import type { Database, SqlRow, SqlRows, Statement } from "./database.ts"

export const SLICE_BYTES: number = 1024 * 1024

export interface DataQuery {
  /** The columns to select in addition to `data`, qualified where necessary, as in `n.name`. */
  readonly columns: ReadonlyArray<string>
  /** The SQL that follows `FROM`. Exactly one of its tables must have a column `data`. */
  readonly from: string
  readonly params: Statement["params"]
}

export const selectWithData = (database: Database, query: DataQuery): Effect.Effect<SqlRows, SnapshotStoreError> => {
  const { columns, from, params } = query
  const select = (data: string): string => `SELECT ${columns.join(", ")}, ${data} FROM ${from}`
  if (database.dialect === "sqlite") return database.read({ sql: select("data"), params })
  const smallValuesQuery = select(
    `CASE WHEN length(data) <= ${SLICE_BYTES} THEN data END AS data, length(data) AS bytes`
  )
  return Effect.flatMap(database.read({ sql: smallValuesQuery, params }), (rows) => {
    if (rows.every(({ bytes }) => Number(bytes) <= SLICE_BYTES)) return Effect.succeed(rows)
    // If any value is large, one statement reads all rows again in slices, so that the rows and their slices are
    // consistent. `||` decompresses a value once instead of once per slice, and `OFFSET 0` stops the planner from
    // optimizing that away.
    const sql = `SELECT ${columns.map((column) => column.split(".").at(-1)).join(", ")}, place, start,
        length(data) AS bytes, substring(data FROM start + 1 FOR ${SLICE_BYTES}) AS data
      FROM (SELECT row_number() OVER () AS place, * FROM (${select("data || CAST('' AS BYTEA) AS data")} OFFSET 0) q) r,
        generate_series(0, greatest(length(data) - 1, 0), ${SLICE_BYTES}) start`
    return Effect.map(database.read({ sql, params }), joinSlices)
  })
}

const joinSlices = (slices: SqlRows): SqlRows => {
  const rows: Array<SqlRow> = []
  for (const slice of slices) {
    const { bytes, data, place, start } = slice
    const row = rows[Number(place) - 1] ??= { ...slice, data: data === null ? null : new Uint8Array(Number(bytes)) }
    if (row["data"] instanceof Uint8Array) row["data"].set(data as Uint8Array, Number(start))
  }
  return rows
}

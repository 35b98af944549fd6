/**
 * Limits a query by size: the page ends with the row that reaches the byte limit. Both databases can find the length of
 * a value without reading it.
 */
import { MAX_REQUEST_BYTES } from "../../src/model/rows/pages.ts"
import type { Dialect } from "./database.ts"
import type { DataQuery } from "./largeRows.ts"

/** Wraps a query, which must select from `table` alone. The result has the alias `n`, and is ordered by `name`. */
export const boundedPage = (table: string, dialect: Dialect, query: DataQuery, isReversed = false): DataQuery => {
  const columns = query.columns.join(", ")
  const order = `ORDER BY name${isReversed ? " DESC" : ""}`
  // SQLite would copy every value into the window, so it selects row ids. PostgreSQL passes large values by pointer.
  const [innerColumn, data] = dialect === "pg"
    ? ["data", "data"]
    : ["rowid AS id", `(SELECT data FROM ${table} WHERE rowid = v.id)`]
  const withRunningTotal = `SELECT *, sum(size) OVER (${order} ROWS UNBOUNDED PRECEDING) AS total
    FROM (SELECT ${columns}, ${innerColumn}, length(data) AS size FROM ${query.from}) v`
  const withinLimit = `SELECT ${columns.replaceAll("n.", "")}, ${data} AS data
    FROM (${withRunningTotal}) v WHERE total - size < ${MAX_REQUEST_BYTES}`
  return { ...query, from: `(${withinLimit}) n ${order}` }
}

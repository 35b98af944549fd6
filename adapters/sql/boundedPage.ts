/**
 * Limits the result of a query by size: the last returned row is the one that reaches the byte limit. SQLite and
 * PostgreSQL can both find the length of a value without reading the value.
 */
import { MAX_REQUEST_BYTES } from "../../src/model/rows/pages.ts"
import type { Dialect } from "./database.ts"
import type { DataQuery } from "./largeRows.ts"

/**
 * Wraps a query so that it stops returning rows at `MAX_REQUEST_BYTES`. The query must select from `table` alone. The
 * result has the alias `n`, and is ordered by `name`.
 */
export const boundedPage = (table: string, dialect: Dialect, query: DataQuery, isReversed = false): DataQuery => {
  const columns = query.columns.join(", ")
  const order = `ORDER BY name${isReversed ? " DESC" : ""}`
  // On SQLite, the inner query selects row ids instead of values, because SQLite would copy every value into the window
  // function. PostgreSQL passes large values by pointer, so it can select them directly.
  const [innerColumn, data] = dialect === "pg"
    ? ["data", "data"]
    : ["rowid AS id", `(SELECT data FROM ${table} WHERE rowid = v.id)`]
  const withRunningTotal = `SELECT *, sum(size) OVER (${order} ROWS UNBOUNDED PRECEDING) AS total
    FROM (SELECT ${columns}, ${innerColumn}, length(data) AS size FROM ${query.from}) v`
  const withinLimit = `SELECT ${columns.replaceAll("n.", "")}, ${data} AS data
    FROM (${withRunningTotal}) v WHERE total - size < ${MAX_REQUEST_BYTES}`
  return { ...query, from: `(${withinLimit}) n ${order}` }
}

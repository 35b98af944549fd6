/** Ends a selection with the row that reaches the limit in bytes. Neither database reads a value to find its length. */
import { MAX_REQUEST_BYTES } from "../../src/model/rows/pages.ts"
import type { Dialect } from "./database.ts"
import type { DataQuery } from "./largeRows.ts"

/** The query selects from `table` alone. The result has the alias `n`, and the order of its column `name`. */
export const boundedPage = (table: string, dialect: Dialect, query: DataQuery, isReversed = false): DataQuery => {
  const columns = query.columns.join(", ")
  const order = `ORDER BY name${isReversed ? " DESC" : ""}`
  // SQLite would copy all values into the window, where PostgreSQL has pointers to the large ones
  const [innerColumn, data] = dialect === "pg"
    ? ["data", "data"]
    : ["rowid AS id", `(SELECT data FROM ${table} WHERE rowid = v.id)`]
  const summed = `SELECT *, sum(size) OVER (${order} ROWS UNBOUNDED PRECEDING) AS total
    FROM (SELECT ${columns}, ${innerColumn}, length(data) AS size FROM ${query.from}) v`
  const fitting = `SELECT ${columns.replaceAll("n.", "")}, ${data} AS data
    FROM (${summed}) v WHERE total - size < ${MAX_REQUEST_BYTES}`
  return { ...query, from: `(${fitting}) n ${order}` }
}

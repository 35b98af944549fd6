/** The SQL table for the projection of `billing.ts`. */
import { Effect } from "effect"
import { SqlClient } from "effect/sql"
import * as Projection from "@sworm/sworm/projection"
import { billing } from "./billing.ts"

export const query = (text: string) => SqlClient.SqlClient.use((sql) => sql.unsafe<Record<string, unknown>>(text))

export const createTable = query("CREATE TABLE report (name TEXT PRIMARY KEY, version BIGINT NOT NULL, total INT)")

export const table = Projection.sqlTable(billing.Report, { table: "report" })

export const tableTotals = Effect.map(
  query("SELECT name, total FROM report"),
  (rows): Record<string, number> => Object.fromEntries(rows.map(({ name, total }) => [name, total]))
)

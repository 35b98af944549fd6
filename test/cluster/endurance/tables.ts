/** Reads the database of the endurance run directly, without asking a node. */
import { psql } from "../../adapters/postgres/servers.ts"
import type { Tally } from "./tally.ts"

const run = (url: string, sql: string): string => {
  const output = psql(url, sql)
  if (output === undefined) throw new Error(`PostgreSQL has failed to run: ${sql}`)
  return output
}

/** Returns the rows of a query as objects. */
export const query = <Row>(url: string, sql: string): ReadonlyArray<Row> =>
  JSON.parse(run(url, `SELECT coalesce(json_agg(found), '[]') FROM (${sql}) found`)) as ReadonlyArray<Row>

/**
 * Returns the names of all processes that exist, whether they run or sleep. A name outside the shop begins with its sworm,
 * because an inbox has the name of its receiver.
 */
export const livingNames = (url: string): ReadonlyArray<string> =>
  query<{ sworm: string; name: string }>(
    url,
    "SELECT encode(sworm, 'escape') AS sworm, encode(name, 'escape') AS name FROM sworm_names WHERE ended IS NULL"
  ).map(({ name, sworm }) => sworm === "Shop" ? name : `${sworm}/${name}`)

const REPORTS = ["ledgers", "carts"] as const

/** Creates the tables of the shop's projections. */
export const createReports = (url: string): void => {
  for (const table of REPORTS) {
    run(url, `CREATE TABLE ${table} (name TEXT PRIMARY KEY, version BIGINT, count INT, sum BIGINT)`)
  }
}

/** The rows of both projections, by the names of their processes. */
export type ReportRows = Readonly<Record<string, Tally>>

export const reportRows = (url: string): ReportRows => {
  const sql = REPORTS.map((table) => `SELECT name, count, sum FROM ${table}`).join(" UNION ALL ")
  return Object.fromEntries(query<Tally & { name: string }>(url, sql).map(({ name, ...tally }) => [name, tally]))
}

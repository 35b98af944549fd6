/** Measures the nodes that are never restarted, and the database. */
import { Effect } from "effect"
import type { Usage } from "./commands.ts"
import type { ShopNode } from "./nodes.ts"
import { query } from "./tables.ts"

/**
 * `live` rows are in use. The others wait for a retention time that is longer than the run: `deleted` rows remain of a
 * deleted process for seven days, and `cleanup` rows are tasks for the sweeper that are not due yet.
 */
export type RowClass = "live" | "deleted" | "cleanup"

export interface Rows {
  readonly rows: number
  readonly bytes: number
}

export interface TableSample extends Readonly<Partial<Record<RowClass, Rows>>> {
  /** The size of the table's files, with its indexes and dead rows. */
  readonly diskBytes: number
}

export interface NodeSample extends Usage {
  /** The node's connections to PostgreSQL. */
  readonly sessions: number
}

export interface Measurements {
  readonly nodes: Readonly<Record<string, NodeSample>>
  readonly tables: Readonly<Record<string, TableSample>>
}

/** The key of a task has its due time (`sweepKey`). A task that is due counts as live, since it must not pile up. */
const IS_FUTURE_TASK = `t.sworm = '' AND
  substring(encode(t.name, 'escape') FROM '^(?:sweep|expiry ".*") (\\d{15}) ')::bigint > extract(epoch FROM now()) * 1000`
const IS_OF_DELETED_PROCESS = "(t.sworm, t.name) IN (SELECT sworm, name FROM sworm_names WHERE ended IS NOT NULL)"

const CLASS_OF_ROW: Readonly<Record<string, string>> = {
  carts_tombstones: "'deleted'::text",
  sworm_names: "CASE WHEN t.ended IS NULL THEN 'live' ELSE 'deleted' END",
  sworm_snapshots:
    `CASE WHEN ${IS_FUTURE_TASK} THEN 'cleanup' WHEN ${IS_OF_DELETED_PROCESS} THEN 'deleted' ELSE 'live' END`
}

/** Measures every table, so that a new table is judged too. */
const measureTables = (url: string): Measurements["tables"] => {
  const tables = query<{ name: string; diskBytes: number }>(
    url,
    `SELECT relname AS name, pg_total_relation_size(relid) AS "diskBytes" FROM pg_stat_user_tables ORDER BY 1`
  )
  const counts = query<Rows & { name: string; class: RowClass }>(
    url,
    tables.map(({ name }) =>
      `SELECT '${name}' AS name, ${CLASS_OF_ROW[name] ?? "'live'::text"} AS class, count(*) AS rows,
        sum(pg_column_size(t.*)) AS bytes FROM ${name} t GROUP BY 2`
    ).join(" UNION ALL ")
  )
  return Object.fromEntries(tables.map(({ diskBytes, name }) => {
    const classes = counts.filter((of) => of.name === name).map((of) => [of.class, { rows: of.rows, bytes: of.bytes }])
    return [name, { diskBytes, ...Object.fromEntries(classes) }]
  }))
}

export const measure = Effect.fnUntraced(function* (
  steady: ReadonlyArray<ShopNode>,
  url: string
): Effect.fn.Return<Measurements, Error> {
  const sessions = query<{ id: string }>(url, "SELECT application_name AS id FROM pg_stat_activity")
  const nodes: Record<string, NodeSample> = {}
  for (const { ask, id } of steady) {
    const usage = yield* Effect.timeout(ask("usage", null), "1 minute")
    nodes[id] = { ...usage, sessions: sessions.filter((session) => session.id === id).length }
  }
  return { nodes, tables: measureTables(url) }
})

/** Finds the tables of the PostgreSQL backend in a database of the old layout, in which they were always in `public`. */
import { Effect } from "effect"
import { info } from "../../src/util/log.ts"
import { tablesOf } from "../postgres/tables.ts"
import type { Database } from "../sql/database.ts"
import { ONE_SCHEMA } from "../sql/tables.ts"
import { PREFIX } from "./postgresSchema.ts"

/**
 * Returns the schema for the tables of the PostgreSQL backend, which is normally the schema of the stores' tables.
 *
 * The backend's tables stay in `public` if the stores lack the mark `ONE_SCHEMA`, since those tables have the epochs and
 * claims of the cluster. That exception doesn't apply if `public` has no backend tables, or if a backend has already run
 * in the stores' schema.
 */
export const schemaOfBackend = Effect.fnUntraced(function* (database: Database, storesSchema: string) {
  if (storesSchema === "public" || (yield* hasRows(database, `${PREFIX}about WHERE key = ?`, ONE_SCHEMA))) {
    return storesSchema
  }
  if (!(yield* hasBackend(database, "public")) || (yield* wasSchemaUsedByBackend(database, storesSchema))) {
    return storesSchema
  }
  yield* info(
    `The backend's tables stay in "public", since an earlier release has made the stores in "${storesSchema}". ` +
      "To have both in one schema, stop all nodes, and set the option schema"
  )
  return "public"
})

const hasRows = (database: Database, from: string, ...params: ReadonlyArray<string>) =>
  Effect.map(database.read({ sql: `SELECT 1 AS one FROM ${from}`, params }), (rows) => rows.length > 0)

/** Whether a schema has the backend's tables, and this role may use them. */
const hasBackend = (database: Database, schema: string) =>
  hasRows(
    database,
    `pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace WHERE n.nspname = CAST(? AS TEXT)
      AND c.relname = '${PREFIX}revision' AND has_schema_privilege(n.oid, 'USAGE') AND has_table_privilege(c.oid, 'SELECT')`,
    schema
  )

/**
 * Whether a backend has run in a schema. The tables alone prove nothing, since `Postgres.layerFencedStore` also creates
 * them.
 */
const wasSchemaUsedByBackend = Effect.fnUntraced(function* (database: Database, schema: string) {
  return (yield* hasBackend(database, schema)) &&
    (yield* hasRows(database, `${tablesOf(schema, PREFIX).revision} WHERE revision > 1`))
})

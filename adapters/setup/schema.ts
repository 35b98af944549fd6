/** Finds the schema of the PostgreSQL backend, once the stores have their tables. */
import { Effect } from "effect"
import { SqlClient } from "effect/sql"
import type { SnapshotStoreError } from "../../src/SwormError.ts"
import { info, warn } from "../../src/util/log.ts"
import { tablesOf } from "../postgres/tables.ts"
import { fromClient } from "../sql/client.ts"
import type { Database } from "../sql/database.ts"
import { ONE_SCHEMA } from "../sql/tables.ts"

const PREFIX = "sworm_"

export const storesDatabase: Effect.Effect<Database, SnapshotStoreError, SqlClient.SqlClient> = Effect.flatMap(
  SqlClient.SqlClient,
  fromClient
)

/** Returns the schema in which the `search_path` finds the stores. */
export const schemaOfStores = Effect.fnUntraced(function* (database: Database) {
  const [row] = yield* database.read({
    sql: `SELECT CAST(n.nspname AS TEXT) AS found, CAST(current_schema() AS TEXT) AS first,
        current_setting('search_path') AS path, CAST(current_user AS TEXT) AS role
      FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace WHERE c.oid = to_regclass('${PREFIX}about')`,
    params: []
  })
  const { first, found, path, role } = row!
  const named = schemasIn(String(path)).find((schema) => schema !== "$user")
  if (found !== first) {
    yield* warn(
      `The search_path begins with "${first}", but this node uses the tables that it has found in "${found}", and joins ` +
        `their cluster. Set the option schema: to "${found}" for these tables, or to "${first}" for new ones`
    )
  } else if (found !== named && found !== role) {
    // PostgreSQL skips such a schema silently
    yield* warn(
      `The search_path names "${named}", which is missing or closed to this role, so this node uses the tables in "${found}", ` +
        `and joins their cluster. Set the option schema: to "${found}" for these tables, or to "${named}" for new ones`
    )
  }
  return String(found)
})

/** The names in a `search_path`. PostgreSQL folds those without quotes to lower case. */
const schemasIn = (path: string): ReadonlyArray<string> =>
  Array.from(
    path.matchAll(/"((?:[^"]|"")*)"|[^\s,]+/g),
    ([bare, quoted]) => quoted?.replaceAll('""', '"') ?? bare.toLowerCase()
  )

/**
 * The backend goes beside the stores. Up to 0.1.3 it was in `public`, whatever the `search_path`. It stays there for the stores of
 * those releases, so that a rolling upgrade is one cluster, unless no backend has run there, or one has run beside the stores.
 */
export const schemaOfBackend = Effect.fnUntraced(function* (database: Database, ofStores: string) {
  if (ofStores === "public" || (yield* hasRows(database, `${PREFIX}about WHERE key = ?`, ONE_SCHEMA))) return ofStores
  if (!(yield* hasBackend(database, "public")) || (yield* hasBackendRun(database, ofStores))) return ofStores
  yield* info(
    `The backend's tables stay in "public", since an earlier release has made the stores in "${ofStores}". ` +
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

/** The tables alone prove nothing: `Postgres.layerFencedStore` creates them, too. */
const hasBackendRun = Effect.fnUntraced(function* (database: Database, schema: string) {
  return (yield* hasBackend(database, schema)) &&
    (yield* hasRows(database, `${tablesOf(schema, PREFIX).revision} WHERE revision > 1`))
})

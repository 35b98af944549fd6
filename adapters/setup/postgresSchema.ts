/**
 * Determines the schema for the tables of the PostgreSQL backend, after the snapshot store and the name store have
 * created their tables.
 */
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

/** Returns the schema in which PostgreSQL's `search_path` finds the tables of the snapshot store and the name store. */
export const schemaOfStores = Effect.fnUntraced(function* (database: Database) {
  const [row] = yield* database.read({
    sql: `SELECT CAST(n.nspname AS TEXT) AS found, CAST(current_schema() AS TEXT) AS first,
        current_setting('search_path') AS path, CAST(current_user AS TEXT) AS role
      FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace WHERE c.oid = to_regclass('${PREFIX}about')`,
    params: []
  })
  const { first, found, path, role } = row!
  const firstNamedSchema = parseSearchPath(String(path)).find((schema) => schema !== "$user")
  if (found !== first) {
    yield* warn(
      `The search_path begins with "${first}", but this node uses the tables that it has found in "${found}", and joins ` +
        `their cluster. Set the option schema: to "${found}" for these tables, or to "${first}" for new ones`
    )
  } else if (found !== firstNamedSchema && found !== role) {
    // PostgreSQL silently skips a schema in the `search_path` that is missing or inaccessible.
    yield* warn(
      `The search_path names "${firstNamedSchema}", which is missing or closed to this role, so this node uses the tables in "${found}", ` +
        `and joins their cluster. Set the option schema: to "${found}" for these tables, or to "${firstNamedSchema}" for new ones`
    )
  }
  return String(found)
})

/** Parses the schema names in a `search_path`. PostgreSQL folds unquoted names to lower case. */
const parseSearchPath = (path: string): ReadonlyArray<string> =>
  Array.from(
    path.matchAll(/"((?:[^"]|"")*)"|[^\s,]+/g),
    ([bare, quoted]) => quoted?.replaceAll('""', '"') ?? bare.toLowerCase()
  )

/**
 * Returns the schema for the tables of the PostgreSQL backend, which is normally the schema of the stores' tables.
 *
 * Up to 0.1.3, the backend's tables were always in `public`. They stay there if one of those releases has created the
 * stores, so that a rolling upgrade forms one cluster. That exception doesn't apply if `public` has no backend tables,
 * or if a backend has already run in the stores' schema.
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

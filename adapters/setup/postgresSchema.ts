/** Determines the PostgreSQL schema in which the SQL store has created its tables. */
import { Effect } from "effect"
import { SqlClient } from "effect/sql"
import { InvalidInput, type SnapshotStoreError } from "../../src/SwormError.ts"
import { fromClient } from "../sql/client.ts"
import type { Database } from "../sql/database.ts"

/** The prefix of the names of Sworm's tables. */
export const PREFIX = "sworm_"

export const storesDatabase: Effect.Effect<Database, SnapshotStoreError, SqlClient.SqlClient> = Effect.flatMap(
  SqlClient.SqlClient,
  fromClient
)

/** Returns the schema in which PostgreSQL's `search_path` finds the tables of the SQL store. */
export const schemaOfStores = Effect.fnUntraced(function* (database: Database) {
  const [row] = yield* database.read({
    sql: `SELECT CAST(n.nspname AS TEXT) AS found, CAST(current_schema() AS TEXT) AS first,
        current_setting('search_path') AS path, CAST(current_user AS TEXT) AS role
      FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace WHERE c.oid = to_regclass('${PREFIX}about')`,
    params: []
  })
  const { first, found, path, role } = row!
  // Some providers escape the dollar sign of "$user" in their default path.
  const firstNamedSchema = parseSearchPath(String(path)).find((schema) => !/^\\*\$user$/.test(schema))
  if (found !== first) {
    return yield* invalidSearchPath(
      `it begins with "${first}", but Sworm's tables are in "${found}", where they may belong to another ` +
        `cluster. Set the option schema: to "${found}" for these tables, or to "${first}" for new ones`
    )
  } else if (found !== firstNamedSchema && found !== role) {
    // PostgreSQL silently skips a schema in the `search_path` that is missing or inaccessible.
    return yield* invalidSearchPath(
      `it names "${firstNamedSchema}", which is missing or closed to this role, so this node would use the tables ` +
        `in "${found}", which may belong to another cluster. Set the option schema: to "${found}" for these tables, ` +
        `or to "${firstNamedSchema}" for new ones`
    )
  }
  return String(found)
})

const invalidSearchPath = (detail: string): InvalidInput => new InvalidInput({ what: "search_path", detail })

/** Parses the schema names in a `search_path`. PostgreSQL folds unquoted names to lower case. */
const parseSearchPath = (path: string): ReadonlyArray<string> =>
  Array.from(
    path.matchAll(/"((?:[^"]|"")*)"|[^\s,]+/g),
    ([bare, quoted]) => quoted?.replaceAll('""', '"') ?? bare.toLowerCase()
  )

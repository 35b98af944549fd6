/**
 * Keeps Sworm's tables in PostgreSQL from the roles through which services such as Supabase and PostgREST serve the web.
 * A database's default privileges may grant every new table to those roles.
 */
import { Effect } from "effect"
import { info } from "../../src/util/log.ts"
import type { SqlRows } from "./database.ts"

/**
 * Returns the query for the privileges of web roles, with `placeholder` for a list of tables in JSON. The role 0 is `PUBLIC`.
 * `revocable` says that the current role may revoke a privilege, and keeps its own access as the table's owner.
 */
export const webGrantsSql = (placeholder: string): string =>
  `SELECT DISTINCT format('REVOKE ALL ON %s FROM %s;', name, coalesce(rolname, 'PUBLIC')) AS statement,
      pg_has_role(relowner, 'USAGE') AND grantee <> relowner
        AND relowner IN (SELECT grantee FROM aclexplode(coalesce(relacl, acldefault('r', relowner)))) AS revocable
    FROM json_array_elements_text(CAST(CAST(${placeholder} AS TEXT) AS JSON)) name
    JOIN pg_class ON pg_class.oid = to_regclass(name)
    CROSS JOIN LATERAL (
      SELECT grantee FROM aclexplode(coalesce(relacl, acldefault('r', relowner)))
      UNION SELECT grantee FROM pg_attribute, aclexplode(attacl) WHERE attrelid = pg_class.oid) grants
    LEFT JOIN pg_roles ON pg_roles.oid = grantee
    WHERE grantee = 0 OR rolname IN ('anon', 'authenticated') ORDER BY 1`

const MAX_RETRIES = 3

const statementsOf = (grants: SqlRows): ReadonlyArray<string> => grants.map(({ statement }) => String(statement))

/**
 * Revokes the privileges that `findGrants` returns for `webGrantsSql`. If some of them remain, returns a description with
 * the statements that revoke them.
 */
export const revokeWebGrants = Effect.fnUntraced(function* <E>(
  findGrants: Effect.Effect<SqlRows, E>,
  run: (statement: string) => Effect.Effect<unknown, unknown>
): Effect.fn.Return<string | undefined, E> {
  const found = yield* findGrants
  if (found.length === 0) return undefined
  const statements = statementsOf(found.filter(({ revocable }) => revocable === true))
  // A statement fails if another node changes the same table's privileges at the same time, so only the next query decides
  // the outcome.
  const revoke = (statement: string) => Effect.ignore(Effect.retry(run(statement), { times: MAX_RETRIES }))
  yield* Effect.forEach(statements, revoke)
  const remaining = statementsOf(yield* findGrants)
  if (remaining.length > 0) {
    return "a web role can access Sworm's tables, and this role can't prevent that. Give the nodes a role with its own " +
      `privileges (see "Privileges" in docs/postgres.md), and run as the tables' owner: ${remaining.join(" ")}`
  }
  yield* info(`A web role could access Sworm's tables, so Sworm has run: ${statements.join(" ")}`)
  return undefined
})

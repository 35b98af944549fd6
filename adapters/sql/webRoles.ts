/**
 * Keeps Sworm's tables in PostgreSQL from the roles through which services such as Supabase and PostgREST serve the web.
 * A database's default privileges may grant every new table to those roles.
 */
import { Effect } from "effect"
import { info } from "../../src/util/log.ts"
import type { SqlRows } from "./database.ts"

/**
 * Returns the query for the statements that close the tables to web roles, with `placeholder` for a list of tables in JSON.
 * `revocable` says that the current role may run a statement, and keeps its own access as the table's owner.
 *
 * - `web` has `anon`, `authenticated`, PostgREST's login `authenticator`, and each role of which one of these is a member.
 *   The role 0 is `PUBLIC`.
 * - `needed` has the roles without which this node may not reach the tables. `authenticator` may become one of them, or a superuser,
 *   as hosted services arrange for their administrative keys.
 * - A web role also reaches the tables without any grant, as a member of their owner or of a role that may access all data.
 */
export const webGrantsSql = (placeholder: string): string =>
  `WITH RECURSIVE tables AS (
      SELECT name, pg_class.oid, relowner, coalesce(relacl, acldefault('r', relowner)) AS acl
      FROM json_array_elements_text(CAST(CAST(${placeholder} AS TEXT) AS JSON)) name
      JOIN pg_class ON pg_class.oid = to_regclass(name)
    ), needed AS (
      SELECT pg_roles.oid FROM pg_roles, tables
      WHERE rolname = current_user OR pg_roles.oid = relowner OR (pg_has_role(pg_roles.oid, 'USAGE') AND NOT EXISTS (
        SELECT FROM aclexplode(acl) JOIN pg_roles holder ON holder.oid = grantee, pg_roles login
        WHERE login.rolname = 'authenticator' AND pg_has_role(grantee, 'USAGE')
          AND (holder.rolname = current_user OR grantee = relowner OR NOT pg_has_role(login.oid, grantee, 'MEMBER'))))
    ), web (role, member) AS (
      SELECT oid, CAST(NULL AS OID) FROM pg_roles WHERE rolname IN ('anon', 'authenticated', 'authenticator')
      UNION SELECT roleid, memberships.member
      FROM web JOIN pg_auth_members memberships ON memberships.member = web.role JOIN pg_roles ON pg_roles.oid = roleid
      WHERE pg_get_userbyid(web.role) <> 'authenticator' OR NOT (rolsuper OR roleid IN (TABLE needed))
    )
    SELECT format('REVOKE ALL ON %s FROM %s;', name, coalesce(quote_ident(rolname), 'PUBLIC')) AS statement,
      pg_has_role(relowner, 'USAGE') AND grantee <> relowner
        AND relowner IN (SELECT grantee FROM aclexplode(acl)) AS revocable
    FROM tables
    CROSS JOIN LATERAL (
      SELECT grantee FROM aclexplode(acl)
      UNION SELECT grantee FROM pg_attribute, aclexplode(attacl) WHERE attrelid = tables.oid) grants
    LEFT JOIN pg_roles ON pg_roles.oid = grantee
    WHERE grantee = 0 OR (
      grantee IN (SELECT role FROM web WHERE role <> relowner OR member IS NULL)
      AND NOT (rolname = 'authenticator' AND grantee IN (TABLE needed)))
    UNION SELECT format('REVOKE %I FROM %I;', rolname, pg_get_userbyid(member)), false
    FROM web JOIN pg_roles ON pg_roles.oid = role, tables
    WHERE member IS NOT NULL AND (rolsuper OR role = relowner OR rolname IN ('pg_read_all_data', 'pg_write_all_data'))
    ORDER BY 1`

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
      `privileges (see "Privileges" in docs/postgres.md), and run as the tables' owner or an administrator: ${
        remaining.join(" ")
      }`
  }
  yield* info(`A web role could access Sworm's tables, so Sworm has run: ${statements.join(" ")}`)
  return undefined
})

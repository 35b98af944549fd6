/**
 * Finds the rights that a role in PostgreSQL lacks. The server's own error names only the table, and only when the
 * right is used, which may be hours after the start.
 */
import type { SqlRows } from "./database.ts"

export type Privilege = "SELECT" | "INSERT" | "UPDATE" | "DELETE" | "EXECUTE"

/** The privileges needed on each table or function, by its name in statements. */
export type NeededRights = Readonly<Record<string, ReadonlyArray<Privilege>>>

export const READ_WRITE: ReadonlyArray<Privilege> = ["SELECT", "INSERT", "UPDATE", "DELETE"]

/**
 * Returns the query for missing privileges, with `placeholder` for the value of `rightsParam`. The query skips tables
 * and functions that don't exist.
 */
export const missingRightsSql = (placeholder: string): string =>
  `SELECT quote_ident(current_user) AS grantee, object, privilege
    FROM json_to_recordset(CAST(CAST(${placeholder} AS TEXT) AS JSON)) AS needed (object TEXT, privilege TEXT)
    WHERE NOT CASE privilege WHEN 'EXECUTE' THEN has_function_privilege(to_regproc(object), privilege)
      ELSE has_table_privilege(to_regclass(object), privilege) END`

export const rightsParam = (needed: NeededRights): string =>
  JSON.stringify(
    Object.entries(needed).flatMap(([object, privileges]) => privileges.map((privilege) => ({ object, privilege })))
  )

/**
 * Describes the result of `missingRightsSql` with the `GRANT` statements that fix it, or returns `undefined` if nothing
 * is missing.
 */
export const describeMissingRights = (missing: SqlRows): string | undefined => {
  if (missing.length === 0) return undefined
  const grantee = String(missing[0]!["grantee"])
  const grants = [...new Set(missing.map(({ object }) => String(object)))].map((object) => {
    const privileges = missing.filter((row) => row["object"] === object).map(({ privilege }) => privilege)
    return `GRANT ${privileges.join(", ")} ON ${
      privileges.includes("EXECUTE") ? "FUNCTION " : ""
    }${object} TO ${grantee};`
  })
  return `role ${grantee} lacks rights, which the tables' owner gives with: ${grants.join(" ")}`
}

export const missingRightsWarning = (missingRights: string): string =>
  `Requests to PostgreSQL will fail, since ${missingRights}`

/**
 * Selects a `policy` for each table that looks empty to this role: row-level security without a policy hides all rows,
 * and raises no error. The parameter is a list of tables in JSON. The role 0 is `PUBLIC`.
 */
export const MISSING_POLICIES_SQL =
  `SELECT format('CREATE POLICY %I ON %s TO %I USING (true);', current_user, name, current_user) AS policy
    FROM json_array_elements_text(CAST(CAST(? AS TEXT) AS JSON)) name, to_regclass(name) id
    WHERE row_security_active(id) AND has_table_privilege(id, 'SELECT') AND NOT EXISTS (
      SELECT FROM pg_policy, unnest(polroles) grantee WHERE polrelid = id AND polpermissive AND polcmd IN ('r', '*')
        AND (grantee = 0 OR pg_has_role(grantee, 'USAGE')))`

export const NEEDS_USAGE = "the role needs USAGE on the schema"
export const NEEDS_CREATE =
  "the tables don't exist yet, and creating them needs CREATE on the schema, or on the database " +
  "if the schema is missing, too"

/** Creates the tables if they are missing, and rejects a database that can't be used. */
import { Effect } from "effect"
import { warn } from "../../src/util/log.ts"
import {
  describeMissingRights,
  missingRightsSql,
  missingRightsWarning,
  type NeededRights,
  NEEDS_CREATE,
  NEEDS_USAGE,
  rightsParam
} from "../sql/privileges.ts"
import { revokeWebGrants, webGrantsSql } from "../sql/webRoles.ts"
import type { PgRow, ServerConnection } from "./connections.ts"
import { numberColumn } from "./encoding.ts"
import { PostgresError } from "./PostgresError.ts"
import { createTablesSql, isCurrentVersion, isSupportedVersion, type StoreTables } from "./tables.ts"

const operation = "prepare the tables"
/** The timeout is long, because creating the tables waits for other nodes that do the same. */
const PREPARE_MS_MAX = 30_000
const OLDEST_SERVER_VERSION = 14

const failWith = (reason: "Invalid" | "ReadOnly", detail: string) =>
  Effect.fail(new PostgresError({ reason, operation, detail }))

const checkSettings = (row: PgRow): Effect.Effect<void, PostgresError> => {
  const version = numberColumn(row, "version")
  if (version < OLDEST_SERVER_VERSION * 10_000) {
    return failWith(
      "Invalid",
      `the server is PostgreSQL ${Math.floor(version / 10_000)}, and ${OLDEST_SERVER_VERSION} is the oldest that works`
    )
  }
  if (row["standby"] === true) return failWith("ReadOnly", "the server is a standby, or still recovers")
  return row["isolation"] === "read committed" ? Effect.void : failWith(
    "Invalid",
    `default_transaction_isolation is "${row["isolation"]}" for this user, and must be "read committed" ` +
      "behind a pooler or with another driver than @effect/sql-pg: give Sworm a role of its own, with ALTER ROLE ... SET"
  )
}

const SETTINGS_COLUMNS = `current_setting('server_version_num')::int as version, pg_is_in_recovery() as standby,
  current_setting('transaction_isolation') as isolation`

/**
 * Fails if the server's version or settings are unusable. An unavailable server or a standby is not an error here,
 * because the node waits for the primary.
 */
export const requireUsableServer = (
  connection: ServerConnection,
  limitMs: number
): Effect.Effect<void, PostgresError> =>
  Effect.matchEffect(
    connection.run({ operation, sql: `select ${SETTINGS_COLUMNS}`, params: [], limitMs, isRepeatable: true }),
    {
      onFailure: () => Effect.void,
      onSuccess: ([row]) => row!["standby"] === true ? Effect.void : checkSettings(row!)
    }
  )

/** Adds the missing privilege to the text of a `PermissionDenied` error. */
const withMissingPrivilege = (privilege: string | undefined) => (error: PostgresError): PostgresError =>
  error.reason === "PermissionDenied" && privilege !== undefined
    ? new PostgresError({ reason: error.reason, operation, detail: `${error.detail}: ${privilege}` })
    : error

type RunSql = (sql: string, params?: ReadonlyArray<string>) => Effect.Effect<ReadonlyArray<PgRow>, PostgresError>

/** Checks the server and the user's privileges, creates or upgrades the tables, and closes them to web roles. */
export const prepare = (
  connection: ServerConnection,
  tables: StoreTables,
  rights: NeededRights
): Effect.Effect<void, PostgresError> => {
  const run: RunSql = (sql, params = []) =>
    connection.run({ operation, sql, params, limitMs: PREPARE_MS_MAX, isRepeatable: true })
  return Effect.andThen(createOrUpgrade(run, tables, rights), closeToWebRoles(run, tables))
}

const closeToWebRoles = (run: RunSql, { changes, entries, fenced, leases, revision, state }: StoreTables) => {
  const findGrants = Effect.catchIf(
    run(webGrantsSql("$1"), [JSON.stringify([state, revision, entries, changes, leases, fenced])]),
    // This role may not be allowed to read the catalog. The check is then skipped.
    ({ reason }) => reason === "PermissionDenied",
    () => Effect.succeed([])
  )
  return Effect.flatMap(
    revokeWebGrants(findGrants, run),
    (detail) => detail === undefined ? Effect.void : failWith("Invalid", detail)
  )
}

const createOrUpgrade = (
  run: RunSql,
  tables: StoreTables,
  rights: NeededRights
): Effect.Effect<void, PostgresError> =>
  Effect.gen(function* () {
    const [serverInfo] = yield* run(
      `select ${SETTINGS_COLUMNS}, to_regclass($1::text) is not null as there`,
      [tables.state]
    ).pipe(Effect.mapError(withMissingPrivilege(NEEDS_USAGE)))
    yield* checkSettings(serverInfo!)
    if (serverInfo!["there"] === true) {
      const missingRights = describeMissingRights(yield* run(missingRightsSql("$1"), [rightsParam(rights)]))
      const [state] = yield* Effect.mapError(
        run(`select version, needed from ${tables.state}`),
        withMissingPrivilege(missingRights)
      )
      if (missingRights !== undefined) yield* warn(missingRightsWarning(missingRights))
      if (state !== undefined && !isSupportedVersion(numberColumn(state, "needed"))) {
        return yield* failWith(
          "Invalid",
          `a later release of Sworm has changed the tables ${tables.qualifiedPrefix}*: update Sworm`
        )
      }
      if (state !== undefined && isCurrentVersion(numberColumn(state, "version"))) return
    }
    yield* Effect.mapError(
      run(createTablesSql(tables)),
      withMissingPrivilege(serverInfo!["there"] === true ? undefined : NEEDS_CREATE)
    )
  })

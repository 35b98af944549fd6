/**
 * The uses of undocumented parts of `@effect/sql-pg`, which `docs/internals/reliances.md` lists. Their probes need a
 * server, so they run on a client's own connections.
 */
import { Effect } from "effect"
import { type SqlConnection, SqlError } from "effect/sql"
import { warn } from "../../src/util/log.ts"

const reportedNames = new Set<string>()

const warnOfFailure = (name: string, consequence: string): Effect.Effect<void> => {
  if (reportedNames.has(name)) return Effect.void
  reportedNames.add(name)
  return warn(
    `The internals of @effect/sql-pg have changed: Sworm's probe "${name}" has failed. ${consequence}. ` +
      "Upgrade Sworm, or use an earlier version of that package"
  )
}

/**
 * Returns the session behind a reserved connection, which the driver wraps anew for each use. If the driver hides the
 * session, the wrapper is returned, and the server's role is then checked on each use.
 */
export const sessionOf = (reserved: SqlConnection.Connection): object =>
  (reserved as { readonly connection?: { readonly base?: object } }).connection?.base ?? reserved

/** Warns once per program if `sessionOf` can't find the session of a connection. */
export const probeSession = (reserved: SqlConnection.Connection): Effect.Effect<void> =>
  sessionOf(reserved) === reserved
    ? warnOfFailure("driver session", "Each statement of the program takes an extra round trip")
    : Effect.void

const commandOf = (result: unknown): unknown => (result as { readonly command?: string } | undefined)?.command

/**
 * Returns a function that commits, and that fails if the transaction was rolled back instead. If a statement of the
 * transaction has failed, PostgreSQL responds to `COMMIT` with the command tag `ROLLBACK`, and reports no error. Until
 * the driver has shown that it reports those tags, an extra statement tests whether the transaction has failed.
 */
export const makeCommit = (): (connection: SqlConnection.Connection) => Effect.Effect<void, SqlError.SqlError> => {
  let reportsTags = false
  return Effect.fnUntraced(function* (connection) {
    const hasFailed = !reportsTags && (yield* Effect.isFailure(connection.executeRaw("SELECT 1", [])))
    const command = commandOf(yield* connection.executeRaw("COMMIT", []))
    reportsTags = command === "COMMIT" || command === "ROLLBACK"
    if (!reportsTags) yield* warnOfFailure("command tag", "Each transaction of the program takes an extra round trip")
    if (reportsTags ? command === "COMMIT" : !hasFailed) return
    const message = "the transaction was rolled back, since one of its statements has failed"
    const reason = new SqlError.UnknownError({ cause: new Error(message), message, operation: "commit" })
    return yield* new SqlError.SqlError({ reason })
  })
}

/** Finds the sessions that the server still has after a node has closed or lost their connections. */
import { Effect } from "effect"
import { RESPONSE_MS_MAX } from "../sql/client.ts"
import type { DriverSession } from "./driver.ts"
import { PostgresError, toPostgresError } from "./PostgresError.ts"
import { type PgRow, TAG_PREFIX } from "./TaggedSession.ts"

const QUERY_TIMEOUT_MS = 5000

/**
 * The `FROM` clause that selects orphaned sessions: other sessions whose last statement begins with one of the tags in
 * `$1`. Behind a pooler, which is recognized because it invents the process id in `$2`, an idle session belongs to the
 * pool and is not selected.
 */
const FROM_ORPHANS_SQL =
  `from pg_stat_activity a join json_array_elements_text($1::text::json) tag on starts_with(a.query, tag)
  where a.pid <> pg_backend_pid() and (a.state <> 'idle' or pg_backend_pid()::text = $2::text)`

/**
 * Matches a session that waits for its client, and would do so until TCP times out. Such a session isn't committing, so
 * terminating it is safe.
 */
const WAITS_FOR_CLIENT = "a.wait_event in ('ClientRead', 'ClientWrite')"

/**
 * Terminates the transactions of any node that hold locks and have waited for their client for longer than the client's
 * timeout. The server would keep such a session forever: a session that has received half of a request isn't idle, and
 * a proxy responds to TCP's keepalive probes.
 */
export const TERMINATE_ABANDONED_SQL: string = `select pg_terminate_backend(a.pid) from pg_stat_activity a
  where starts_with(a.query, '${TAG_PREFIX}') and a.datname = current_database() and a.usename = current_user
    and a.backend_xid is not null and ${WAITS_FOR_CLIENT} and a.state_change < now() - interval '${RESPONSE_MS_MAX} ms'`

/** Runs a statement with a timeout on a newly opened connection, which no `SessionSlot` manages yet. */
export const queryWithTimeout = (
  driver: DriverSession,
  sql: string,
  params: ReadonlyArray<string> = [],
  operation: string = "look for sessions that were given up"
): Effect.Effect<ReadonlyArray<PgRow>, PostgresError> =>
  driver.query(sql, params, false).pipe(
    Effect.mapBoth({ onFailure: (error) => toPostgresError(operation, error), onSuccess: ({ rows }) => rows }),
    Effect.timeoutOrElse({
      duration: QUERY_TIMEOUT_MS,
      orElse: () =>
        new PostgresError({ reason: "Timeout", operation, detail: `no answer within ${QUERY_TIMEOUT_MS} ms` })
    })
  )

/**
 * Runs a trivial statement that begins with the SQL comment `tag`, so that `pg_stat_activity` identifies the session by
 * that comment.
 */
export const retag = (driver: DriverSession, tag: string): Effect.Effect<unknown, PostgresError> =>
  queryWithTimeout(driver, `${tag}select 1`)

/**
 * Terminates abandoned transactions. Fails only on a timeout, because a role that may not terminate sessions must still
 * be able to log in.
 */
export const terminateAbandoned = (driver: DriverSession, tag: string): Effect.Effect<unknown, PostgresError> =>
  Effect.catchIf(
    queryWithTimeout(driver, tag + TERMINATE_ABANDONED_SQL),
    ({ reason }) => reason !== "Timeout",
    () => Effect.void
  )

/**
 * Finds the leftover sessions whose last statement begins with one of the SQL comments in `tags`, and returns what each
 * session is waiting for, by tag. Sessions that only wait for their client are also terminated.
 */
export const findOrphans = Effect.fnUntraced(function* (
  driver: DriverSession,
  ownTag: string,
  tags: ReadonlyArray<string>
): Effect.fn.Return<ReadonlyMap<string, string>, PostgresError> {
  const select = (clauses: string) =>
    queryWithTimeout(driver, `${ownTag}select ${clauses}`, [
      JSON.stringify([ownTag, ...tags]),
      String(driver.processId)
    ])
  const orphans = yield* select(
    `tag, coalesce(a.wait_event, 'running') as wait, ${WAITS_FOR_CLIENT} as idle ${FROM_ORPHANS_SQL}`
  )
    .pipe(
      // A role that may not read `pg_stat_activity` assumes that no sessions are left over. It could otherwise never
      // reconnect.
      Effect.catchIf(({ reason }) => reason === "PermissionDenied", () => Effect.succeed([]))
    )
  const busyOrphans = orphans.filter(({ idle }) => idle !== true)
  const blockingOrphans = busyOrphans.length === orphans.length ? orphans : yield* Effect.catch(
    Effect.as(select(`pg_terminate_backend(a.pid) ${FROM_ORPHANS_SQL} and ${WAITS_FOR_CLIENT}`), orphans),
    // A role that may not terminate the idle orphans ignores them, because it would otherwise be locked out for hours.
    (error) => error.reason === "PermissionDenied" ? Effect.succeed(busyOrphans) : Effect.fail(error)
  )
  return new Map(blockingOrphans.map(({ tag, wait }) => [String(tag), String(wait)]))
})

/** Finds the sessions that the server still has after a node has closed or lost their connections. */
import { Effect } from "effect"
import { RESPONSE_MS_MAX } from "../sql/client.ts"
import type { DriverSession } from "./dialling.ts"
import { PostgresError, toError } from "./PostgresError.ts"
import { type PgRow, TAG_START } from "./TaggedSession.ts"

const ANSWER_MS_MAX = 5000

/** Behind a pooler, which makes up the process id of a login, an idle session belongs to the pool. */
const ORPHANS = `from pg_stat_activity a join json_array_elements_text($1::text::json) tag on starts_with(a.query, tag)
  where a.pid <> pg_backend_pid() and (a.state <> 'idle' or pg_backend_pid()::text = $2::text)`

/** Such a session would wait until TCP gives up. It isn't committing, so ending it is safe. */
const WAITS_FOR_CLIENT = "a.wait_event in ('ClientRead', 'ClientWrite')"

/**
 * Ends the transactions of any node that hold locks, and have waited for their client for longer than it waits for them. A session
 * that has got half of a request isn't idle, and a proxy answers TCP's keepalive, so the server would keep it for ever.
 */
export const END_ABANDONED: string = `select pg_terminate_backend(a.pid) from pg_stat_activity a
  where starts_with(a.query, '${TAG_START}') and a.datname = current_database() and a.usename = current_user
    and a.backend_xid is not null and ${WAITS_FOR_CLIENT} and a.state_change < now() - interval '${RESPONSE_MS_MAX} ms'`

/** Runs a statement on a connection that no slot has yet. */
export const ask = (
  driver: DriverSession,
  sql: string,
  params: ReadonlyArray<string> = [],
  operation: string = "look for sessions that were given up"
): Effect.Effect<ReadonlyArray<PgRow>, PostgresError> =>
  driver.query(sql, params, false).pipe(
    Effect.mapBoth({ onFailure: (error) => toError(operation, error), onSuccess: ({ rows }) => rows }),
    Effect.timeoutOrElse({
      duration: ANSWER_MS_MAX,
      orElse: () => new PostgresError({ reason: "Timeout", operation, detail: `no answer within ${ANSWER_MS_MAX} ms` })
    })
  )

/** Makes the server show a session with this tag. */
export const retag = (driver: DriverSession, tag: string): Effect.Effect<unknown, PostgresError> =>
  ask(driver, `${tag}select 1`)

/** Fails only on a silent connection: a role that may not end sessions must still log in. */
export const endAbandoned = (driver: DriverSession, tag: string): Effect.Effect<unknown, PostgresError> =>
  Effect.catchIf(ask(driver, tag + END_ABANDONED), ({ reason }) => reason !== "Timeout", () => Effect.void)

/** Returns what the other sessions with these tags wait for, by tag, and ends those that wait for this node. */
export const findOrphans = Effect.fnUntraced(function* (
  driver: DriverSession,
  ownTag: string,
  tags: ReadonlyArray<string>
): Effect.fn.Return<ReadonlyMap<string, string>, PostgresError> {
  const select = (rest: string) =>
    ask(driver, `${ownTag}select ${rest}`, [JSON.stringify([ownTag, ...tags]), String(driver.processId)])
  const found = yield* select(`tag, coalesce(a.wait_event, 'running') as wait, ${WAITS_FOR_CLIENT} as idle ${ORPHANS}`)
    .pipe(
      // a role that may not read the view would never connect again
      Effect.catchIf(({ reason }) => reason === "PermissionDenied", () => Effect.succeed([]))
    )
  const busy = found.filter(({ idle }) => idle !== true)
  const remaining = busy.length === found.length ? found : yield* Effect.catch(
    Effect.as(select(`pg_terminate_backend(a.pid) ${ORPHANS} and ${WAITS_FOR_CLIENT}`), found),
    // a role that may not end them would be locked out for hours
    (error) => error.reason === "PermissionDenied" ? Effect.succeed(busy) : Effect.fail(error)
  )
  return new Map(remaining.map(({ tag, wait }) => [String(tag), String(wait)]))
})

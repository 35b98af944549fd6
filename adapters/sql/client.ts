/** Any SQLite or PostgreSQL database behind a `SqlClient`. */
import { Context, Effect, Schedule } from "effect"
import type { SqlClient, SqlError } from "effect/sql"
import { SnapshotStoreError } from "../../src/SwormError.ts"
import type { Database, Dialect, SqlRows, Statement } from "./database.ts"
import { failureOf, noResponse, SQLITE_BUSY, storeError } from "./errors.ts"
import {
  hasLostConnection,
  hasPage,
  numbered,
  readInPostgres,
  sendToPostgres,
  writeInPostgres
} from "./postgresSessions.ts"
import { type StoreConnections, storeConnectionsOf } from "./reserving.ts"

export const RESPONSE_MS_MAX = 15_000
const LIMITS = { lockMs: 2000, statementMs: RESPONSE_MS_MAX, idleMs: 5000 }

/** Conflicts with other transactions: this one has changed nothing, and can run again. */
const CONFLICTS: ReadonlyArray<string> = ["DeadlockError", "LockTimeoutError", "SerializationError"]
const RETRIES = 10

export const fromClient = (client: SqlClient.SqlClient): Effect.Effect<Database, SnapshotStoreError> => {
  const dialect = client.onDialectOrElse<Dialect | undefined, Dialect | undefined, Dialect | undefined>({
    sqlite: () => "sqlite",
    pg: () => "pg",
    orElse: () => undefined
  })
  if (dialect === undefined) {
    const detail =
      "a SqlClient for this database can't be used: Sworm stores in SQLite and in PostgreSQL, since others " +
      "have no conditional upsert that returns what it has written"
    return Effect.fail(new SnapshotStoreError({ detail }))
  }
  const sql = client.withoutTransforms()

  /** Transactions of the caller's own don't include the store, which has to be durable before they end. */
  const alone = <A>(
    effect: Effect.Effect<A, SqlError.SqlError>,
    waitsForLocks = true
  ): Effect.Effect<A, SnapshotStoreError> =>
    effect.pipe(
      Effect.retry({
        while: (error) => isConflict(error) && (waitsForLocks || error.reason._tag !== "LockTimeoutError"),
        times: RETRIES,
        schedule: Schedule.jittered(Schedule.exponential("5 millis"))
      }),
      inTime,
      Effect.updateContext((context: Context.Context<never>) =>
        Context.omit(sql.transactionService)(context as Context.Context<SqlClient.TransactionConnection>)
      )
    )

  if (dialect === "pg") {
    return Effect.map(storeConnectionsOf(client), ({ queryIfFree, reserve }): Database => ({
      dialect,
      read: (statement) => {
        const reserving = () => alone(readInPostgres(reserve, statement))
        const isRepeatable = (error: SqlError.SqlError): boolean => hasLostConnection(error) || isConflict(error)
        return hasPage(statement) ? reserving() : atOnceOr(queryIfFree, statement, reserving, isRepeatable)
      },
      write: (statements, _, lockMs, isConditional) =>
        alone(
          writeInPostgres(reserve, statements, { ...LIMITS, lockMs: lockMs ?? LIMITS.lockMs }, isConditional),
          lockMs === undefined
        ),
      send: (statement) => atOnceOr(queryIfFree, statement, () => inTime(sendToPostgres(reserve, statement)))
    }))
  }
  // as in thread.ts: drivers on Node 22 make NULL of empty bytes
  const run = ({ params, sql: text }: Statement) =>
    sql.unsafe<SqlRows[number]>(text, params.map((one) => one instanceof Uint8Array && one.length === 0 ? "" : one))
  // no spans, since each poll would be a trace
  return Effect.succeed({
    dialect,
    read: (statement) => Effect.withTracerEnabled(alone(run(statement)), false),
    write: (statements) => {
      const all = statements.map(run)
      // with libSQL a batch takes one round trip; releases before effect 4.2 have none
      const ran = "batch" in sql ? sql.batch(all) : Effect.all(all)
      return Effect.withTracerEnabled(alone(sql.withTransaction(ran)), false)
    }
  })
}

/** Runs a statement on a free connection. `reserving` runs it if there is none, or after an error that `isRepeatable`. */
const atOnceOr = (
  queryIfFree: StoreConnections["queryIfFree"],
  { params, sql }: Statement,
  reserving: () => Effect.Effect<SqlRows, SnapshotStoreError>,
  isRepeatable?: (error: SqlError.SqlError) => boolean
): Effect.Effect<SqlRows, SnapshotStoreError> =>
  Effect.matchEffect(queryIfFree(numbered(sql), params), {
    onSuccess: (rows) => rows === undefined ? reserving() : Effect.succeed(rows),
    onFailure: (error) => {
      if (error === "no response") return Effect.fail(noResponse(RESPONSE_MS_MAX))
      return isRepeatable?.(error) === true ? reserving() : Effect.fail(toStoreError(error))
    }
  })

const toStoreError = (error: SqlError.SqlError): SnapshotStoreError => storeError("the database", failureOf(error))

const inTime = <A>(effect: Effect.Effect<A, SqlError.SqlError>): Effect.Effect<A, SnapshotStoreError> =>
  Effect.timeoutOrElse(Effect.mapError(effect, toStoreError), {
    duration: RESPONSE_MS_MAX,
    orElse: () => Effect.fail(noResponse(RESPONSE_MS_MAX))
  })

const isConflict = (error: SqlError.SqlError): boolean => {
  const { code } = failureOf(error)
  return CONFLICTS.includes(error.reason._tag) || (typeof code === "number" && (code & 0xff) === SQLITE_BUSY)
}

/** Implements `Database` for any SQLite or PostgreSQL `SqlClient`. */
import { Context, Effect, Schedule } from "effect"
import type { SqlClient, SqlError } from "effect/sql"
import { SnapshotStoreError } from "../../src/SwormError.ts"
import type { Database, Dialect, SqlRows, Statement } from "./database.ts"
import { failureOf, noResponse, SQLITE_BUSY, storeError } from "./errors.ts"
import {
  hasLimitClause,
  hasLostConnection,
  numberPlaceholders,
  readInPostgres,
  sendToPostgres,
  writeInPostgres
} from "./postgresSessions.ts"
import { type StoreConnections, storeConnectionsOf } from "./storeConnections.ts"

export const RESPONSE_MS_MAX = 15_000
const LIMITS = { lockMs: 2000, statementMs: RESPONSE_MS_MAX, idleMs: 5000 }

/** These errors are conflicts with other transactions. The failed transaction has changed nothing, so it is retried. */
const CONFLICT_ERROR_TAGS: ReadonlyArray<string> = ["DeadlockError", "LockTimeoutError", "SerializationError"]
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

  /**
   * Runs an effect outside any transaction of the caller, because the store's writes must be durable before that
   * transaction ends. Also retries conflicts and applies the time limit.
   */
  const runIsolated = <A>(
    effect: Effect.Effect<A, SqlError.SqlError>,
    waitsForLocks = true
  ): Effect.Effect<A, SnapshotStoreError> =>
    effect.pipe(
      Effect.retry({
        while: (error) => isConflict(error) && (waitsForLocks || error.reason._tag !== "LockTimeoutError"),
        times: RETRIES,
        schedule: Schedule.jittered(Schedule.exponential("5 millis"))
      }),
      withTimeout,
      Effect.updateContext((context: Context.Context<never>) =>
        Context.omit(sql.transactionService)(context as Context.Context<SqlClient.TransactionConnection>)
      )
    )

  if (dialect === "pg") {
    return Effect.map(storeConnectionsOf(client), ({ queryIfFree, reserve }): Database => ({
      dialect,
      read: (statement) => {
        const withReservation = () => runIsolated(readInPostgres(reserve, statement))
        const isRepeatable = (error: SqlError.SqlError): boolean => hasLostConnection(error) || isConflict(error)
        return hasLimitClause(statement)
          ? withReservation()
          : queryOrReserve(queryIfFree, statement, withReservation, isRepeatable)
      },
      write: (statements, _, lockMs, isConditional) =>
        runIsolated(
          writeInPostgres(reserve, statements, { ...LIMITS, lockMs: lockMs ?? LIMITS.lockMs }, isConditional),
          lockMs === undefined
        ),
      send: (statement) => queryOrReserve(queryIfFree, statement, () => withTimeout(sendToPostgres(reserve, statement)))
    }))
  }
  const run = ({ params, sql: text }: Statement) => sql.unsafe<SqlRows[number]>(text, params)
  // Tracing is disabled, since each poll would create a trace.
  return Effect.succeed({
    dialect,
    read: (statement) => Effect.withTracerEnabled(runIsolated(run(statement)), false),
    write: (statements) => {
      const queries = statements.map(run)
      // With libSQL, a batch takes one round trip. Releases before effect 4.2 have no `batch`.
      const runQueries = "batch" in sql ? sql.batch(queries) : Effect.all(queries)
      return Effect.withTracerEnabled(runIsolated(sql.withTransaction(runQueries)), false)
    }
  })
}

/**
 * Runs a statement on a free connection. If no connection is free, or after an error that `isRepeatable` accepts,
 * `withReservation` runs the statement instead.
 */
const queryOrReserve = (
  queryIfFree: StoreConnections["queryIfFree"],
  { params, sql }: Statement,
  withReservation: () => Effect.Effect<SqlRows, SnapshotStoreError>,
  isRepeatable?: (error: SqlError.SqlError) => boolean
): Effect.Effect<SqlRows, SnapshotStoreError> =>
  Effect.matchEffect(queryIfFree(numberPlaceholders(sql), params), {
    onSuccess: (rows) => rows === undefined ? withReservation() : Effect.succeed(rows),
    onFailure: (error) => {
      if (error === "no response") return Effect.fail(noResponse(RESPONSE_MS_MAX))
      return isRepeatable?.(error) === true ? withReservation() : Effect.fail(toStoreError(error))
    }
  })

const toStoreError = (error: SqlError.SqlError): SnapshotStoreError => storeError("the database", failureOf(error))

const withTimeout = <A>(effect: Effect.Effect<A, SqlError.SqlError>): Effect.Effect<A, SnapshotStoreError> =>
  Effect.timeoutOrElse(Effect.mapError(effect, toStoreError), {
    duration: RESPONSE_MS_MAX,
    orElse: () => Effect.fail(noResponse(RESPONSE_MS_MAX))
  })

const isConflict = (error: SqlError.SqlError): boolean => {
  const { code } = failureOf(error)
  return CONFLICT_ERROR_TAGS.includes(error.reason._tag) || (typeof code === "number" && (code & 0xff) === SQLITE_BUSY)
}

/**
 * The connection pool for the program's own statements. A pool of `@effect/sql-pg` is tied to one server and one
 * configuration, so the pool is replaced when its server is unreachable, doesn't respond, or is no longer the primary.
 */
import { Effect, RcRef, type Redacted, type Scope, Semaphore, Stream } from "effect"
import { Reactivity } from "effect/reactivity"
import { type SqlConnection, SqlError } from "effect/sql"
import { admitSession, closingOnError, openPrimary, type PrimaryDialler } from "./dialling.ts"
import type { PgConfig } from "./driver.ts"
import { probeSession, sessionOf } from "./driverInternals.ts"
import { type PostgresError, sqlStateOf } from "./PostgresError.ts"
import { labelOf } from "./servers.ts"

/** The SQLSTATE code of a write on a read-only server. */
export const READ_ONLY = "25006"

/**
 * After this long without any response, the pool searches for the primary again. Statements that are only slow
 * continue.
 */
export const NO_RESPONSE_MS_MAX = 10_000

/** Completes a configuration. Prepared statements are disabled, because poolers don't support them. */
const withPoolSettings = (config: PgConfig): PgConfig => ({ keepAlive: "5 seconds", ...config, prepare: false })

interface ServerPool {
  readonly config: PgConfig
  readonly reserve: SqlConnection.Acquirer
  /** When the first statement since the last response was sent, or `undefined` if no statement has been sent since. */
  pendingSinceMs: number | undefined
}

/** Wraps a `PostgresError` as a `SqlError` about the connection. */
export const asSqlError = (cause: PostgresError | SqlError.SqlError): SqlError.SqlError =>
  cause._tag === "SqlError" ? cause : new SqlError.SqlError({
    reason: new SqlError.ConnectionError({ cause, message: cause.message, operation: "connect" })
  })

/**
 * Whether the server has rejected a connection because it has too many. pgbouncer has no specific code for that error.
 */
export const isTooManyConnections = (error: SqlError.SqlError): boolean =>
  sqlStateOf(error) === "53300" || /\(53300\)|no more connections/.test(`${error.message} ${error.reason.cause}`)

/** Returns an effect that reserves a connection to the current primary. */
export const makePrimaryPool = Effect.fnUntraced(function* (
  dialler: PrimaryDialler,
  maxConnections: number
): Effect.fn.Return<SqlConnection.Acquirer, never, Scope.Scope> {
  const { current, pg } = dialler
  const reactivity = yield* Reactivity.make
  /**
   * The semaphore that limits the connections to each server. The semaphore outlives the server's pools, because
   * statements of a replaced pool may still be running.
   */
  const limitsByServer = new Map<string, Semaphore.Semaphore>()
  const checkedSessions = new WeakSet<object>()
  let currentPool: ServerPool | undefined
  let primary: { readonly config: PgConfig } | undefined

  const openPool = Effect.gen(function* () {
    const { config } = primary = yield* Effect.catch(
      Effect.scoped(openPrimary(dialler, current.servers, withPoolSettings)),
      // If the server rejects the login because it has too many connections, the previous primary is used again. That
      // server is still the primary, so statements wait for its connections.
      (error) =>
        primary !== undefined && isTooManyConnections(asSqlError(error)) ? Effect.succeed(primary) : Effect.fail(error)
    )
    const server = labelOf(config)
    // The driver's login can't fail with the reader's error. It uses the last password then, and if that is rejected, the
    // next pool reports the cause.
    const reader = current.servers.find(({ label }) => label === server)?.password
    const password = reader && Effect.orElseSucceed(reader, () => config.password as Redacted.Redacted)
    const client = yield* Effect.provideService(
      pg.make({ ...config, password: password ?? config.password, maxConnections }),
      Reactivity.Reactivity,
      reactivity
    )
    const limit = limitsByServer.get(server) ?? Semaphore.makeUnsafe(maxConnections)
    limitsByServer.set(server, limit)
    const permit = Effect.acquireRelease(limit.take(1), () => limit.release(1), { interruptible: true })
    currentPool = { config, reserve: Effect.andThen(permit, client.reserve), pendingSinceMs: undefined }
    return currentPool
  })
  const poolRef = yield* RcRef.make({ acquire: Effect.mapError(openPool, asSqlError), idleTimeToLive: "1 minute" })

  // Only the current pool can be dropped, because a late failure of an earlier pool says nothing about the current
  // pool.
  const dropPool = (pool: ServerPool | undefined): Effect.Effect<void> =>
    Effect.suspend(() => {
      if (pool === undefined || currentPool !== pool) return Effect.void
      currentPool = undefined
      return RcRef.invalidate(poolRef)
    })

  const fork = Effect.runForkWith(yield* Effect.context<never>())
  current.left.listen(() => void fork(dropPool(currentPool)))

  const admit = ({ config }: ServerPool) => (connection: SqlConnection.Connection) =>
    checkedSessions.has(sessionOf(connection)) ? Effect.void : Effect.mapBoth(
      admitSession(current, config, (sql) => connection.executeUnprepared(sql, [], undefined)),
      { onFailure: asSqlError, onSuccess: () => checkedSessions.add(sessionOf(connection)) }
    ).pipe(Effect.andThen(probeSession(connection)))

  const reserve = Effect.gen(function* () {
    if (performance.now() - (currentPool?.pendingSinceMs ?? Infinity) > NO_RESPONSE_MS_MAX) yield* dropPool(currentPool)
    const pool = yield* RcRef.get(poolRef)
    const connection = yield* Effect.tapError(Effect.tap(pool.reserve, admit(pool)), () => dropPool(pool))
    // The program may have made its own transaction read-only, so only the next login shows whether the server is.
    const findPrimary = Effect.andThen(Effect.sync(() => current.requirePrimary()), dropPool(pool))
    return withResponseTracking(
      connection,
      pool,
      (error) => sqlStateOf(error) === READ_ONLY ? findPrimary : Effect.void
    )
  })
  return closingOnError(reserve)
})

const withResponseTracking = (
  connection: SqlConnection.Connection,
  pool: ServerPool,
  onError: (error: SqlError.SqlError) => Effect.Effect<void>
): SqlConnection.Connection => {
  const recordResponse = Effect.sync(() => void (pool.pendingSinceMs = undefined))
  const trackResponse = <A>(run: Effect.Effect<A, SqlError.SqlError>): Effect.Effect<A, SqlError.SqlError> =>
    Effect.suspend(() => {
      pool.pendingSinceMs ??= performance.now()
      return Effect.tapError(
        Effect.tap(run, recordResponse),
        (error) => sqlStateOf(error) === undefined ? Effect.void : Effect.andThen(recordResponse, onError(error))
      )
    })
  const batch = connection.executeBatch?.bind(connection)
  return {
    execute: (...args) => trackResponse(connection.execute(...args)),
    executeRaw: (...args) => trackResponse(connection.executeRaw(...args)),
    executeValues: (...args) => trackResponse(connection.executeValues(...args)),
    executeValuesUnprepared: (...args) => trackResponse(connection.executeValuesUnprepared(...args)),
    executeUnprepared: (...args) => trackResponse(connection.executeUnprepared(...args)),
    executeStream: (...args) => Stream.tapError(connection.executeStream(...args), onError),
    ...batch === undefined ? {} : { executeBatch: (statements) => trackResponse(batch(statements)) }
  }
}

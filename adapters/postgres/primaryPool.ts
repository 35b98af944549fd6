/**
 * The program's pool of connections to the primary. A pool of `@effect/sql-pg` has one server and one way to connect, so it is
 * replaced when its server can't be reached, is silent, or is no longer the primary.
 */
import { Effect, RcRef, type Scope, Semaphore, Stream } from "effect"
import { Reactivity } from "effect/reactivity"
import { type SqlConnection, SqlError } from "effect/sql"
import { closingOnError, openPrimary, type PgConfig, type PgModule, type PgServer, requirePrimary } from "./dialling.ts"
import { codeOf, type PostgresError } from "./PostgresError.ts"

export const READ_ONLY = "25006"

/** After this long without any answer, the primary is looked for again. Statements that are only slow go on. */
export const SILENT_MS = 10_000

/** Poolers know no prepared statements. */
const settled = (config: PgConfig): PgConfig => ({ keepAlive: "5 seconds", ...config, prepare: false })

interface ServerPool {
  readonly reserve: SqlConnection.Acquirer
  /** When the first statement after the last answer was sent. */
  askedMs: number | undefined
}

export const asSqlError = (cause: PostgresError | SqlError.SqlError): SqlError.SqlError =>
  cause._tag === "SqlError" ? cause : new SqlError.SqlError({
    reason: new SqlError.ConnectionError({ cause, message: cause.message, operation: "connect" })
  })

/** Whether the server has refused a connection since it has too many. pgbouncer has no code of its own for that. */
export const isCrowded = (error: SqlError.SqlError): boolean =>
  codeOf(error) === "53300" || /\(53300\)|no more connections/.test(`${error.message} ${error.reason.cause}`)

/** The driver wraps a session anew for each use. If it hides the session, the role is checked with each use. */
const sessionOf = (reserved: SqlConnection.Connection): object =>
  (reserved as { readonly connection?: { readonly base?: object } }).connection?.base ?? reserved

export const makePrimaryPool = Effect.fnUntraced(function* (
  pg: PgModule,
  servers: ReadonlyArray<PgServer>,
  maxConnections: number
): Effect.fn.Return<SqlConnection.Acquirer, never, Scope.Scope> {
  const reactivity = yield* Reactivity.make
  /** Limits for each server, since the statements of a replaced pool may still run there. */
  const limits = new Map<string, Semaphore.Semaphore>()
  const checked = new WeakSet<object>()
  let latest: ServerPool | undefined
  let primary: { readonly config: PgConfig } | undefined

  const open = Effect.gen(function* () {
    const { config } = primary = yield* Effect.catch(
      Effect.scoped(openPrimary(pg, servers, settled)),
      // a full server is not silent, and statements wait for its connections
      (error) => primary !== undefined && isCrowded(asSqlError(error)) ? Effect.succeed(primary) : Effect.fail(error)
    )
    const client = yield* Effect.provideService(
      pg.make({ ...config, maxConnections }),
      Reactivity.Reactivity,
      reactivity
    )
    const server = `${config.host}:${config.port}`
    const limit = limits.get(server) ?? Semaphore.makeUnsafe(maxConnections)
    limits.set(server, limit)
    const permit = Effect.acquireRelease(limit.take(1), () => limit.release(1), { interruptible: true })
    latest = { reserve: Effect.andThen(permit, client.reserve), askedMs: undefined }
    return latest
  })
  const pools = yield* RcRef.make({ acquire: Effect.mapError(open, asSqlError), idleTimeToLive: "1 minute" })

  // a late failure of an earlier pool says nothing about the latest
  const drop = (pool: ServerPool | undefined): Effect.Effect<void> =>
    Effect.suspend(() => {
      if (pool === undefined || latest !== pool) return Effect.void
      latest = undefined
      return RcRef.invalidate(pools)
    })

  const check = (connection: SqlConnection.Connection): Effect.Effect<unknown, SqlError.SqlError> =>
    checked.has(sessionOf(connection)) ? Effect.void : Effect.mapBoth(
      requirePrimary((sql) => connection.executeUnprepared(sql, [], undefined), servers.length > 1),
      { onFailure: asSqlError, onSuccess: () => checked.add(sessionOf(connection)) }
    )

  const reserve = Effect.gen(function* () {
    if (performance.now() - (latest?.askedMs ?? Infinity) > SILENT_MS) yield* drop(latest)
    const pool = yield* RcRef.get(pools)
    const connection = yield* Effect.tapError(Effect.tap(pool.reserve, check), () => drop(pool))
    return observed(connection, pool, (error) => codeOf(error) === READ_ONLY ? drop(pool) : Effect.void)
  })
  return closingOnError(reserve)
})

const observed = (
  connection: SqlConnection.Connection,
  pool: ServerPool,
  onError: (error: SqlError.SqlError) => Effect.Effect<void>
): SqlConnection.Connection => {
  const answered = Effect.sync(() => void (pool.askedMs = undefined))
  const observe = <A>(run: Effect.Effect<A, SqlError.SqlError>): Effect.Effect<A, SqlError.SqlError> =>
    Effect.suspend(() => {
      pool.askedMs ??= performance.now()
      return Effect.tapError(
        Effect.tap(run, answered),
        (error) => codeOf(error) === undefined ? Effect.void : Effect.andThen(answered, onError(error))
      )
    })
  const batch = connection.executeBatch?.bind(connection)
  return {
    execute: (...args) => observe(connection.execute(...args)),
    executeRaw: (...args) => observe(connection.executeRaw(...args)),
    executeValues: (...args) => observe(connection.executeValues(...args)),
    executeValuesUnprepared: (...args) => observe(connection.executeValuesUnprepared(...args)),
    executeUnprepared: (...args) => observe(connection.executeUnprepared(...args)),
    executeStream: (...args) => Stream.tapError(connection.executeStream(...args), onError),
    ...batch === undefined ? {} : { executeBatch: (statements) => observe(batch(statements)) }
  }
}

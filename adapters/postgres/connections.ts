/**
 * The backend's connections to the server. With `@effect/sql-pg`, the backend opens three connections of its own: for
 * writes, for reads, and for lease renewals, which must not wait for other statements. The connection for renewals also
 * receives the notifications. With any other `SqlClient`, all statements share the client's pool, and there are no
 * notifications.
 *
 * If the server has too many connections and rejects one of the three, the affected statements share another
 * connection, and the stores close their surplus sessions (`StorePool.ts`). A node can therefore renew its lease as
 * long as its backend has any connection. If the stores get no connection at all, the backend closes one of its own.
 *
 * A statement that times out isn't cancelled (`TaggedSession.ts`). Its connection is replaced instead
 * (`SessionSlot.ts`).
 */
import { Clock, Context, Effect, Fiber, type Scope } from "effect"
import type { SqlClient, SqlError } from "effect/sql"
import type { InvalidInput } from "../../src/SwormError.ts"
import { monotonicMs } from "../../src/util/time/clocks.ts"
import { Congestion } from "./Congestion.ts"
import { CurrentServer, type ServerRole } from "./CurrentServer.ts"
import type { PgConfig } from "./driver.ts"
import { Logins } from "./Logins.ts"
import type { PostgresServerOptions } from "./Options.ts"
import { isIsolationError, PostgresError, toPostgresError } from "./PostgresError.ts"
import { asSqlError, isTooManyConnections } from "./primaryPool.ts"
import { resolveServers } from "./servers.ts"
import { SessionSlot } from "./SessionSlot.ts"
import { loginsByClient } from "./sqlClient.ts"
import type { Notifications, PgRow, TaggedSession } from "./TaggedSession.ts"

export type { Notifications, PgRow }

/** A SQL statement, with its parameters and its timeout. */
export interface PgStatement {
  /** Describes the statement in errors, for example as `renew a lease`. */
  readonly operation: string
  readonly sql: string
  /** All parameters are strings that the statement casts, so that every driver sends the same values. */
  readonly params: ReadonlyArray<string | null>
  readonly limitMs: number
  /**
   * Whether the statement is sent again if its connection is lost. Servers and poolers end idle sessions, and the driver reports that
   * like a lost response, so a repeatable statement must do no harm if it runs twice.
   */
  readonly isRepeatable?: boolean
}

/** Runs statements on the server, and reconnects when necessary. */
export interface ServerConnection {
  readonly run: (statement: PgStatement) => Effect.Effect<ReadonlyArray<PgRow>, PostgresError>
}

/** The backend's connections, by purpose. They may all be the same connection. */
export interface ServerConnections {
  readonly changes: ServerConnection
  readonly reads: ServerConnection
  readonly renewals: ServerConnection
  /**
   * Subscribes to a channel, and completes when the server has confirmed. `undefined` if the client doesn't support
   * `LISTEN`.
   */
  readonly listen: ((channel: string) => Effect.Effect<Notifications, PostgresError, Scope.Scope>) | undefined
  /** Returns a number that changes whenever the connections have moved to another server. */
  readonly serverTerm?: (() => number) | undefined
  /** Whether a notification with this server process id comes from the session through which this node writes. */
  readonly isOwnSession?: ((processId: number) => boolean) | undefined
}

/**
 * The timeout of `LISTEN` is long, because `LISTEN` may wait behind a renewal, and a timeout would close their
 * connection.
 */
const LISTEN_MS_MAX = 60_000
/**
 * How long a statement on the program's shared pool may run before it is cancelled. The caller stops waiting much
 * earlier, but by this time the connection is probably dead.
 */
const ABANDONED_MS_MAX = 60_000

/**
 * After the server has rejected one of the backend's connections, the statements for that connection use another one
 * for this long before the login is tried again.
 */
const LOGIN_RETRY_MS = 5000

const timeoutError = ({ limitMs, operation }: Pick<PgStatement, "limitMs" | "operation">): PostgresError =>
  new PostgresError({ reason: "Timeout", operation, detail: `no answer within ${limitMs} ms` })

/** Sends a repeatable statement once more if its connection is lost. */
const retryingIfLost = (runOnce: ServerConnection["run"]): ServerConnection["run"] => (statement) =>
  statement.isRepeatable === true
    ? Effect.catchIf(runOnce(statement), ({ reason }) => reason === "Unreachable", () => runOnce(statement))
    : runOnce(statement)

// ---- dedicated connections

/**
 * One of the backend's own connections, which applies timeouts to statements and replaces its session after a failure.
 */
class DedicatedConnection implements ServerConnection {
  /**
   * When statements for this connection were last diverted to another connection, because the server had no room for
   * this one. The time is from `performance.now()`.
   */
  fallbackSinceMs = -Infinity
  /**
   * Called when a new session responds in place of a lost session. The argument is the time at which the lost statement
   * was sent.
   */
  readonly #onReplaced: ((lostSinceMs: number) => void) | undefined
  #lostSinceMs: number | undefined
  readonly #slot: SessionSlot
  readonly #current: CurrentServer
  readonly #congestion: Congestion
  #pendingRequests = 0

  constructor(
    slot: SessionSlot,
    current: CurrentServer,
    congestion: Congestion,
    onReplaced?: (lostSinceMs: number) => void
  ) {
    this.#onReplaced = onReplaced
    this.#current = current
    this.#congestion = congestion
    this.#slot = slot
  }

  get isOpen(): boolean {
    return this.#slot.current !== undefined
  }

  get isIdle(): boolean {
    return this.#pendingRequests === 0
  }

  close(): Effect.Effect<void> {
    return this.#slot.closeSession(this.#slot.current)
  }

  // If the server's default isolation level has changed, the statement is retried on a new session, which overrides the
  // default.
  readonly run: ServerConnection["run"] = retryingIfLost((statement) =>
    Effect.catchIf(this.#runOnce(statement), isIsolationError, () => this.#runOnce(statement))
  )

  #runOnce(statement: PgStatement): Effect.Effect<ReadonlyArray<PgRow>, PostgresError> {
    return this.use(statement, (session) => session.query(statement.sql, statement.params))
  }

  #recordResponse(): void {
    const lostSinceMs = this.#lostSinceMs
    this.#lostSinceMs = undefined
    this.#slot.lastResponseMs = performance.now()
    if (lostSinceMs !== undefined) this.#onReplaced?.(lostSinceMs)
  }

  use<A, R>(
    request: Pick<PgStatement, "limitMs" | "operation">,
    send: (session: TaggedSession) => Effect.Effect<A, SqlError.SqlError, R>
  ): Effect.Effect<A, PostgresError, R> {
    let usedSession: TaggedSession | undefined
    let sentMs: number | undefined
    return this.#slot.session.pipe(
      Effect.flatMap((session) => {
        usedSession = session
        sentMs = performance.now()
        return Effect.mapError(send(session), (error) => toPostgresError(request.operation, error))
      }),
      (response) => this.#congestion.limit(response, request.limitMs, () => timeoutError(request)),
      Effect.tap(() => Effect.sync(() => this.#recordResponse())),
      Effect.tapError(({ reason }) =>
        Effect.sync(() => {
          if (reason === "Timeout" || reason === "Unreachable") this.#lostSinceMs ??= sentMs
          if (reason === "ReadOnly" && usedSession !== undefined) this.#current.leave(usedSession.term)
        })
      ),
      Effect.tapError((error) =>
        ["Timeout", "Unreachable"].includes(error.reason) || isIsolationError(error)
          ? this.#slot.closeSession(usedSession)
          : Effect.void
      ),
      (response) =>
        Effect.acquireUseRelease(
          Effect.sync(() => this.#pendingRequests++),
          () => response,
          () => Effect.sync(() => this.#pendingRequests--)
        )
    )
  }
}

/**
 * Runs statements on `preferred`, or on the first open connection of `others` while the server has no room for
 * `preferred`. That is safe, because no statement has been sent if the login was rejected.
 */
const withFallback = (
  logins: Logins,
  preferred: DedicatedConnection,
  others: ReadonlyArray<DedicatedConnection>
): ServerConnection => {
  const findOpenFallback = (): DedicatedConnection | undefined => others.find(({ isOpen }) => isOpen)
  return {
    run: (statement) =>
      Effect.suspend(() => {
        const fallback = !preferred.isOpen && performance.now() - preferred.fallbackSinceMs < LOGIN_RETRY_MS
          ? findOpenFallback()
          : undefined
        if (fallback !== undefined) return fallback.run(statement)
        return Effect.catchIf(preferred.run(statement), (error) => isTooManyConnections(asSqlError(error)), (error) => {
          logins.backendRejectedMs = preferred.fallbackSinceMs = performance.now()
          return findOpenFallback()?.run(statement) ?? Effect.fail(error)
        })
      })
  }
}

const makeDedicatedConnections = (logins: Logins): Effect.Effect<ServerConnections, never, Scope.Scope> =>
  Effect.gen(function* () {
    const congestion = new Congestion(monotonicMs(yield* Clock.Clock))
    // After a lost connection has been replaced, the node's other connections are checked too. The connection for
    // writes doesn't trigger this check, because a write may time out on a lock while all connections are healthy.
    const onReplaced = (lostSinceMs: number): void => logins.reportLoss(lostSinceMs)
    const { current } = logins
    const renewalSlot = yield* SessionSlot.make(logins, { mayListen: true })
    const renewals = new DedicatedConnection(renewalSlot, current, congestion, onReplaced)
    const listenRequest = { operation: "listen to notifications", limitMs: LISTEN_MS_MAX }
    const changeSlot = yield* SessionSlot.make(logins)
    const changes = new DedicatedConnection(changeSlot, current, congestion)
    const reads = new DedicatedConnection(yield* SessionSlot.make(logins), current, congestion, (lostSinceMs) => {
      // If a renewal has had a response meanwhile, the server is alive, and the read was only slow.
      if (renewalSlot.lastResponseMs < lostSinceMs) onReplaced(lostSinceMs)
    })
    const fork = Effect.runForkWith(yield* Effect.context<never>())
    logins.connectionLost.listen(() => {
      if (changes.isIdle) fork(changeSlot.closeIfUnresponsive())
    })
    logins.storesRejected.listen(() => {
      const connections = [reads, changes, renewals]
      for (const connection of connections) connection.fallbackSinceMs = performance.now()
      const surplusConnection = connections.filter(({ isOpen }) => isOpen).slice(0, -1).find(({ isIdle }) => isIdle)
      if (surplusConnection !== undefined) fork(surplusConnection.close())
    })
    // Writes can wait for locks, which would delay lease renewals. Writes and renewals therefore fall back to each
    // other's connection only as the last resort.
    const write = withFallback(logins, changes, [reads, renewals]).run
    return {
      // Only this connection has long pauses, since the others poll and renew.
      changes: {
        run: (statement) =>
          Effect.suspend(() => {
            if (changes.isIdle) changeSlot.verifyAfterPause()
            return write(statement)
          })
      },
      reads: withFallback(logins, reads, [changes, renewals]),
      renewals: withFallback(logins, renewals, [reads, changes]),
      listen: (channel) => renewals.use(listenRequest, (session) => session.listen(channel)),
      serverTerm: () => current.term,
      isOwnSession: (processId) => changeSlot.current?.processId === processId
    }
  })

/** Connects to an address, or to the primary among several. */
export const connectToServer = (
  options: PostgresServerOptions,
  leastRole?: ServerRole
): Effect.Effect<ServerConnections, InvalidInput | PostgresError, Scope.Scope> =>
  resolveServers(options).pipe(
    Effect.flatMap((servers) => Logins.make(new CurrentServer(servers, leastRole))),
    Effect.flatMap(makeDedicatedConnections)
  )

// ---- a client that the user provides

const isSqlPgClient = (client: SqlClient.SqlClient): client is SqlClient.SqlClient & { readonly config: PgConfig } =>
  "listen" in client && "config" in client

/**
 * Returns connections for the user's client. If the client comes from `@effect/sql-pg` or `layerSqlClient`, dedicated
 * connections are opened with its configuration. Otherwise, statements share the client's pool.
 */
export const connectionsOf = (
  client: SqlClient.SqlClient
): Effect.Effect<ServerConnections, PostgresError, Scope.Scope> => {
  if (isSqlPgClient(client)) {
    return Effect.flatMap(
      Logins.make(new CurrentServer([{ label: "", configs: [Effect.succeed(client.config)] }])),
      makeDedicatedConnections
    )
  }
  const logins = loginsByClient().get(client)
  logins?.current.requirePrimary()
  return logins === undefined ? sharePoolOf(client) : makeDedicatedConnections(logins)
}

const sharePoolOf = (client: SqlClient.SqlClient): Effect.Effect<ServerConnections, never, Scope.Scope> =>
  Effect.map(Effect.scope, (scope) => {
    const untransformedClient = client.withoutTransforms()
    const run: ServerConnection["run"] = (statement) => {
      const { limitMs, operation, params, sql } = statement
      const result = untransformedClient.unsafe<PgRow>(sql, params).pipe(
        Effect.mapError((error) => toPostgresError(operation, error)),
        Effect.timeoutOrElse({ duration: ABANDONED_MS_MAX, orElse: () => Effect.fail(timeoutError(statement)) }),
        // Each poll and each renewal would otherwise create a trace.
        Effect.withTracerEnabled(false),
        // The store's statements must not become part of a transaction that the caller has open.
        Effect.updateContext((context: Context.Context<never>) =>
          Context.omit(untransformedClient.transactionService)(
            context as Context.Context<SqlClient.TransactionConnection>
          )
        )
      )
      return Effect.flatMap(Effect.forkIn(result, scope), Fiber.join).pipe(
        Effect.timeoutOrElse({ duration: limitMs, orElse: () => Effect.fail(timeoutError(statement)) })
      )
    }
    const connection = { run: retryingIfLost(run) }
    return { changes: connection, reads: connection, renewals: connection, listen: undefined }
  })

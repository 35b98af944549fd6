/**
 * The backend's connections to the server. With `@effect/sql-pg` there are three of its own: one each for changes, for reading,
 * and for renewals of the lease, which must not wait for the others. The last also gets the notifications. With any other
 * `SqlClient` all share its pool, and there are no notifications.
 *
 * If the server refuses one of the three because it has too many connections, that one's statements share another, and the stores
 * give up their surplus (`StorePool.ts`). So a node that has any connection for its backend can renew its lease. If the stores
 * get no connection at all, the backend gives one up.
 *
 * A statement that isn't answered in time isn't cancelled (`TaggedSession.ts`). Its connection is replaced instead (`SessionSlot.ts`).
 */
import { Clock, Context, Effect, Fiber, type Scope } from "effect"
import type { SqlClient, SqlError } from "effect/sql"
import type { InvalidInput } from "../../src/SwormError.ts"
import { steadyMs } from "../../src/util/clocks.ts"
import { Congestion } from "./Congestion.ts"
import { type PgConfig, serversAt } from "./dialling.ts"
import { Logins } from "./Logins.ts"
import type { PostgresAddress, PostgresSsl } from "./Options.ts"
import { isOfIsolation, PostgresError, toError } from "./PostgresError.ts"
import type { Notifications, PgRow, TaggedSession } from "./TaggedSession.ts"
import { asSqlError, isCrowded } from "./primaryPool.ts"
import { SessionSlot } from "./SessionSlot.ts"
import { loginsOfClients } from "./sqlClient.ts"

export type { Notifications, PgRow }

export interface PgStatement {
  /** For errors, like `renew a lease`. */
  readonly operation: string
  readonly sql: string
  /** All as text: the statement casts them, so that every driver sends the same. */
  readonly params: ReadonlyArray<string | null>
  readonly limitMs: number
  /**
   * Whether the statement is sent again if its connection is lost. Servers and poolers end idle sessions, and the driver reports that
   * like a lost response, so a repeatable statement must do no harm if it runs twice.
   */
  readonly isRepeatable?: boolean
}

export interface ServerConnection {
  readonly run: (statement: PgStatement) => Effect.Effect<ReadonlyArray<PgRow>, PostgresError>
}

export interface ServerConnections {
  readonly changes: ServerConnection
  readonly reads: ServerConnection
  readonly renewals: ServerConnection
  /** Completes when the server has confirmed. `undefined` if the client can't. */
  readonly listen: ((channel: string) => Effect.Effect<Notifications, PostgresError, Scope.Scope>) | undefined
  /** Whether a notification comes from the session of `changes`. */
  readonly isOwn?: ((processId: number) => boolean) | undefined
}

/** `LISTEN` may wait behind a renewal, which must not fail because of it. */
const LISTEN_MS_MAX = 60_000
/** After this long a statement on a shared pool is cancelled after all, since its connection may be dead. */
const ABANDONED_MS_MAX = 60_000

/** After the server has refused a connection, its statements share another one for this long before the next login. */
const SHARING_MS = 5000

const timedOut = ({ limitMs, operation }: Pick<PgStatement, "limitMs" | "operation">): PostgresError =>
  new PostgresError({ reason: "Timeout", operation, detail: `no answer within ${limitMs} ms` })

/** Sends a repeatable statement once more if its connection is lost. */
const repeating = (runOnce: ServerConnection["run"]): ServerConnection["run"] => (statement) =>
  statement.isRepeatable === true
    ? Effect.catchIf(runOnce(statement), ({ reason }) => reason === "Unreachable", () => runOnce(statement))
    : runOnce(statement)

// ---- connections of its own

class OwnConnection implements ServerConnection {
  /** When this connection last had to do without a login, by `performance.now()`. */
  sharesSinceMs = -Infinity
  /** Called with the time of the lost statement, when a new session has answered in place of one that was silent. */
  readonly #onReplaced: ((lostSinceMs: number) => void) | undefined
  #lostSinceMs: number | undefined
  readonly #slot: SessionSlot
  readonly #congestion: Congestion
  #requests = 0

  constructor(
    slot: SessionSlot,
    congestion: Congestion,
    onReplaced?: (lostSinceMs: number) => void
  ) {
    this.#onReplaced = onReplaced
    this.#congestion = congestion
    this.#slot = slot
  }

  get isOpen(): boolean {
    return this.#slot.current !== undefined
  }

  get isIdle(): boolean {
    return this.#requests === 0
  }

  close(): Effect.Effect<void> {
    return this.#slot.giveUp(this.#slot.current)
  }

  // the server's default isolation may have changed, which a new session overrides
  readonly run: ServerConnection["run"] = repeating((statement) =>
    Effect.catchIf(this.#runOnce(statement), isOfIsolation, () => this.#runOnce(statement))
  )

  #runOnce(statement: PgStatement): Effect.Effect<ReadonlyArray<PgRow>, PostgresError> {
    return this.use(statement, (session) => session.query(statement.sql, statement.params))
  }

  #answered(): void {
    const lostSinceMs = this.#lostSinceMs
    this.#lostSinceMs = undefined
    this.#slot.answeredMs = performance.now()
    if (lostSinceMs !== undefined) this.#onReplaced?.(lostSinceMs)
  }

  use<A, R>(
    request: Pick<PgStatement, "limitMs" | "operation">,
    send: (session: TaggedSession) => Effect.Effect<A, SqlError.SqlError, R>
  ): Effect.Effect<A, PostgresError, R> {
    let used: TaggedSession | undefined
    let askedMs: number | undefined
    return this.#slot.session.pipe(
      Effect.flatMap((session) => {
        used = session
        askedMs = performance.now()
        return Effect.mapError(send(session), (error) => toError(request.operation, error))
      }),
      (sent) => this.#congestion.limit(sent, request.limitMs, () => timedOut(request)),
      Effect.tap(() => Effect.sync(() => this.#answered())),
      Effect.tapError(({ reason }) =>
        Effect.sync(() => {
          if (reason === "Timeout" || reason === "Unreachable") this.#lostSinceMs ??= askedMs
        })
      ),
      Effect.tapError((error) =>
        ["Timeout", "Unreachable", "ReadOnly"].includes(error.reason) || isOfIsolation(error)
          ? this.#slot.giveUp(used)
          : Effect.void
      ),
      (sent) =>
        Effect.acquireUseRelease(
          Effect.sync(() => this.#requests++),
          () => sent,
          () => Effect.sync(() => this.#requests--)
        )
    )
  }
}

/** Uses `preferred`, or while the server refuses that, the first open one of `others`. A refused login has sent no statement. */
const orShared = (logins: Logins, preferred: OwnConnection, others: ReadonlyArray<OwnConnection>): ServerConnection => {
  const openOther = (): OwnConnection | undefined => others.find(({ isOpen }) => isOpen)
  return {
    run: (statement) =>
      Effect.suspend(() => {
        const shared = !preferred.isOpen && performance.now() - preferred.sharesSinceMs < SHARING_MS
          ? openOther()
          : undefined
        if (shared !== undefined) return shared.run(statement)
        return Effect.catchIf(preferred.run(statement), (error) => isCrowded(asSqlError(error)), (error) => {
          logins.backendRefusedMs = preferred.sharesSinceMs = performance.now()
          return openOther()?.run(statement) ?? Effect.fail(error)
        })
      })
  }
}

const own = (logins: Logins): Effect.Effect<ServerConnections, never, Scope.Scope> =>
  Effect.gen(function* () {
    const congestion = new Congestion(steadyMs(yield* Clock.Clock))
    // A change that is late says nothing about other connections, since it may have waited for a lock.
    const onReplaced = (lostSinceMs: number): void => {
      logins.lostSinceMs = Math.max(logins.lostSinceMs, lostSinceMs)
      logins.replaced.emit()
      if (changes.isIdle) fork(slotOfChanges.giveUpIfSilent())
    }
    const slotOfRenewals = yield* SessionSlot.make(logins, { mayListen: true })
    const renewals = new OwnConnection(slotOfRenewals, congestion, onReplaced)
    const listening = { operation: "listen to notifications", limitMs: LISTEN_MS_MAX }
    const slotOfChanges = yield* SessionSlot.make(logins)
    const changes = new OwnConnection(slotOfChanges, congestion)
    const reads = new OwnConnection(yield* SessionSlot.make(logins), congestion, (lostSinceMs) => {
      // If a renewal has been answered meanwhile, the read was only slow.
      if (slotOfRenewals.answeredMs < lostSinceMs) onReplaced(lostSinceMs)
    })
    const fork = Effect.runForkWith(yield* Effect.context<never>())
    logins.storesRefused.listen(() => {
      const all = [reads, changes, renewals]
      for (const one of all) one.sharesSinceMs = performance.now()
      const surplus = all.filter(({ isOpen }) => isOpen).slice(0, -1).find(({ isIdle }) => isIdle)
      if (surplus !== undefined) fork(surplus.close())
    })
    // Changes can wait for locks, so they and the renewals share a connection only as the last resort.
    return {
      changes: orShared(logins, changes, [reads, renewals]),
      reads: orShared(logins, reads, [changes, renewals]),
      renewals: orShared(logins, renewals, [reads, changes]),
      listen: (channel) => renewals.use(listening, (session) => session.listen(channel)),
      isOwn: (processId) => slotOfChanges.current?.processId === processId
    }
  })

/** Connects to an address, or to the primary among several. */
export const connectionsTo = (
  addresses: ReadonlyArray<PostgresAddress>,
  ssl?: PostgresSsl | boolean
): Effect.Effect<ServerConnections, InvalidInput | PostgresError, Scope.Scope> =>
  serversAt(addresses, ssl).pipe(Effect.flatMap(Logins.make), Effect.flatMap(own))

// ---- a client of the user

const isOfSqlPg = (client: SqlClient.SqlClient): client is SqlClient.SqlClient & { readonly config: PgConfig } =>
  "listen" in client && "config" in client

/** Uses a client of the user: its configuration if it is of `@effect/sql-pg` or `layerSqlClient`, otherwise its pool. */
export const connectionsOf = (
  client: SqlClient.SqlClient
): Effect.Effect<ServerConnections, PostgresError, Scope.Scope> => {
  if (isOfSqlPg(client)) {
    return Effect.flatMap(Logins.make([{ label: "", configs: [Effect.succeed(client.config)] }]), own)
  }
  const logins = loginsOfClients.get(client)
  return logins === undefined ? shared(client) : own(logins)
}

const shared = (client: SqlClient.SqlClient): Effect.Effect<ServerConnections, never, Scope.Scope> =>
  Effect.map(Effect.scope, (scope) => {
    const plain = client.withoutTransforms()
    const run: ServerConnection["run"] = (statement) => {
      const { limitMs, operation, params, sql } = statement
      const answered = plain.unsafe<PgRow>(sql, params).pipe(
        Effect.mapError((error) => toError(operation, error)),
        Effect.timeoutOrElse({ duration: ABANDONED_MS_MAX, orElse: () => Effect.fail(timedOut(statement)) }),
        // each poll and renewal would be a trace
        Effect.withTracerEnabled(false),
        // a transaction of the caller's own doesn't include what the store does
        Effect.updateContext((context: Context.Context<never>) =>
          Context.omit(plain.transactionService)(context as Context.Context<SqlClient.TransactionConnection>)
        )
      )
      return Effect.flatMap(Effect.forkIn(answered, scope), Fiber.join).pipe(
        Effect.timeoutOrElse({ duration: limitMs, orElse: () => Effect.fail(timedOut(statement)) })
      )
    }
    const connection = { run: repeating(run) }
    return { changes: connection, reads: connection, renewals: connection, listen: undefined }
  })

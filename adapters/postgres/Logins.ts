/**
 * Opens sessions for the slots of a node (`SessionSlot.ts`).
 *
 * PostgreSQL doesn't notice a closed connection while its session waits for a standby or a lock, and doesn't notice a
 * connection that the network has lost. Such a session is an _orphan_. Before a slot gets a new session, a spare
 * connection therefore checks that the slot's previous session is gone. After a failover, the new primary has no
 * orphans.
 */
import { Deferred, Effect, Exit, Latch, Scope, Semaphore } from "effect"
import { Signal } from "../../src/util/concurrency/signal.ts"
import type { CurrentServer } from "./CurrentServer.ts"
import { openReadCommitted } from "./dialling.ts"
import { loadPg, type PgConfig, type PgModule } from "./driver.ts"
import { findOrphans, queryWithTimeout, retag, terminateAbandoned } from "./orphanedSessions.ts"
import { CONFIGURE_IF_DIRECT, PREPARED_STATEMENTS_MAX } from "./planCaching.ts"
import { PostgresError } from "./PostgresError.ts"
import type { PgServer } from "./servers.ts"
import { type Login, newTag } from "./TaggedSession.ts"

const CONNECT_MS_MAX = 5000
/**
 * The server's own limit on the size of a message. The driver's default of 16 MiB applies only to reading, so a node
 * could write a value that it can't read back.
 */
const MESSAGE_BYTES_MAX = 2 ** 30
const ORPHAN_CHECK_INTERVAL_MS = 100
/**
 * While a login gets no response, further attempts begin at this interval. Each of them times out after twice this
 * time.
 */
const ATTEMPT_INTERVAL_MS = 750
/**
 * How many checks may find that a slot's previous session still exists on the server before the slot's login fails. The
 * connection that runs the checks is replaced after as many checks, because the primary may have changed.
 */
const ORPHAN_CHECKS_MAX = 10

const withSessionSettings = (config: PgConfig, expectsPooler: boolean): PgConfig => ({
  applicationName: "sworm",
  connectTimeout: CONNECT_MS_MAX,
  keepAlive: "5 seconds",
  ...config,
  // With this setting, the driver doesn't cancel an interrupted statement.
  multiplex: true,
  // The driver prepares `LISTEN` whenever it has a cache, which would leave statements in a pooler's sessions.
  preparedStatementCacheSize: expectsPooler ? 0 : PREPARED_STATEMENTS_MAX,
  maxMessageSize: MESSAGE_BYTES_MAX,
  types: undefined
})

type PendingLogin = Effect.Effect<Login, PostgresError>

interface WaitingSlot {
  readonly login: Deferred.Deferred<PendingLogin>
  orphanChecks: number
}

const orphanError = (waitEvent: string): PostgresError =>
  new PostgresError({
    reason: "Timeout",
    operation: "connect",
    detail: `the server is still busy with a statement that this node has given up (${waitEvent})`
  })

/**
 * Opens the database sessions of a node, one for each `SessionSlot`. Also carries the signals by which the backend's
 * connections and the stores' pool tell each other about rejected logins and lost connections.
 */
export class Logins {
  /** When the server last rejected a login of the backend for lack of connections, by `performance.now()`. */
  backendRejectedMs: number = -Infinity
  /** Emitted when the stores have no session, and the server rejects their login for lack of connections. */
  readonly storesRejected: Signal = new Signal()
  /** When the node sent the latest statement that was lost with its connection, by `performance.now()`. */
  lostSinceMs: number = -Infinity
  /**
   * Emitted when a connection has turned out to be dead. Other connections that have had no response since
   * `lostSinceMs` are probably dead, too.
   */
  readonly connectionLost: Signal = new Signal()
  readonly current: CurrentServer
  readonly #pg: PgModule
  readonly #scope: Scope.Scope
  /** Limits the overlapping login attempts of all slots together. */
  readonly #extraAttemptPermits = Semaphore.makeUnsafe(2)
  readonly #spareTag = newTag()
  /**
   * The connection slots that wait until the server has ended their previous session, by the tag that identifies the
   * slot's statements.
   */
  readonly #waitingSlots = new Map<string, WaitingSlot>()
  readonly #hasWaitingSlots = Latch.makeUnsafe(false)
  /** Whether the last login reached a connection pooler rather than the server itself. */
  #isBehindPooler = false

  private constructor(pg: PgModule, current: CurrentServer, scope: Scope.Scope) {
    this.#pg = pg
    this.current = current
    this.#scope = scope
  }

  static make(current: CurrentServer): Effect.Effect<Logins, PostgresError, Scope.Scope> {
    return Effect.gen(function* () {
      const logins = new Logins(yield* loadPg, current, yield* Effect.scope)
      yield* Effect.forkScoped(Effect.forever(logins.#hasWaitingSlots.whenOpen(logins.#serveWaitingSlots())))
      return logins
    })
  }

  /** Reports that a statement that was sent at `sentMs` has been lost with its connection. */
  reportLoss(sentMs: number): void {
    this.lostSinceMs = Math.max(this.lostSinceMs, sentMs)
    this.connectionLost.emit()
  }

  /**
   * Opens the first session of a `SessionSlot`. No earlier session of the slot can be left on the server, so nothing is
   * checked.
   */
  first(tag: string): PendingLogin {
    return Effect.suspend(() => this.#open(this.current.servers, tag))
  }

  /**
   * Opens a replacement session for a `SessionSlot`, once the primary has ended the slot's previous session, which
   * `tag` identifies. Leftover sessions of other slots don't delay the login.
   */
  next(tag: string): PendingLogin {
    return Effect.suspend(() => {
      const login = Deferred.makeUnsafe<PendingLogin>()
      this.#waitingSlots.set(tag, { login, orphanChecks: 0 })
      this.#hasWaitingSlots.openUnsafe()
      return Effect.flatten(Effect.onInterrupt(Deferred.await(login), () => this.#resolveSlot(tag, Effect.interrupt)))
    })
  }

  /**
   * Logs in with up to three overlapping attempts. An attempt that begins during a failover may hang although the new
   * primary is available, but a slow attempt must not be aborted early. Only the first attempt can fail the login.
   */
  #open(servers: ReadonlyArray<PgServer>, tag: string): PendingLogin {
    return Effect.suspend(() => {
      const openedLogins: Array<Login> = []
      let attempts = 0
      // Each attempt begins with a different server, because the first server may be the unresponsive one.
      const attempt = Effect.suspend(() => {
        const serverIndex = attempts++ % servers.length
        const login = this.#attempt([...servers.slice(serverIndex), ...servers.slice(0, serverIndex)], tag)
        return Effect.tap(login, (opened) => Effect.sync(() => openedLogins.push(opened)))
      })
      const timedAttempt = Effect.timeout(Effect.catch(attempt, () => Effect.never), 2 * ATTEMPT_INTERVAL_MS)
      const extraAttempts = Effect.eventually(
        Effect.andThen(Effect.yieldNow, this.#extraAttemptPermits.withPermit(timedAttempt))
      )
      const firstLogin = Effect.raceAllFirst([
        attempt,
        Effect.delay(extraAttempts, ATTEMPT_INTERVAL_MS),
        Effect.delay(extraAttempts, 2 * ATTEMPT_INTERVAL_MS)
      ])
      return Effect.onExit(firstLogin, (exit) => {
        const surplusLogins = openedLogins.filter((login) => exit._tag === "Failure" || login !== exit.value)
        return Effect.forEach(surplusLogins, ({ close }) => close, { discard: true })
      })
    })
  }

  #attempt(servers: ReadonlyArray<PgServer>, tag: string): PendingLogin {
    return Effect.flatMap(Scope.fork(this.#scope), (scope) => {
      const close = Scope.close(scope, Exit.void)
      const login = Effect.gen({ self: this }, function* () {
        const expectsPooler = this.#isBehindPooler
        const { session: driver, term } = yield* openReadCommitted(
          { pg: this.#pg, current: this.current },
          servers,
          (config) => withSessionSettings(config, expectsPooler),
          tag
        )
        const directRows = yield* queryWithTimeout(
          driver,
          tag + CONFIGURE_IF_DIRECT,
          [String(driver.processId)],
          "connect"
        )
        this.#isBehindPooler = directRows.length === 0
        if (this.#isBehindPooler && !expectsPooler) return yield* Effect.andThen(close, this.#attempt(servers, tag))
        return { driver, close, isDirect: directRows.length > 0, term }
      })
      return Effect.onError(Scope.provide(login, scope), () => close)
    })
  }

  #resolveSlot(tag: string, login: PendingLogin): Effect.Effect<unknown> {
    const slot = this.#waitingSlots.get(tag)
    this.#waitingSlots.delete(tag)
    if (this.#waitingSlots.size === 0) this.#hasWaitingSlots.closeUnsafe()
    return slot === undefined ? Effect.void : Deferred.succeed(slot.login, login)
  }

  /**
   * Opens one spare connection, and uses it to check repeatedly whether the server has ended the previous sessions of
   * the waiting slots.
   */
  #serveWaitingSlots(): Effect.Effect<unknown> {
    const serveSlots = Effect.gen({ self: this }, function* () {
      const spare = yield* this.#open(this.current.servers, this.#spareTag)
      // Abandoned transactions are terminated first, because the waiting slots may have timed out on locks that a lost
      // node still holds.
      yield* Effect.onError(terminateAbandoned(spare.driver, this.#spareTag), () => spare.close)
      for (let checks = 0; checks < ORPHAN_CHECKS_MAX && this.#waitingSlots.size > 0; checks++) {
        if (yield* Effect.onError(this.#admitSlots(spare), () => spare.close)) return
        yield* Effect.sleep(ORPHAN_CHECK_INTERVAL_MS)
      }
      // The pause after closing the spare connection gives the server time to end its session.
      yield* Effect.andThen(spare.close, Effect.sleep(ORPHAN_CHECK_INTERVAL_MS))
    })
    return Effect.catchCause(
      serveSlots,
      (cause) =>
        Effect.forEach([...this.#waitingSlots.keys()], (tag) => this.#resolveSlot(tag, Effect.failCause(cause)))
    )
  }

  /**
   * Lets each waiting slot log in if the server has ended the slot's previous session. The last waiting slot takes over
   * the spare connection instead of opening a new one. Returns `true` if the spare connection was taken over.
   */
  #admitSlots(spare: Login): Effect.Effect<boolean, PostgresError> {
    return Effect.gen({ self: this }, function* () {
      const slots = [...this.#waitingSlots]
      const orphans = yield* findOrphans(spare.driver, this.#spareTag, slots.map(([tag]) => tag))
      const primary = { label: "", configs: [Effect.succeed(spare.driver.config)] }
      for (const [tag, slot] of slots) {
        const waitEvent = orphans.get(tag)
        if (waitEvent !== undefined) {
          if (++slot.orphanChecks >= ORPHAN_CHECKS_MAX) {
            yield* this.#resolveSlot(tag, Effect.fail(orphanError(waitEvent)))
          }
        } else if (this.#waitingSlots.size === 1 && this.#waitingSlots.has(tag)) {
          // The spare session gets the slot's tag. With its old tag, the next check would take it for a leftover
          // session and terminate it.
          yield* retag(spare.driver, tag)
          return yield* Effect.as(this.#resolveSlot(tag, Effect.succeed(spare)), true)
        } else yield* this.#resolveSlot(tag, this.#open([primary], tag))
      }
      return false
    })
  }
}

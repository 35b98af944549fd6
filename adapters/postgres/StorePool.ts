/**
 * The connection pool of the SQL store. Each connection is in a `SessionSlot`, so a closed
 * connection counts against the pool's size until the server has ended its session. The pool shrinks to one session
 * when the other sessions are idle, or when the backend can't get a connection.
 */
import { Effect, Latch, type Scope, Semaphore } from "effect"
import type { SqlError } from "effect/sql"
import { clearInterval, setInterval } from "node:timers"
import { RateLimit } from "../../src/util/time/rateLimit.ts"
import { RESPONSE_MS_MAX } from "../sql/client.ts"
import { failureOf, isConnectionLost } from "../sql/errors.ts"
import type { Reserve, StoreConnection, StoreConnections } from "../sql/storeConnections.ts"
import type { Logins } from "./Logins.ts"
import { TERMINATE_ABANDONED_SQL } from "./orphanedSessions.ts"
import { sqlStateOf } from "./PostgresError.ts"
import { asSqlError, isTooManyConnections, NO_RESPONSE_MS_MAX, READ_ONLY } from "./primaryPool.ts"
import { SessionSlot } from "./SessionSlot.ts"
import type { TaggedSession } from "./TaggedSession.ts"

/** The size of the pool: one session each for writing snapshots, writing names, reading snapshots and reading names. */
const SLOT_COUNT = 4
/**
 * After a login has failed, the pool opens no further session for this long, and requests share the sessions that are
 * open.
 */
const LOGIN_PAUSE_MS = 1000
/** How often a node whose writes time out on locks terminates abandoned transactions. */
const END_ABANDONED_INTERVAL_MS = 2000

/** A session that has been unused for this long is closed, unless it is the last one. */
const IDLE_MS = 10_000
/** How often the pool checks for idle sessions and overdue responses. */
const SWEEP_INTERVAL_MS = 1000
/**
 * How long the pool stays at one session after the server has rejected a login of the backend. The backend retries
 * within this time.
 */
const YIELD_TO_BACKEND_MS = 10_000

/**
 * After the node has found one of its connections dead, a session of this pool that is in use gets this long to
 * respond before it is closed too.
 */
const RESPONSE_GRACE_MS = 200

const endsSession = (error: SqlError.SqlError): boolean =>
  sqlStateOf(error) === undefined || isConnectionLost(failureOf(error)) ||
  Object(error.reason.cause).severityUnlocalized === "FATAL"

/**
 * A session that the pool has lent to one request for its exclusive use. The session runs one statement or batch at a
 * time.
 */
class SessionLoan implements StoreConnection {
  readonly slot: SessionSlot
  readonly session: TaggedSession
  /** When the oldest statement without a response was sent, or `undefined` if no response is pending. */
  pendingSinceMs: number | undefined
  isBroken = false
  isReadOnly = false
  hasLockTimeout = false
  /** Whether the pool has closed the session because it did not respond in time. */
  isOverdue = false

  constructor(slot: SessionSlot, session: TaggedSession) {
    this.slot = slot
    this.session = session
  }

  query(sql: string, params: ReadonlyArray<unknown>): ReturnType<TaggedSession["query"]> {
    return this.#trackResponse(this.session.query(sql, params))
  }

  batch(statements: Parameters<TaggedSession["batch"]>[0]): ReturnType<TaggedSession["batch"]> {
    return this.#trackResponse(this.session.batch(statements))
  }

  #trackResponse<A>(run: Effect.Effect<A, SqlError.SqlError>): Effect.Effect<A, SqlError.SqlError> {
    return Effect.suspend(() => {
      this.pendingSinceMs ??= performance.now()
      return Effect.flatMap(Effect.result(run), (result) => {
        this.pendingSinceMs = undefined
        this.slot.lastResponseMs = performance.now()
        this.isBroken ||= result._tag === "Failure" && endsSession(result.failure)
        this.isReadOnly ||= result._tag === "Failure" && sqlStateOf(result.failure) === READ_ONLY
        this.hasLockTimeout ||= result._tag === "Failure" && result.failure.reason._tag === "LockTimeoutError"
        return Effect.fromResult(result)
      })
    })
  }
}

/** Lends sessions to the requests of the stores, in the order of their arrival. */
export class StorePool {
  readonly #slots: ReadonlyArray<SessionSlot>
  readonly #scope: Scope.Scope
  readonly #logins: Logins
  /** The session slots that no request is using, each with the time at which it was last used. */
  readonly #freeSlots: Map<SessionSlot, number>
  readonly #sessionReturned = Latch.makeUnsafe(false)
  /** Queues the waiting requests, so that only the first request tries to get a session. */
  readonly #requestQueue = Semaphore.makeUnsafe(1)
  /**
   * The sessions that `queryIfFree` is using. Its statements have no timers of their own, so the pool checks them for
   * timeouts periodically.
   */
  readonly #timedLoans = new Set<SessionLoan>()
  /** The number of requests in the queue, which `queryIfFree` must not overtake. */
  #queuedRequests = 0
  readonly #endAbandonedLimit = new RateLimit(END_ABANDONED_INTERVAL_MS, () => performance.now())
  /** Counts the calls of `release`. A session that was lent before the latest call is closed when it is returned. */
  #releaseCount = 0

  private constructor(logins: Logins, slots: ReadonlyArray<SessionSlot>, scope: Scope.Scope) {
    this.#slots = slots
    this.#scope = scope
    this.#logins = logins
    this.#freeSlots = new Map(slots.map((slot) => [slot, 0]))
  }

  static make(logins: Logins): Effect.Effect<StorePool, never, Scope.Scope> {
    return Effect.gen(function* () {
      const slots = yield* Effect.replicateEffect(SessionSlot.make(logins), SLOT_COUNT)
      const pool = new StorePool(logins, slots, yield* Effect.scope)
      const fork = Effect.runForkWith(yield* Effect.context<never>())
      // Idle time is measured in real time, even if the program uses a test clock.
      const timer = setInterval(
        () => fork(Effect.andThen(pool.#closeOverdue(), () => pool.#shrink())),
        SWEEP_INTERVAL_MS
      )
        .unref()
      yield* Effect.addFinalizer(() => Effect.sync(() => clearInterval(timer)))
      logins.connectionLost.listen(() => void fork(pool.#closeUnresponsive()))
      return pool
    })
  }

  readonly reserve: Reserve = Effect.acquireUseRelease(
    Effect.sync(() => this.#queuedRequests++),
    () => this.#requestQueue.withPermit(Effect.suspend(() => this.#acquire())),
    () => Effect.sync(() => this.#queuedRequests--)
  )

  readonly queryIfFree: StoreConnections["queryIfFree"] = (sql, params) =>
    Effect.uninterruptibleMask((restore) => {
      const loan = this.#queuedRequests === 0 ? this.#lendFreeSession() : undefined
      if (loan === undefined) return Effect.undefined
      const releaseCount = this.#releaseCount
      this.#timedLoans.add(loan)
      const rows = Effect.mapError(loan.query(sql, params), (error) => loan.isOverdue ? "no response" as const : error)
      return Effect.onExit(restore(rows), () => {
        this.#timedLoans.delete(loan)
        return this.#endLoan(loan, releaseCount)
      })
    })

  /** Closes the free connections now, and the lent connections when they are returned. */
  readonly release: Effect.Effect<void> = Effect.suspend(() => {
    this.#releaseCount++
    return Effect.all([...this.#freeSlots.keys()].map((slot) => slot.closeSession(slot.current)), { discard: true })
  })

  get #isYieldingToBackend(): boolean {
    return performance.now() - this.#logins.backendRejectedMs < YIELD_TO_BACKEND_MS
  }

  /** The slots that have a session. The first of them stays open when the pool shrinks. */
  get #openSlots(): ReadonlyArray<SessionSlot> {
    return this.#slots.filter(({ current }) => current !== undefined)
  }

  /** Closes one free session that the pool can do without. */
  #shrink(): Effect.Effect<void> {
    const usedBeforeMs = performance.now() - (this.#isYieldingToBackend ? 0 : IDLE_MS)
    const surplusSlot = this.#openSlots.slice(1).find((slot) => (this.#freeSlots.get(slot) ?? Infinity) <= usedBeforeMs)
    return surplusSlot?.closeSession(surplusSlot.current) ?? Effect.void
  }

  /**
   * Closes the connections that don't respond. After a silent failover, a statement would otherwise wait on its dead
   * connection until its own, much longer timeout.
   */
  #closeUnresponsive(): Effect.Effect<void> {
    const closeIfUnresponsive = (slot: SessionSlot): Effect.Effect<void> =>
      this.#freeSlots.has(slot)
        ? slot.closeIfUnresponsive()
        : Effect.flatMap(Effect.sleep(RESPONSE_GRACE_MS), () => slot.closeIfUnresponsive())
    return Effect.forEach(this.#openSlots, closeIfUnresponsive, { concurrency: "unbounded", discard: true })
  }

  /** Closes the sessions whose responses are overdue, which fails their statements. */
  #closeOverdue(): Effect.Effect<void> {
    const overdueLoans = [...this.#timedLoans].filter(({ pendingSinceMs = Infinity }) =>
      performance.now() - pendingSinceMs >= RESPONSE_MS_MAX
    )
    if (overdueLoans.length === 0) return Effect.void
    for (const loan of overdueLoans) loan.isOverdue = true
    // The other sessions are closed as well, because they lead to the same unresponsive server.
    return Effect.all([this.release, ...overdueLoans.map(({ session, slot }) => slot.closeSession(session))], {
      discard: true
    })
  }

  /** Lends an open session, if one is free. Requests prefer the first sessions, so that the others become idle. */
  #lendFreeSession(): SessionLoan | undefined {
    const slot = this.#openSlots.slice(0, this.#isYieldingToBackend ? 1 : SLOT_COUNT).find((slot) =>
      this.#freeSlots.has(slot)
    )
    if (slot === undefined) return undefined
    this.#freeSlots.delete(slot)
    slot.verifyAfterPause()
    return new SessionLoan(slot, slot.current!)
  }

  #acquire(): Reserve {
    return Effect.uninterruptibleMask((restore) => {
      const loan = this.#lendFreeSession()
      if (loan === undefined) {
        this.#sessionReturned.closeUnsafe()
        return restore(
          Effect.andThen(Effect.raceFirst(this.#sessionReturned.await, this.#openSession()), () => this.#acquire())
        )
      }
      const releaseCount = this.#releaseCount
      return Effect.as(Effect.addFinalizer(() => this.#endLoan(loan, releaseCount)), loan)
    })
  }

  /**
   * Opens another session, or pauses if the pool must not grow now. Fails only if there is no open session to wait for.
   */
  #openSession(): Effect.Effect<unknown, SqlError.SqlError> {
    if (this.#isYieldingToBackend && this.#openSlots.length > 0) return Effect.sleep(LOGIN_PAUSE_MS)
    const [slot] = this.#freeSlots.keys()
    if (slot === undefined) return Effect.never
    const hasOpenSession = (): boolean => this.#openSlots.length > 0
    const pauseMs = Math.max(...this.#slots.map(({ loginFailedMs }) => loginFailedMs)) + LOGIN_PAUSE_MS -
      performance.now()
    if (pauseMs > 0 && hasOpenSession()) return Effect.sleep(pauseMs)
    // The slot moves to the end of the map, so that the next login tries another slot. This slot's login may be blocked
    // until the server has ended its previous session.
    this.#freeSlots.delete(slot)
    this.#freeSlots.set(slot, performance.now())
    return Effect.catch(slot.session, (error) => {
      if (hasOpenSession()) return Effect.void
      if (isTooManyConnections(asSqlError(error))) this.#logins.storesRejected.emit()
      return Effect.fail(asSqlError(error))
    })
  }

  #endLoan(loan: SessionLoan, releaseCount: number): Effect.Effect<unknown> {
    if (loan.isReadOnly) this.#logins.current.leave(loan.session.term)
    // If the caller was interrupted while its statement is still running, the session returns to the pool only after a
    // trivial query has shown that the statement has finished.
    if (loan.pendingSinceMs !== undefined) return this.#returnToPoolAfter("SELECT 1", loan, releaseCount)
    if (loan.hasLockTimeout && this.#endAbandonedLimit.take("")) {
      return this.#returnToPoolAfter(TERMINATE_ABANDONED_SQL, loan, releaseCount)
    }
    return this.#returnToPool(loan, releaseCount)
  }

  #returnToPoolAfter(sql: string, loan: SessionLoan, releaseCount: number): Effect.Effect<unknown> {
    const nowMs = performance.now()
    const response = Effect.timeout(loan.query(sql, []), (loan.pendingSinceMs ?? nowMs) + NO_RESPONSE_MS_MAX - nowMs)
    return Effect.forkIn(
      Effect.andThen(Effect.ignore(response), () => this.#returnToPool(loan, releaseCount)),
      this.#scope
    )
  }

  #returnToPool(
    { pendingSinceMs, isBroken, session, slot }: SessionLoan,
    releaseCount: number
  ): Effect.Effect<unknown> {
    const markFree = Effect.sync(() => {
      this.#freeSlots.set(slot, performance.now())
      this.#sessionReturned.openUnsafe()
    })
    if (releaseCount !== this.#releaseCount || session !== slot.current) {
      return Effect.andThen(slot.closeSession(session), markFree)
    }
    // If this session has failed, the other sessions are closed as well, because they lead to the same server.
    return isBroken || pendingSinceMs !== undefined
      ? Effect.all([this.release, slot.closeSession(session), markFree])
      : markFree
  }
}

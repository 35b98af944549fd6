/**
 * The stores' own connections: a pool of slots, so that a session counts until the server has ended it. The pool shrinks to one
 * session when the others are idle, or when the backend lacks a connection.
 */
import { Effect, Latch, type Scope, Semaphore } from "effect"
import type { SqlError } from "effect/sql"
import { clearInterval, setInterval } from "node:timers"
import { RateLimit } from "../../src/util/rateLimit.ts"
import { RESPONSE_MS_MAX } from "../sql/client.ts"
import { failureOf, isConnectionLost } from "../sql/errors.ts"
import type { Reserve, StoreConnection, StoreConnections } from "../sql/reserving.ts"
import type { Logins } from "./Logins.ts"
import { END_ABANDONED } from "./orphans.ts"
import { codeOf } from "./PostgresError.ts"
import { asSqlError, isCrowded, READ_ONLY, SILENT_MS } from "./primaryPool.ts"
import type { TaggedSession } from "./TaggedSession.ts"
import { SessionSlot } from "./SessionSlot.ts"

/** For writes of snapshots and of names, and for reads of both. */
const SLOTS = 4
/** After a login has failed, requests share the open sessions for this long. */
const LOGIN_PAUSE_MS = 1000
/** How often a node whose writes meet locks looks for abandoned transactions. */
const UNLOCK_EVERY_MS = 2000

/** A session that has been unused for this long is closed, unless it is the last one. */
const IDLE_MS = 10_000
/** How often the pool looks for idle sessions and for overdue answers. */
const SWEEP_EVERY_MS = 1000
/** How long the pool stays at one session after the server has refused the backend. The backend tries again sooner. */
const YIELD_MS = 10_000

/** The time in which a session that is in use can still show that it works. */
const GRACE_MS = 200

const endsSession = (error: SqlError.SqlError): boolean =>
  [undefined, READ_ONLY].includes(codeOf(error)) || isConnectionLost(failureOf(error)) ||
  Object(error.reason.cause).severityUnlocalized === "FATAL"

/** One use of a session, for one statement or batch at a time. */
class Loan implements StoreConnection {
  readonly slot: SessionSlot
  readonly session: TaggedSession
  /** When the first statement after the last answer was sent. */
  askedMs: number | undefined
  isBroken = false
  hasMetLock = false
  /** Whether the pool has closed the session because it has not answered in time. */
  isOverdue = false

  constructor(slot: SessionSlot, session: TaggedSession) {
    this.slot = slot
    this.session = session
  }

  query(sql: string, params: ReadonlyArray<unknown>): ReturnType<TaggedSession["query"]> {
    return this.#observed(this.session.query(sql, params))
  }

  batch(statements: Parameters<TaggedSession["batch"]>[0]): ReturnType<TaggedSession["batch"]> {
    return this.#observed(this.session.batch(statements))
  }

  #observed<A>(run: Effect.Effect<A, SqlError.SqlError>): Effect.Effect<A, SqlError.SqlError> {
    return Effect.suspend(() => {
      this.askedMs ??= performance.now()
      return Effect.flatMap(Effect.result(run), (result) => {
        this.askedMs = undefined
        this.slot.answeredMs = performance.now()
        this.isBroken ||= result._tag === "Failure" && endsSession(result.failure)
        this.hasMetLock ||= result._tag === "Failure" && result.failure.reason._tag === "LockTimeoutError"
        return Effect.fromResult(result)
      })
    })
  }
}

export class StorePool {
  readonly #slots: ReadonlyArray<SessionSlot>
  readonly #scope: Scope.Scope
  readonly #logins: Logins
  /** The slots without a loan, each with the time at which it was last used. */
  readonly #free: Map<SessionSlot, number>
  readonly #returned = Latch.makeUnsafe(false)
  /** Only the first of the waiting requests looks for a session. */
  readonly #line = Semaphore.makeUnsafe(1)
  /** The loans of `queryIfFree`, whose time limit the pool enforces. */
  readonly #timed = new Set<Loan>()
  /** The number of requests in the line, which `queryIfFree` must not overtake. */
  #queued = 0
  readonly #unlocks = new RateLimit(UNLOCK_EVERY_MS, () => performance.now())
  /** Counts the calls of `release`, which also close the sessions that were in use. */
  #releases = 0

  private constructor(logins: Logins, slots: ReadonlyArray<SessionSlot>, scope: Scope.Scope) {
    this.#slots = slots
    this.#scope = scope
    this.#logins = logins
    this.#free = new Map(slots.map((slot) => [slot, 0]))
  }

  static make(logins: Logins): Effect.Effect<StorePool, never, Scope.Scope> {
    return Effect.gen(function* () {
      const slots = yield* Effect.replicateEffect(SessionSlot.make(logins), SLOTS)
      const pool = new StorePool(logins, slots, yield* Effect.scope)
      const fork = Effect.runForkWith(yield* Effect.context<never>())
      // Connections are idle in real time, whichever clock the program has.
      const timer = setInterval(() => fork(Effect.andThen(pool.#closeOverdue(), () => pool.#shrink())), SWEEP_EVERY_MS)
        .unref()
      yield* Effect.addFinalizer(() => Effect.sync(() => clearInterval(timer)))
      logins.replaced.listen(() => void fork(pool.#replaceSilent()))
      return pool
    })
  }

  readonly reserve: Reserve = Effect.acquireUseRelease(
    Effect.sync(() => this.#queued++),
    () => this.#line.withPermit(Effect.suspend(() => this.#take())),
    () => Effect.sync(() => this.#queued--)
  )

  readonly queryIfFree: StoreConnections["queryIfFree"] = (sql, params) =>
    Effect.uninterruptibleMask((restore) => {
      const loan = this.#queued === 0 ? this.#lend() : undefined
      if (loan === undefined) return Effect.undefined
      const releases = this.#releases
      this.#timed.add(loan)
      const rows = Effect.mapError(loan.query(sql, params), (error) => loan.isOverdue ? "no response" as const : error)
      return Effect.onExit(restore(rows), () => {
        this.#timed.delete(loan)
        return this.#end(loan, releases)
      })
    })

  /** Closes the connections, once they are free. */
  readonly release: Effect.Effect<void> = Effect.suspend(() => {
    this.#releases++
    return Effect.all([...this.#free.keys()].map((slot) => slot.giveUp(slot.current)), { discard: true })
  })

  get #yieldsToBackend(): boolean {
    return performance.now() - this.#logins.backendRefusedMs < YIELD_MS
  }

  /** The slots with a session. The first one is kept when the pool shrinks. */
  get #open(): ReadonlyArray<SessionSlot> {
    return this.#slots.filter(({ current }) => current !== undefined)
  }

  /** Closes one free session that the pool can do without. */
  #shrink(): Effect.Effect<void> {
    const usedBeforeMs = performance.now() - (this.#yieldsToBackend ? 0 : IDLE_MS)
    const surplus = this.#open.slice(1).find((slot) => (this.#free.get(slot) ?? Infinity) <= usedBeforeMs)
    return surplus?.giveUp(surplus.current) ?? Effect.void
  }

  /** After a silent failover, a statement would wait on its dead connection until its own, much longer limit. */
  #replaceSilent(): Effect.Effect<void> {
    const replace = (slot: SessionSlot): Effect.Effect<void> =>
      this.#free.has(slot) ? slot.giveUpIfSilent() : Effect.flatMap(Effect.sleep(GRACE_MS), () => slot.giveUpIfSilent())
    return Effect.forEach(this.#open, replace, { concurrency: "unbounded", discard: true })
  }

  /** Closes the sessions whose answers are overdue, which fails their statements. */
  #closeOverdue(): Effect.Effect<void> {
    const overdue = [...this.#timed].filter(({ askedMs = Infinity }) => performance.now() - askedMs >= RESPONSE_MS_MAX)
    if (overdue.length === 0) return Effect.void
    for (const loan of overdue) loan.isOverdue = true
    // The other sessions lead to the same server.
    return Effect.all([this.release, ...overdue.map(({ session, slot }) => slot.giveUp(session))], { discard: true })
  }

  /** Lends an open session, if one is free. Requests prefer the first sessions, so that the others become idle. */
  #lend(): Loan | undefined {
    const slot = this.#open.slice(0, this.#yieldsToBackend ? 1 : SLOTS).find((slot) => this.#free.has(slot))
    if (slot === undefined) return undefined
    this.#free.delete(slot)
    return new Loan(slot, slot.current!)
  }

  #take(): Reserve {
    return Effect.uninterruptibleMask((restore) => {
      const loan = this.#lend()
      if (loan === undefined) {
        this.#returned.closeUnsafe()
        return restore(Effect.andThen(Effect.raceFirst(this.#returned.await, this.#openOne()), () => this.#take()))
      }
      const releases = this.#releases
      return Effect.as(Effect.addFinalizer(() => this.#end(loan, releases)), loan)
    })
  }

  /** Fails only if there is no open session to wait for. */
  #openOne(): Effect.Effect<unknown, SqlError.SqlError> {
    if (this.#yieldsToBackend && this.#open.length > 0) return Effect.sleep(LOGIN_PAUSE_MS)
    const [slot] = this.#free.keys()
    if (slot === undefined) return Effect.never
    const hasOpen = (): boolean => this.#open.length > 0
    const pauseMs = Math.max(...this.#slots.map(({ failedMs }) => failedMs)) + LOGIN_PAUSE_MS - performance.now()
    if (pauseMs > 0 && hasOpen()) return Effect.sleep(pauseMs)
    // slots take turns, since some may have orphans
    this.#free.delete(slot)
    this.#free.set(slot, performance.now())
    return Effect.catch(slot.session, (error) => {
      if (hasOpen()) return Effect.void
      if (isCrowded(asSqlError(error))) this.#logins.storesRefused.emit()
      return Effect.fail(asSqlError(error))
    })
  }

  #end(loan: Loan, releases: number): Effect.Effect<unknown> {
    // the caller has left, and the session is free once it has answered
    if (loan.askedMs !== undefined) return this.#putBackAfter("SELECT 1", loan, releases)
    if (loan.hasMetLock && this.#unlocks.take("")) return this.#putBackAfter(END_ABANDONED, loan, releases)
    return this.#putBack(loan, releases)
  }

  #putBackAfter(sql: string, loan: Loan, releases: number): Effect.Effect<unknown> {
    const nowMs = performance.now()
    const answered = Effect.timeout(loan.query(sql, []), (loan.askedMs ?? nowMs) + SILENT_MS - nowMs)
    return Effect.forkIn(Effect.andThen(Effect.ignore(answered), () => this.#putBack(loan, releases)), this.#scope)
  }

  #putBack({ askedMs, isBroken, session, slot }: Loan, releases: number): Effect.Effect<unknown> {
    const free = Effect.sync(() => {
      this.#free.set(slot, performance.now())
      this.#returned.openUnsafe()
    })
    if (releases !== this.#releases || session !== slot.current) return Effect.andThen(slot.giveUp(session), free)
    // the other sessions lead to the same server
    return isBroken || askedMs !== undefined ? Effect.all([this.release, slot.giveUp(session), free]) : free
  }
}

/**
 * A session of Sworm's own. Its statements are never cancelled: a cancelled commit that waits for a synchronous standby reports
 * success, and becomes visible, although no standby has it.
 */
import { Effect, Exit, Fiber, type Queue, Scope } from "effect"
import type { SqlError } from "effect/sql"
import type { DriverSession } from "./dialling.ts"
import { PlanExpiry } from "./plans.ts"

export type PgRow = Readonly<Record<string, unknown>>

/** Notifications of a channel. It fails, or is interrupted, when the session ends. */
export type Notifications = Queue.Dequeue<{ readonly payload: string; readonly processId: number }, SqlError.SqlError>

/** An open connection, until `close`. */
export interface Login {
  readonly driver: DriverSession
  /** Whether the connection leads to the server without a pooler, and has the settings of `plans.ts`. */
  readonly isDirect: boolean
  readonly close: Effect.Effect<void>
}

export const TAG_START = "/* sworm "

/** Returns a comment for the start of statements, by which `pg_stat_activity` shows their sender, also behind a pooler. */
export const newTag = (): string => `${TAG_START}${crypto.randomUUID().slice(-12)} */ `

/** Lets the caller leave without interrupting the work. That ends with its connection at the latest. */
const detached = <A, E>(work: Effect.Effect<A, E>): Effect.Effect<A, E> =>
  Effect.flatMap(Effect.forkDetach(work, { startImmediately: true }), Fiber.join)

export class TaggedSession {
  readonly #driver: DriverSession
  readonly #tag: string
  readonly #isPinned: boolean
  readonly #isDirect: boolean
  readonly #expiry = new PlanExpiry(performance.now())
  readonly close: Effect.Effect<void>

  private constructor({ close, driver, isDirect }: Login, tag: string, isPinned: boolean) {
    this.#driver = driver
    this.#tag = tag
    this.#isPinned = isPinned
    this.#isDirect = isDirect
    this.close = close
  }

  /** The driver runs statements beside `LISTEN` only on a pinned connection. The pin lasts as long as the connection. */
  static of(login: Login, tag: string, mayListen: boolean): Effect.Effect<TaggedSession> {
    const driver = mayListen ? Scope.provide(login.driver.pin, Scope.makeUnsafe()) : Effect.succeed(login.driver)
    return Effect.map(driver, (driver) => new TaggedSession({ ...login, driver }, tag, mayListen))
  }

  /** The id of the session's process on the server, as its notifications carry it. */
  get processId(): number {
    return this.#driver.processId
  }

  /** Statements with parameters are prepared, if the session is direct. */
  query(sql: string, params: ReadonlyArray<unknown> = []): Effect.Effect<ReadonlyArray<PgRow>, SqlError.SqlError> {
    const rows = this.#isDirect && params.length > 0
      ? Effect.suspend(() => this.#queryPrepared(sql, params))
      : Effect.map(this.#driver.query(this.#tag + sql, params, false), ({ rows }) => rows)
    // the driver cancels an interrupted statement only on a pinned connection
    return this.#isPinned ? detached(rows) : rows
  }

  #queryPrepared(sql: string, params: ReadonlyArray<unknown>): ReturnType<TaggedSession["query"]> {
    const sinceMs = performance.now()
    const answered = this.#expiry.take(sinceMs)
      ? Effect.map(this.batch([["discard plans", []], [sql, params]]), ([, rows]) => ({ rows: rows! }))
      : this.#driver.query(this.#tag + sql, params)
    return Effect.map(answered, ({ rows }) => {
      this.#expiry.ran(performance.now() - sinceMs)
      return rows
    })
  }

  /** Runs statements without preparing them. That takes one round trip, except with drivers before effect 4.2. */
  batch(
    statements: ReadonlyArray<readonly [sql: string, params: ReadonlyArray<unknown>]>
  ): Effect.Effect<ReadonlyArray<ReadonlyArray<PgRow>>, SqlError.SqlError> {
    const tagged = statements.map(([sql, params]) => ({ sql: this.#tag + sql, params }))
    const results = typeof this.#driver.batch === "function"
      ? this.#driver.batch(tagged)
      : Effect.forEach(tagged, ({ params, sql }) => this.#driver.query(sql, params, false))
    return Effect.map(results, (all) => all.map(({ rows }) => rows))
  }

  listen(channel: string): Effect.Effect<Notifications, SqlError.SqlError, Scope.Scope> {
    return Effect.gen({ self: this }, function* () {
      // `UNLISTEN` waits without a limit for the statement before it
      const scope = yield* Effect.acquireRelease(Scope.make(), (own) => Effect.forkDetach(Scope.close(own, Exit.void)))
      const notifications = yield* detached(Scope.provide(this.#driver.listen(channel), scope))
      // the driver's `LISTEN` has no tag
      yield* this.query("select 1")
      return notifications
    })
  }
}

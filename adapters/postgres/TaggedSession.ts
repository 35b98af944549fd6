/**
 * A session whose statements begin with a tag, which is a SQL comment that identifies their sender. The statements are
 * never cancelled: a cancelled commit that waits for a synchronous standby reports success and becomes visible,
 * although no standby has the commit.
 */
import { Effect, Exit, Fiber, type Queue, Scope } from "effect"
import type { SqlError } from "effect/sql"
import type { DriverSession } from "./driver.ts"
import { PlanExpiry } from "./planCaching.ts"

/** A row of a query's result, by column name. */
export type PgRow = Readonly<Record<string, unknown>>

/** The notifications of a channel. The queue fails, or is interrupted, when the session ends. */
export type Notifications = Queue.Dequeue<{ readonly payload: string; readonly processId: number }, SqlError.SqlError>

/** The result of a login: a connection that stays open until `close` runs. */
export interface Login {
  readonly driver: DriverSession
  /** Whether the connection leads to the server without a pooler, and has the settings of `planCaching.ts`. */
  readonly isDirect: boolean
  /** The term of `CurrentServer` in which the login was admitted. */
  readonly term: number
  readonly close: Effect.Effect<void>
}

/** The common prefix of the tags that Sworm puts before its statements to identify their sender. */
export const TAG_PREFIX = "/* sworm "

/**
 * Returns a unique SQL comment to put before statements. With this tag, `pg_stat_activity` shows the sender of a
 * statement, even behind a pooler.
 */
export const newTag = (): string => `${TAG_PREFIX}${crypto.randomUUID().slice(-12)} */ `

/**
 * Runs `work` in a detached fiber, so that interrupting the caller doesn't cancel the statement. The fiber ends at the
 * latest when its connection closes.
 */
const runDetached = <A, E>(work: Effect.Effect<A, E>): Effect.Effect<A, E> =>
  Effect.flatMap(Effect.forkDetach(work, { startImmediately: true }), Fiber.join)

/**
 * Runs SQL statements on one connection, and prefixes each with a _tag_, an SQL comment by which `pg_stat_activity`
 * shows who has sent it.
 */
export class TaggedSession {
  readonly #driver: DriverSession
  readonly #tag: string
  readonly #isPinned: boolean
  readonly #isDirect: boolean
  readonly #planExpiry = new PlanExpiry(performance.now())
  readonly term: number
  readonly close: Effect.Effect<void>

  private constructor({ close, driver, isDirect, term }: Login, tag: string, isPinned: boolean) {
    this.#driver = driver
    this.#tag = tag
    this.#isPinned = isPinned
    this.#isDirect = isDirect
    this.term = term
    this.close = close
  }

  /**
   * Creates a session on a logged-in connection. With `mayListen`, the connection is pinned, that is, reserved in the
   * driver until it closes, because the driver runs other statements alongside `LISTEN` only on a pinned connection.
   */
  static of(login: Login, tag: string, mayListen: boolean): Effect.Effect<TaggedSession> {
    const driver = mayListen ? Scope.provide(login.driver.pin, Scope.makeUnsafe()) : Effect.succeed(login.driver)
    return Effect.map(driver, (driver) => new TaggedSession({ ...login, driver }, tag, mayListen))
  }

  /** The id of the session's process on the server, as its notifications carry it. */
  get processId(): number {
    return this.#driver.processId
  }

  /** Runs a statement. A statement with parameters is prepared, unless the session goes through a pooler. */
  query(sql: string, params: ReadonlyArray<unknown> = []): Effect.Effect<ReadonlyArray<PgRow>, SqlError.SqlError> {
    const rows = this.#isDirect && params.length > 0
      ? Effect.suspend(() => this.#queryPrepared(sql, params))
      : Effect.map(this.#driver.query(this.#tag + sql, params, false), ({ rows }) => rows)
    // On a pinned connection, the driver would cancel the statement if the caller is interrupted, so the statement runs
    // in a detached fiber.
    return this.#isPinned ? runDetached(rows) : rows
  }

  #queryPrepared(sql: string, params: ReadonlyArray<unknown>): ReturnType<TaggedSession["query"]> {
    const startedMs = performance.now()
    const result = this.#planExpiry.resetIfExpired(startedMs)
      ? Effect.map(this.batch([["discard plans", []], [sql, params]]), ([, rows]) => ({ rows: rows! }))
      : this.#driver.query(this.#tag + sql, params)
    return Effect.map(result, ({ rows }) => {
      this.#planExpiry.addRunTime(performance.now() - startedMs)
      return rows
    })
  }

  /** Runs statements without preparing them. That takes one round trip, except with drivers before effect 4.2. */
  batch(
    statements: ReadonlyArray<readonly [sql: string, params: ReadonlyArray<unknown>]>
  ): Effect.Effect<ReadonlyArray<ReadonlyArray<PgRow>>, SqlError.SqlError> {
    const taggedStatements = statements.map(([sql, params]) => ({ sql: this.#tag + sql, params }))
    const results = typeof this.#driver.batch === "function"
      ? this.#driver.batch(taggedStatements)
      : Effect.forEach(taggedStatements, ({ params, sql }) => this.#driver.query(sql, params, false))
    return Effect.map(results, (batchResults) => batchResults.map(({ rows }) => rows))
  }

  listen(channel: string): Effect.Effect<Notifications, SqlError.SqlError, Scope.Scope> {
    return Effect.gen({ self: this }, function* () {
      // The scope closes in the background, because `UNLISTEN` waits without a timeout for the preceding statement.
      const scope = yield* Effect.acquireRelease(
        Scope.make(),
        (listenScope) => Effect.forkDetach(Scope.close(listenScope, Exit.void))
      )
      const notifications = yield* runDetached(Scope.provide(this.#driver.listen(channel), scope))
      // The driver sends `LISTEN` without this session's tag, so a trivial statement makes `pg_stat_activity` show the
      // tag again.
      yield* this.query("select 1")
      return notifications
    })
  }
}

/** Limits the number of sessions that a node has on the server, including sessions whose connections it has closed. */
import { Context, Effect, Fiber, Scope } from "effect"
import { clearTimeout, setImmediate, setTimeout } from "node:timers"
import type { Logins } from "./Logins.ts"
import type { PostgresError } from "./PostgresError.ts"
import { newTag, TaggedSession } from "./TaggedSession.ts"

/** A session that has been unused for this long may have been dropped by a gateway, without a word to either side. */
const SUSPECT_AFTER_MS = 1000
/** How long such a session has to prove that it is alive. Half of the default `requestTimeout` remains for a new login. */
const PROOF_MS_MAX = 1000

/** Holds at most one session. A slot opens its next session only after the server has ended the previous session. */
export class SessionSlot {
  readonly #logins: Logins
  readonly #scope: Scope.Scope
  readonly #fork: (effect: Effect.Effect<unknown>) => unknown
  readonly #mayListen: boolean
  readonly #tag = newTag()
  /** When a login of this slot last failed, by `performance.now()`. */
  loginFailedMs: number = -Infinity
  /** When this slot's session last responded, by `performance.now()`. */
  lastResponseMs: number = -Infinity
  #wasUsed = false
  #current: TaggedSession | undefined
  #loginFiber: Fiber.Fiber<TaggedSession, PostgresError> | undefined

  private constructor(logins: Logins, context: Context.Context<Scope.Scope>, mayListen: boolean) {
    this.#logins = logins
    this.#scope = Context.get(context, Scope.Scope)
    this.#fork = Effect.runForkWith(context)
    this.#mayListen = mayListen
    logins.current.left.listen(() => this.#closeIfOnFormerServer())
  }

  static make(logins: Logins, { mayListen = false } = {}): Effect.Effect<SessionSlot, never, Scope.Scope> {
    return Effect.acquireRelease(
      Effect.map(Effect.context<Scope.Scope>(), (context) => new SessionSlot(logins, context, mayListen)),
      (slot) => slot.closeSession(slot.current)
    )
  }

  get current(): TaggedSession | undefined {
    return this.#current
  }

  /**
   * Returns the current session, or opens a new session. A login continues even if the waiting request times out,
   * because a node would otherwise never connect to a busy server.
   */
  readonly session: Effect.Effect<TaggedSession, PostgresError> = Effect.withFiber(({ context }) => {
    if (this.#current !== undefined) return Effect.succeed(this.#current)
    if (this.#loginFiber === undefined || this.#loginFiber.pollUnsafe() !== undefined) {
      this.#loginFiber = Fiber.runIn(Effect.runForkWith(context)(this.#open()), this.#scope)
    }
    return Fiber.join(this.#loginFiber)
  })

  #open(): Effect.Effect<TaggedSession, PostgresError> {
    const login = this.#wasUsed ? this.#logins.next(this.#tag) : this.#logins.first(this.#tag)
    this.#wasUsed = true
    return login.pipe(
      Effect.tapError(() => Effect.sync(() => this.loginFailedMs = performance.now())),
      Effect.flatMap((opened) => TaggedSession.of(opened, this.#tag, this.#mayListen)),
      Effect.map((session) => {
        this.lastResponseMs = performance.now()
        this.#current = session
        this.#closeIfOnFormerServer()
        return session
      })
    )
  }

  #closeIfOnFormerServer(): void {
    if (this.#current?.term !== this.#logins.current.term) this.#fork(this.closeSession(this.#current))
  }

  /**
   * Call this before an idle session runs a statement. After a pause, a trivial query is sent ahead of that statement,
   * which doesn't wait for it. Unlike the statement, the query can't wait for a lock or a disk, so without a prompt response
   * the connection is dead. The timer is a real one, even if the program uses a test clock.
   */
  verifyAfterPause(): void {
    const [session, sentMs] = [this.#current, performance.now()]
    if (session === undefined || sentMs - this.lastResponseMs < SUSPECT_AFTER_MS) return
    let hasResponded = false
    const giveUp = (): void => {
      if (hasResponded) return
      this.#fork(this.closeSession(session))
      this.#logins.reportLoss(sentMs)
    }
    // After a stall of the event loop, timers run before the sockets are read.
    const timer = setTimeout(() => setImmediate(giveUp), PROOF_MS_MAX)
    this.#fork(Effect.map(Effect.ignore(session.query("select 1")), () => {
      hasResponded = true
      clearTimeout(timer)
    }))
  }

  /**
   * Closes this slot's connection if it has not responded since the node last lost a statement on another
   * connection. Both connections are then probably dead.
   */
  closeIfUnresponsive(): Effect.Effect<void> {
    return this.lastResponseMs < this.#logins.lostSinceMs ? this.closeSession(this.#current) : Effect.void
  }

  /**
   * Closes the connection of `session`, unless this slot already has another session. The server may still finish the
   * statement that the session is running.
   */
  closeSession(session: TaggedSession | undefined): Effect.Effect<void> {
    return Effect.suspend(() => {
      if (session === undefined || session !== this.#current) return Effect.void
      this.#current = undefined
      return session.close
    })
  }
}

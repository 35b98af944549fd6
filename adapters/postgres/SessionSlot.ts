/** Limits the number of sessions that a node has on the server, including sessions whose connections it has closed. */
import { Effect, Fiber, Scope } from "effect"
import type { Logins } from "./Logins.ts"
import type { PostgresError } from "./PostgresError.ts"
import { newTag, TaggedSession } from "./TaggedSession.ts"

/** Holds at most one session. A slot opens its next session only after the server has ended the previous session. */
export class SessionSlot {
  readonly #logins: Logins
  readonly #scope: Scope.Scope
  readonly #mayListen: boolean
  readonly #tag = newTag()
  /** When a login of this slot last failed, by `performance.now()`. */
  loginFailedMs: number = -Infinity
  /** When this slot's session last responded, by `performance.now()`. */
  lastResponseMs: number = -Infinity
  #wasUsed = false
  #current: TaggedSession | undefined
  #loginFiber: Fiber.Fiber<TaggedSession, PostgresError> | undefined

  private constructor(logins: Logins, scope: Scope.Scope, mayListen: boolean) {
    this.#logins = logins
    this.#scope = scope
    this.#mayListen = mayListen
  }

  static make(logins: Logins, { mayListen = false } = {}): Effect.Effect<SessionSlot, never, Scope.Scope> {
    return Effect.acquireRelease(
      Effect.map(Scope.Scope, (scope) => new SessionSlot(logins, scope, mayListen)),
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
        return this.#current = session
      })
    )
  }

  /**
   * Closes this slot's connection if it has not responded since the backend last lost a statement on another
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

/** The right to one session on the server. A slot opens its next session only when the server no longer has the last one. */
import { Effect, Fiber, Scope } from "effect"
import type { Logins } from "./Logins.ts"
import type { PostgresError } from "./PostgresError.ts"
import { newTag, TaggedSession } from "./TaggedSession.ts"

export class SessionSlot {
  readonly #logins: Logins
  readonly #scope: Scope.Scope
  readonly #mayListen: boolean
  readonly #tag = newTag()
  /** When a login has last failed, by `performance.now()`. */
  failedMs: number = -Infinity
  /** When its session has last answered, by the same clock. */
  answeredMs: number = -Infinity
  #wasUsed = false
  #current: TaggedSession | undefined
  #opening: Fiber.Fiber<TaggedSession, PostgresError> | undefined

  private constructor(logins: Logins, scope: Scope.Scope, mayListen: boolean) {
    this.#logins = logins
    this.#scope = scope
    this.#mayListen = mayListen
  }

  static make(logins: Logins, { mayListen = false } = {}): Effect.Effect<SessionSlot, never, Scope.Scope> {
    return Effect.acquireRelease(
      Effect.map(Scope.Scope, (scope) => new SessionSlot(logins, scope, mayListen)),
      (slot) => slot.giveUp(slot.current)
    )
  }

  get current(): TaggedSession | undefined {
    return this.#current
  }

  /** Opening continues when a request that waits for it gives up, or a busy server would never be reached. */
  readonly session: Effect.Effect<TaggedSession, PostgresError> = Effect.withFiber(({ context }) => {
    if (this.#current !== undefined) return Effect.succeed(this.#current)
    if (this.#opening === undefined || this.#opening.pollUnsafe() !== undefined) {
      this.#opening = Fiber.runIn(Effect.runForkWith(context)(this.#open()), this.#scope)
    }
    return Fiber.join(this.#opening)
  })

  #open(): Effect.Effect<TaggedSession, PostgresError> {
    const login = this.#wasUsed ? this.#logins.next(this.#tag) : this.#logins.first(this.#tag)
    this.#wasUsed = true
    return login.pipe(
      Effect.tapError(() => Effect.sync(() => this.failedMs = performance.now())),
      Effect.flatMap((one) => TaggedSession.of(one, this.#tag, this.#mayListen)),
      Effect.map((session) => {
        this.answeredMs = performance.now()
        return this.#current = session
      })
    )
  }

  /** Closes a connection that has not answered since the backend lost one of its own. */
  giveUpIfSilent(): Effect.Effect<void> {
    return this.answeredMs < this.#logins.lostSinceMs ? this.giveUp(this.#current) : Effect.void
  }

  /** Closes the connection, unless another has replaced it. The server may go on with its statement. */
  giveUp(session: TaggedSession | undefined): Effect.Effect<void> {
    return Effect.suspend(() => {
      if (session === undefined || session !== this.#current) return Effect.void
      this.#current = undefined
      return session.close
    })
  }
}

/** How a web server leaves without cutting anybody: its parts end their connections before it stops. */
import { Context, Effect, Latch, type Scope } from "effect"

export class Leaving {
  /** One latch for each part that has not left yet. */
  readonly #parts = new Set<Latch.Latch>()
  readonly #finishing = Latch.makeUnsafe()
  #isLeaving = false

  get isLeaving(): boolean {
    return this.#isLeaving
  }

  /**
   * Adds a part until the scope closes. Its effect returns once its clients are served, and is interrupted with the scope:
   * nobody waits for a client that has gone. A part that joins late leaves at once.
   */
  join(leave: Effect.Effect<void>): Effect.Effect<void, never, Scope.Scope> {
    return Effect.suspend(() => {
      const left = Latch.makeUnsafe()
      this.#parts.add(left)
      const remove = Effect.suspend(() => {
        this.#parts.delete(left)
        return left.open
      })
      const part = Effect.ensuring(Effect.interruptible(this.#finishing.whenOpen(leave)), remove)
      return Effect.asVoid(Effect.forkScoped(part, { startImmediately: true }))
    })
  }

  /** From here on, readiness probes fail, and clients are asked to open new connections. */
  announce(): void {
    this.#isLeaving = true
  }

  /** Makes all parts leave, and returns once they have. */
  readonly finish: Effect.Effect<void> = Effect.gen({ self: this }, function* () {
    yield* this.#finishing.open
    for (const left of this.#parts) yield* left.await
  })
}

/** The server that builds the routes. `undefined`: it can't tell them that it leaves. */
export const CurrentLeaving: Context.Reference<Leaving | undefined> = Context.Reference<Leaving | undefined>(
  "sworm/remote/Leaving",
  { defaultValue: () => undefined }
)

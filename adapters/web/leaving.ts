/** How a web server leaves without cutting anybody: its parts end their connections before it stops. */
import { Context, Effect, Fiber, Scope } from "effect"

export class Leaving {
  /** The function that makes each part leave, so that a part needs no fiber until then. `undefined` once they are called. */
  #waiting: Set<() => void> | undefined = new Set()
  /** The fibers of the parts that are leaving. */
  readonly #fibers = new Set<Fiber.Fiber<void>>()
  #isLeaving = false

  get isLeaving(): boolean {
    return this.#isLeaving
  }

  /**
   * Adds a part until the scope closes. Its effect returns once its clients are served, and is interrupted with the scope:
   * nobody waits for a client that has gone. A part that joins late leaves at once.
   */
  join(leave: Effect.Effect<void>): Effect.Effect<void, never, Scope.Scope> {
    return Effect.contextWith((context: Context.Context<Scope.Scope>) => {
      const scope = Context.get(context, Scope.Scope)
      const begin = (): void => {
        const fiber = Fiber.runIn(Effect.runForkWith(context)(leave), scope)
        this.#fibers.add(fiber)
        fiber.addObserver(() => this.#fibers.delete(fiber))
      }
      if (this.#waiting === undefined) return Effect.sync(begin)
      this.#waiting.add(begin)
      return Scope.addFinalizerExit(scope, () => Effect.sync(() => this.#waiting?.delete(begin)))
    }).pipe(Effect.uninterruptible)
  }

  /** From here on, readiness probes fail, and clients are asked to open new connections. */
  announce(): void {
    this.#isLeaving = true
  }

  /** Makes all parts leave, and returns once they have. */
  readonly finish: Effect.Effect<void> = Effect.gen({ self: this }, function* () {
    for (const begin of this.#waiting ?? []) begin()
    this.#waiting = undefined
    for (const fiber of this.#fibers) yield* Fiber.await(fiber)
  })
}

/** The server that builds the routes. `undefined`: it can't tell them that it leaves. */
export const CurrentLeaving: Context.Reference<Leaving | undefined> = Context.Reference<Leaving | undefined>(
  "sworm/remote/Leaving",
  { defaultValue: () => undefined }
)

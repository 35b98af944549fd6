/**
 * Coordinates the graceful shutdown of a web server: the server's parts end their connections before the server stops.
 */
import { Context, Effect, Fiber, Scope } from "effect"

/** The shutdown state of one server, and the parts, such as WebSockets, that must finish before it stops. */
export class Leaving {
  /**
   * The callback that starts the shutdown of each part, so that a part needs no fiber until then. `undefined` once the
   * callbacks have run.
   */
  #shutdownCallbacks: Set<() => void> | undefined = new Set()
  /** The fibers of the parts that are leaving. */
  readonly #fibers = new Set<Fiber.Fiber<void>>()
  #isLeaving = false

  get isLeaving(): boolean {
    return this.#isLeaving
  }

  /**
   * Adds a part until the scope closes. `leave` runs at shutdown, and completes once the part's clients are served. It
   * is interrupted when the scope closes, so the server never waits for a client that has gone. If the shutdown has
   * already begun, `leave` runs immediately.
   */
  join(leave: Effect.Effect<void>): Effect.Effect<void, never, Scope.Scope> {
    return Effect.contextWith((context: Context.Context<Scope.Scope>) => {
      const scope = Context.get(context, Scope.Scope)
      const startLeaving = (): void => {
        const fiber = Fiber.runIn(Effect.runForkWith(context)(leave), scope)
        this.#fibers.add(fiber)
        fiber.addObserver(() => this.#fibers.delete(fiber))
      }
      if (this.#shutdownCallbacks === undefined) return Effect.sync(startLeaving)
      this.#shutdownCallbacks.add(startLeaving)
      return Scope.addFinalizerExit(scope, () => Effect.sync(() => this.#shutdownCallbacks?.delete(startLeaving)))
    }).pipe(Effect.uninterruptible)
  }

  /** From here on, readiness probes fail, and clients are asked to open new connections. */
  announce(): void {
    this.#isLeaving = true
  }

  /** Makes all parts leave, and returns once they have. */
  readonly finish: Effect.Effect<void> = Effect.gen({ self: this }, function* () {
    for (const startLeaving of this.#shutdownCallbacks ?? []) startLeaving()
    this.#shutdownCallbacks = undefined
    for (const fiber of this.#fibers) yield* Fiber.await(fiber)
  })
}

/**
 * The shutdown state of the server that builds the routes, or `undefined` if that server doesn't announce its shutdown.
 */
export const CurrentLeaving: Context.Reference<Leaving | undefined> = Context.Reference<Leaving | undefined>(
  "sworm/remote/Leaving",
  { defaultValue: () => undefined }
)

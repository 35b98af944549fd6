/**
 * Coordinates the graceful shutdown of a web server: the server's parts end their connections before the server stops.
 */
import { Context, Effect, Fiber, Scope } from "effect"

/**
 * The shutdown state of one web server, and the _parts_ of the server, such as open WebSockets, that must finish their
 * work before the server stops.
 */
export class ServerShutdown {
  /**
   * The callbacks that start the shutdown of each connection or other part of the server. With callbacks, a part needs
   * no fiber until the shutdown. The field is `undefined` once the callbacks have run.
   */
  #shutdownCallbacks: Set<() => void> | undefined = new Set()
  /** The fibers that are shutting down the parts of the server, such as its connections. */
  readonly #fibers = new Set<Fiber.Fiber<void>>()
  #isLeaving = false

  get isLeaving(): boolean {
    return this.#isLeaving
  }

  /**
   * Registers a part of the server, such as a connection, until the scope closes. `leave` runs at shutdown, and
   * completes once the part's clients are served. It is interrupted when the scope closes, so the server never waits
   * for a client that has gone. If the shutdown has already begun, `leave` runs immediately.
   */
  join(leave: Effect.Effect<void>): Effect.Effect<void, never, Scope.Scope> {
    return Effect.contextWith((context: Context.Context<Scope.Scope>) => {
      const scope = Context.get(context, Scope.Scope)
      const startShutdown = (): void => {
        const fiber = Fiber.runIn(Effect.runForkWith(context)(leave), scope)
        this.#fibers.add(fiber)
        fiber.addObserver(() => this.#fibers.delete(fiber))
      }
      if (this.#shutdownCallbacks === undefined) return Effect.sync(startShutdown)
      this.#shutdownCallbacks.add(startShutdown)
      return Scope.addFinalizerExit(scope, () => Effect.sync(() => this.#shutdownCallbacks?.delete(startShutdown)))
    }).pipe(Effect.uninterruptible)
  }

  /**
   * Marks the server as shutting down. From then on, readiness probes fail, and clients are asked to open new
   * connections.
   */
  announce(): void {
    this.#isLeaving = true
  }

  /** Starts the shutdown of all registered parts of the server, and waits until they have finished. */
  readonly finish: Effect.Effect<void> = Effect.gen({ self: this }, function* () {
    for (const startShutdown of this.#shutdownCallbacks ?? []) startShutdown()
    this.#shutdownCallbacks = undefined
    for (const fiber of this.#fibers) yield* Fiber.await(fiber)
  })
}

/**
 * The shutdown state of the server that builds the routes, or `undefined` if that server doesn't announce its shutdown.
 */
export const CurrentShutdown: Context.Reference<ServerShutdown | undefined> = Context.Reference<
  ServerShutdown | undefined
>(
  "sworm/remote/Leaving",
  { defaultValue: () => undefined }
)

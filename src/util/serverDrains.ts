/** Lets a node drain its web servers before it closes anything that their requests may still need. */
import { Context, Effect, type Scope } from "effect"
import { withShutdownClock } from "./shutdownClock.ts"

/** The two steps in which a web server shuts down. */
export interface ServerDrain {
  /** Gives load balancers time to notice the shutdown, while the server still accepts requests. */
  readonly giveNotice: Effect.Effect<void>
  /** Stops accepting requests, and waits a limited time for those in flight. */
  readonly finishRequests: Effect.Effect<void>
}

/** The open web servers of the node that `Setup.start` has started, or `undefined` outside of such a node. */
export const NodeDrains: Context.Reference<Set<ServerDrain> | undefined> = Context.Reference<
  Set<ServerDrain> | undefined
>("sworm/web/Drains", { defaultValue: () => undefined })

/** Drains a server once: when its node begins to close, or when the scope closes. */
export const drainOnClose = (steps: ServerDrain): Effect.Effect<void, never, Scope.Scope> =>
  Effect.gen(function* () {
    const [drains, context] = [yield* NodeDrains, yield* Effect.context<never>()]
    const once = (step: Effect.Effect<void>) => Effect.cached(Effect.provideContext(withShutdownClock(step), context))
    const drain = { giveNotice: yield* once(steps.giveNotice), finishRequests: yield* once(steps.finishRequests) }
    yield* Effect.acquireRelease(
      Effect.sync(() => drains?.add(drain)),
      () =>
        Effect.ensuring(
          Effect.andThen(drain.giveNotice, drain.finishRequests),
          Effect.sync(() => drains?.delete(drain))
        )
    )
  })

/**
 * Runs one step for all servers together, because one may be mounted in another. The inner server must accept requests
 * during the outer server's notice, and must then end the streams for which the outer server waits.
 */
export const runDrainStep = (drains: ReadonlySet<ServerDrain>, step: keyof ServerDrain): Effect.Effect<unknown> =>
  // A defect must not keep the node from closing. The server's finalizer reports the same defect later.
  Effect.forEach([...drains], (drain) => Effect.exit(drain[step]), { concurrency: "unbounded" })

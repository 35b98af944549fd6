/** Lets a node drain its web servers before it closes anything that their requests may still need. */
import { Context, Effect, type Scope } from "effect"
import { withShutdownClock } from "./time/shutdownClock.ts"

/** The steps in which a web server shuts down. */
export interface ServerDrain {
  /** Gives load balancers time to notice the shutdown, while the server still accepts requests. */
  readonly giveNotice: Effect.Effect<void>
  /** Stops accepting requests, and waits a limited time for those in flight. */
  readonly finishRequests: Effect.Effect<void>
  /** Waits until the response to each request in flight has begun. Only streamed bodies remain afterwards. */
  readonly awaitHeaders: Effect.Effect<void>
}

/** What web servers and sworms know of the node that has built them. */
export interface DrainingNode {
  readonly servers: Set<ServerDrain>
  /** If the whole node is closing, drains all of its servers, and waits for its calls. */
  readonly drainIfClosing: Effect.Effect<void>
  /** How long the closing node has waited for its running calls. That time comes out of the handoff's overtime. */
  readonly waitedForCallsMs?: (() => number) | undefined
}

/** The node that `Setup.start` has started, or `undefined` outside of such a node. */
export const NodeDrains: Context.Reference<DrainingNode | undefined> = /* @__PURE__ */ Context.Reference<
  DrainingNode | undefined
>("sworm/web/Drains", { defaultValue: () => undefined })

/** Makes a closing node drain its servers before it releases the resources that the scope has acquired so far. */
export const outlastDrain = (): Effect.Effect<void, never, Scope.Scope> =>
  NodeDrains.use((node) => node === undefined ? Effect.void : Effect.addFinalizer(() => node.drainIfClosing))

/**
 * Drains a server once: together with the other servers of a closing node, or when the scope closes. Without the step
 * `awaitHeaders`, a response counts as begun only when it has ended.
 */
export const drainOnClose = (
  steps: Omit<ServerDrain, "awaitHeaders"> & Partial<ServerDrain>
): Effect.Effect<void, never, Scope.Scope> =>
  Effect.gen(function* () {
    const [drains, context] = [(yield* NodeDrains)?.servers, yield* Effect.context<never>()]
    const once = (step: Effect.Effect<void>) => Effect.cached(Effect.provideContext(withShutdownClock(step), context))
    const [giveNotice, finishRequests] = [yield* once(steps.giveNotice), yield* once(steps.finishRequests)]
    const drain = { giveNotice, finishRequests, awaitHeaders: steps.awaitHeaders ?? finishRequests }
    yield* Effect.acquireRelease(
      Effect.sync(() => drains?.add(drain)),
      () =>
        Effect.ensuring(
          Effect.andThen(giveNotice, finishRequests),
          Effect.sync(() => drains?.delete(drain))
        )
    )
    yield* outlastDrain()
  })

/**
 * Runs one step for all servers together, because one may be mounted in another. The inner server must accept requests
 * during the outer server's notice, and must then end the streams for which the outer server waits.
 */
export const runDrainStep = (drains: ReadonlySet<ServerDrain>, step: keyof ServerDrain): Effect.Effect<unknown> =>
  // A defect must not keep the node from closing. The server's finalizer reports the same defect later.
  Effect.forEach([...drains], (drain) => Effect.exit(drain[step]), { concurrency: "unbounded" })

/** The nodes behind a web server. The server is ready only when all of them are. */
import { Context, Effect, type Scope } from "effect"
import type { Dispatch } from "../../src/Dispatch.ts"

/** Tracks the nodes that a web server's routes depend on. */
export class ServedNodes {
  /**
   * The readiness checks of the nodes. A node has a separate entry for each layer that uses the node, because those
   * layers close independently.
   */
  readonly #nodeChecks = new Set<{ readonly isReady: () => boolean }>()

  /** Whether each node has joined its cluster, and is known to the other members. */
  get isEveryNodeReady(): boolean {
    return [...this.#nodeChecks].every(({ isReady }) => isReady())
  }

  /**
   * Tracks the node behind a `Dispatch` service until the scope closes. A mocked service has no node, and is ignored.
   */
  add(dispatch: Dispatch | undefined): Effect.Effect<void, never, Scope.Scope> {
    const isReady = dispatch?.isNodeReady
    if (isReady === undefined) return Effect.void
    const nodeCheck = { isReady }
    const begin = Effect.sync(() => {
      this.#nodeChecks.add(nodeCheck)
      // `isReady` is called once now, because its first call makes the node announce itself to the cluster. That
      // announcement shouldn't wait for a load balancer's first probe.
      isReady()
    })
    return Effect.acquireRelease(begin, () => Effect.sync(() => this.#nodeChecks.delete(nodeCheck)))
  }
}

/** The nodes of the server that builds the routes, or `undefined` if that server has no readiness check. */
export const CurrentNodes: Context.Reference<ServedNodes | undefined> = Context.Reference<ServedNodes | undefined>(
  "sworm/web/Nodes",
  { defaultValue: () => undefined }
)

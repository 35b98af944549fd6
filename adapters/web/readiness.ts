/** The nodes behind a web server. The server is ready only when all of them are. */
import { Context, Effect, type Scope } from "effect"
import type { Dispatch } from "../../src/Dispatch.ts"

/** Tracks the nodes that a web server's routes depend on. */
export class ServedNodes {
  /** A node has a separate entry for each layer that uses it, because those layers close independently. */
  readonly #uses = new Set<{ readonly isReady: () => boolean }>()

  /** Whether each node has joined its cluster, and is known to the other members. */
  get areReady(): boolean {
    return [...this.#uses].every(({ isReady }) => isReady())
  }

  /** Adds the node of a dispatcher until the scope closes. A mock has no node. */
  add(dispatch: Dispatch | undefined): Effect.Effect<void, never, Scope.Scope> {
    const isReady = dispatch?.isNodeReady
    if (isReady === undefined) return Effect.void
    const use = { isReady }
    const begin = Effect.sync(() => {
      this.#uses.add(use)
      // The first check makes the node announce itself, which shouldn't wait for the first probe.
      isReady()
    })
    return Effect.acquireRelease(begin, () => Effect.sync(() => this.#uses.delete(use)))
  }
}

/** The nodes of the server that builds the routes, or `undefined` if that server has no readiness check. */
export const CurrentNodes: Context.Reference<ServedNodes | undefined> = Context.Reference<ServedNodes | undefined>(
  "sworm/web/Nodes",
  { defaultValue: () => undefined }
)

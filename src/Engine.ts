/** The service on which the layers of Registry, Supervisor, Membership, Handoff and Dispatch are built. */
import { Context } from "effect"
import type { Dispatch } from "./Dispatch.ts"
import type { Handoff } from "./Handoff.ts"
import type { Membership } from "./Membership.ts"
import type { Registry } from "./Registry.ts"
import type { Supervisor } from "./Supervisor.ts"

/**
 * A running node, with its implementation of each service. The node takes part in its cluster for as long as the engine's scope
 * is open, whichever of the services your program uses, wraps or replaces.
 */
export interface Engine {
  readonly registry: Registry
  readonly supervisor: Supervisor
  readonly membership: Membership
  readonly handoff: Handoff
  readonly dispatch: Dispatch
}

/** The service key of a running node. `layerFrom` provides it for any of Sworm's backends. */
export const Engine: Context.Service<Engine, Engine> = Context.Service<Engine>("sworm/Engine")

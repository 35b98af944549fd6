/** The sworm of each workflow, and this node's clients of them. */
import { type Context, Effect } from "effect"
import { type Placement, Sworm } from "../../mod.ts"
import { Execution, ListedExecution } from "./execution.ts"

/** The beginning of the ids of these sworms. */
export const SWORM_PREFIX = "workflow/"

/** The workflows among these sworms, sorted. */
export const workflowsIn = (sworms: ReadonlyArray<string>): ReadonlyArray<string> =>
  sworms.filter((id) => id.startsWith(SWORM_PREFIX)).map((id) => id.slice(SWORM_PREFIX.length)).sort()

/** Limit of cached clients, since a token of a deferred can name any workflow. */
const MAX_CLIENTS = 1000

export interface WorkflowSworm {
  readonly _: unique symbol
}

export type WorkflowClient = Sworm.SwormClient<typeof Execution, string, ListedExecution>

export const swormOf = (
  workflow: string,
  placement?: Placement.Placement
): Sworm.ServiceClass<WorkflowSworm, string, typeof Execution, string, ListedExecution> =>
  Sworm.Service<WorkflowSworm>()(SWORM_PREFIX + workflow, {
    processes: [Execution],
    metadata: ListedExecution,
    names: "durable",
    placement,
    // a move would interrupt the activities that run
    redistribution: "passive"
  })

export type Clients = (workflow: string) => Effect.Effect<WorkflowClient>

export const makeClients = (backend: Context.Context<Sworm.Backend>): Clients => {
  const known = new Map<string, WorkflowClient>()
  const make = (workflow: string): Effect.Effect<WorkflowClient> => {
    const sworm = swormOf(workflow)
    return Effect.provide(sworm, sworm.layerClient).pipe(
      Effect.provideContext(backend),
      Effect.map((client) => {
        if (known.size >= MAX_CLIENTS) known.clear()
        known.set(workflow, client)
        return client
      })
    )
  }
  return (workflow) =>
    Effect.suspend(() => {
      const client = known.get(workflow)
      return client === undefined ? make(workflow) : Effect.succeed(client)
    })
}

/** Defines the sworm in which the executions of each workflow run, and caches this node's clients of those sworms. */
import { type Context, Effect } from "effect"
import { type Placement, Sworm } from "../../mod.ts"
import { Execution, ListedExecution } from "./execution.ts"

/** The prefix of the ids of workflow sworms. */
export const SWORM_PREFIX = "workflow/"

/** Returns the sorted names of the workflows among these sworm ids. */
export const workflowNamesOfSworms = (sworms: ReadonlyArray<string>): ReadonlyArray<string> =>
  sworms.filter((id) => id.startsWith(SWORM_PREFIX)).map((id) => id.slice(SWORM_PREFIX.length)).sort()

/**
 * The maximum number of cached clients. The cache needs a limit, since the token of a deferred can name any workflow.
 */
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
    durable: true,
    placement,
    // Rebalancing moves only passive executions, since a move would interrupt the running activities.
    redistribution: "passive"
  })

export type Clients = (workflow: string) => Effect.Effect<WorkflowClient>

export const makeClients = (backend: Context.Context<Sworm.Backend>): Clients => {
  const cachedClients = new Map<string, WorkflowClient>()
  const make = (workflow: string): Effect.Effect<WorkflowClient> => {
    const sworm = swormOf(workflow)
    return Effect.provide(sworm, sworm.layerClient).pipe(
      Effect.provideContext(backend),
      Effect.map((client) => {
        if (cachedClients.size >= MAX_CLIENTS) cachedClients.clear()
        cachedClients.set(workflow, client)
        return client
      })
    )
  }
  return (workflow) =>
    Effect.suspend(() => {
      const client = cachedClients.get(workflow)
      return client === undefined ? make(workflow) : Effect.succeed(client)
    })
}

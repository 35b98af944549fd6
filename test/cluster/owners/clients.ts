/** Uses the lists through the nodes, and records the histories for the linearizability checker. */
import { Effect } from "effect"
import { byName, type Operation, type Ref, showRef } from "../../linearizability/history.ts"
import { listFindings, type ListOperation } from "../../linearizability/lists.ts"
import { findings } from "../../linearizability/report.ts"
import type { Cluster } from "./cluster.ts"
import type { Origin } from "./program.ts"

const orUndefined = <A, E>(effect: Effect.Effect<A, E>) => Effect.orElseSucceed(effect, () => undefined)

/** `ensure` registers a name at an unknown time. */
const registrationOf = (name: string): Operation => ({
  op: "register",
  client: "ensure",
  name,
  invokedAt: -1,
  returnedAt: undefined,
  result: { _tag: "Unknown" }
})

/** Finds each epoch that is lower than an earlier one of its name, or that two nodes share. */
const epochFindings = (history: ReadonlyArray<Operation>): ReadonlyArray<string> =>
  [...byName(history)].flatMap(([name, operations]) => findings([registrationOf(name), ...operations]))

/** Each operation makes one attempt through the node `client`, and returns `undefined` if that fails. */
export const makeClients = ({ node }: Cluster) => {
  const lists: Array<ListOperation> = []
  const lookups: Array<Operation> = []
  /** Each response shows which instance had the name during the call, so it counts as a lookup. */
  const responses: Array<Operation> = []
  /** The origins of the instances that have acknowledged an append. */
  const instances = new Map<string, Origin>()
  let time = 0

  const asLookup = (client: string, name: string, invokedAt: number, ref: Ref | null): Operation => {
    const result = ref === null ? { _tag: "None" } as const : { _tag: "At", ref } as const
    return { op: "whereis", client, name, invokedAt, returnedAt: ++time, result }
  }

  return {
    countAppends: (): number => lists.filter((operation) => "length" in operation).length,
    countLookups: (): number => lookups.length,
    countInstances: (origin: Origin): number => [...instances.values()].filter((one) => one === origin).length,

    /** Returns the instance that has served the call. */
    append: Effect.fnUntraced(function* (client: string, name: string) {
      const invokedAt = ++time
      const value = `${client}-${invokedAt}`
      const append = { op: "append", client, name, invokedAt, value } as const
      // The outcome stays unknown if the call fails or is interrupted.
      const index = lists.push({ ...append, returnedAt: ++time }) - 1
      const response = yield* orUndefined(node(client).ask("append", { name, value }))
      if (response === undefined) return undefined
      lists[index] = { ...append, returnedAt: ++time, length: response.length }
      responses.push(asLookup(`append through ${client}`, name, invokedAt, response.ref))
      instances.set(`${name} ${showRef(response.ref)}`, response.origin)
      return response.ref
    }),

    read: Effect.fnUntraced(function* (client: string, name: string) {
      const invokedAt = ++time
      const response = yield* orUndefined(node(client).ask("read", name))
      if (response === undefined) return undefined
      lists.push({ op: "read", client, name, invokedAt, returnedAt: ++time, values: response.values })
      responses.push(asLookup(`read through ${client}`, name, invokedAt, response.ref))
      return response.values
    }),

    whereis: Effect.fnUntraced(function* (client: string, name: string) {
      const invokedAt = ++time
      const ref = yield* orUndefined(node(client).ask("whereis", { name, guarantee: "linearizable" }))
      if (ref !== undefined) lookups.push(asLookup(`lookup through ${client}`, name, invokedAt, ref))
    }),

    listFindings: () => listFindings(lists),
    instanceFindings: () => epochFindings(responses),
    lookupFindings: () => epochFindings(lookups)
  }
}

export type Clients = ReturnType<typeof makeClients>

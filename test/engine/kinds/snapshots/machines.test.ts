// A replica is on another machine than its process, if there is one.
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { Supervisor } from "@sworm/sworm"
import { type ListOptions, makeLists } from "../../appendOnlyLists.ts"
import { TIMEOUT_MS } from "../../support.ts"

/** Starts nodes whose first letter is their machine, and a list on "a1". The placement prefers the lowest id. */
const begin = async (ids: ReadonlyArray<string>, options?: ListOptions) => {
  const { engineCluster, List } = makeLists(options)
  const cluster = engineCluster({ machineOf: (id) => id[0]! })
  await cluster.form(...ids)
  const append = (node: string, value: number) =>
    cluster.get(node, (lists) => lists.ensure(List, "one@a1", {}).Append({ value }))
  await append("a1", 1)
  const explain = Supervisor.Supervisor.use((supervisor) => supervisor.explain("Lists", "one@a1"))
  const replicas = (): string => cluster.look("a1", Effect.map(explain, ({ keptBy }) => keptBy.join()), "")
  return { append, cluster, replicas }
}

it("a state survives the loss of a machine with two nodes", { timeout: TIMEOUT_MS }, async () => {
  const { append, cluster } = await begin(["a1", "a2", "b1", "b2", "c1"])
  cluster.world.crash("a1")
  cluster.world.crash("a2")
  await cluster.until("the list runs again", () => cluster.running().length === 1)
  expect(await append("c1", 2)).toEqual([1, 2])
})

it("two replicas are on two further machines", { timeout: TIMEOUT_MS }, async () => {
  const { replicas } = await begin(["a1", "a2", "b1", "b2", "c1"], { snapshot: { every: "call", replicas: 2 } })
  expect(replicas()).toBe("b1,c1")
})

it("a replica shares its process's machine only until another machine joins", { timeout: TIMEOUT_MS }, async () => {
  const { cluster, replicas } = await begin(["a1", "a2"])
  expect(replicas()).toBe("a2")
  await cluster.form("b1")
  await cluster.until("the replica has changed", () => replicas() === "b1")
})

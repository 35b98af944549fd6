// Nightly only.
/** Tests that a node which joins neither ends the quorum of the nodes that run, nor gains one in a minority. */
import { expect, it } from "@effect/vitest"
import { Placement, Process, Sworm } from "@sworm/sworm"
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { EngineCluster } from "../../engineCluster.ts"

const Job = Process.make("Job", { state: Schema.Int, protocol: [Rpc.make("Increment", { success: Schema.Int })] })

const open = async (placement: Placement.Placement, isStrict: boolean, nodes: ReadonlyArray<string>) => {
  class Jobs extends Sworm.Service<Jobs>()("Jobs", { processes: [Job], durable: false, placement }) {}
  const stops: Array<string> = []
  const layer = Jobs.toLayer(Job, {
    init: () => Effect.succeed(0),
    stop: (reason) => Effect.sync(() => stops.push(reason)),
    handlers: { Increment: (_, { state }) => Ref.updateAndGet(state, (count) => count + 1) }
  })
  const cluster = new EngineCluster({ service: Jobs, layer: Layer.provide(Jobs.layer, layer) }, {
    strict: () => isStrict ? {} : undefined
  })
  const increment = () => cluster.get(nodes[0]!, (jobs) => jobs.client(Job, "x").Increment())
  await cluster.form(...nodes)
  await cluster.pass(5000)
  await cluster.get(nodes[0]!, (jobs) => jobs.register("x", Job, {}))
  await increment()
  return { cluster, increment, stops }
}

const CASES = [
  { strategy: "keepMajority", running: ["c"], joining: ["a"] },
  { strategy: "keepOldest", running: ["a"], joining: ["b", "c"] },
  { strategy: "downAll", running: ["a"], joining: ["b"] },
  { strategy: "downAll", running: ["a", "b", "c"], joining: ["d"] }
] as const

it.each(CASES.flatMap((one) => [{ ...one, backend: "gossip" }, { ...one, backend: "strict" }]))(
  "a process keeps its state when nodes join ($strategy on $backend, joining: $joining, running: $running)",
  async ({ backend, joining, running, strategy }) => {
    const { cluster, increment, stops } = await open(Placement[strategy](), backend === "strict", running)
    await cluster.form(...joining)
    await cluster.pass(5000)
    expect(await increment()).toBe(2)
    expect(stops).not.toContain("Shutdown")
  }
)

it("downAll stops a process if a node that has joined through the store is cut off from the others", async () => {
  const { cluster, stops } = await open(Placement.downAll(), true, ["a"])
  cluster.world.network.partition(["a"], ["b"])
  cluster.world.start("b", ["a"])
  await cluster.until("the process has stopped", () => stops.includes("Shutdown"))
})

it.each(
  (["keepMajority", "keepOldest"] as const).flatMap((strategy) => [0, 1000, 2500].map((ms) => ({ strategy, ms })))
)(
  "a node that joins the minority side of a partition starts no process ($strategy, after $ms ms)",
  async ({ ms, strategy }) => {
    const { cluster } = await open(Placement[strategy](), false, ["a"])
    await cluster.form("b", "c", "d")
    await cluster.pass(5000)
    cluster.world.network.partition(["a", "b", "c"], ["d", "e"])
    await cluster.pass(ms)
    cluster.start("e")
    await cluster.until("the new node is ready", () => cluster.world.ready.length === 5)
    for (let i = 0; i < 30; i++) cluster.begin("e", (jobs) => jobs.register(`job-${i}`, Job, {}))
    for (let look = 0; look < 100; look++) {
      await cluster.pass(100)
      expect(cluster.running("e")).toEqual([])
    }
  }
)

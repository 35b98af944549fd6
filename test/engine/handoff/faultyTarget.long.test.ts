/** Tests a node that leaves while its preferred target has a fault that the cluster has not noticed yet. */
import { describe, expect, it } from "@effect/vitest"
import { Process, Sworm } from "@sworm/sworm"
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { steer } from "../support.ts"
import { TestCluster } from "../testCluster.ts"

const Job = Process.make("Job", { state: Schema.Int, protocol: [Rpc.make("Increment", { success: Schema.Int })] })

/** Starts `count` processes on the node "a", which is then full. Their next choice is "b", and their last choice is "c". */
const startJobs = async (isStrict: boolean, count: number) => {
  class Jobs extends Sworm.Service<Jobs>()("Jobs", { processes: [Job], placement: steer, maxChildren: count }) {}
  const JobLive = Jobs.toLayer(Job, {
    init: () => Effect.succeed(0),
    handlers: { Increment: (_, { state }) => Ref.updateAndGet(state, (count) => count + 1) }
  })
  const cluster = new TestCluster({ service: Jobs, layer: Layer.provide(Jobs.layer, JobLive) }, {
    // The default of the product replaces that of the test cluster.
    settings: { shutdownTimeout: undefined },
    silenceTimeoutMs: 12_000,
    strict: () => isStrict ? { leaseTtl: "30 seconds" } : undefined
  })
  /** Calls all processes of a home, and returns their distinct counts. */
  const increment = async (home: string): Promise<ReadonlyArray<number>> => {
    const names = Array.from({ length: count }, (_, index) => `job-${index}@${home}`)
    const counts = await cluster.get(
      "c",
      (jobs) => Effect.forEach(names, (name) => jobs.ensure(Job, name, {}).Increment(), { concurrency: 100 })
    )
    return [...new Set(counts)]
  }
  await cluster.form("a", "b", "c")
  await increment("a")
  await cluster.pass(10_000)
  return { cluster, increment }
}

type Fault = (world: Awaited<ReturnType<typeof startJobs>>["cluster"]["world"]) => void

const cutOffFromStore: Fault = ({ stores }) => stores.change({ away: "refusing" }, { node: "b" })

const FAULTS: ReadonlyArray<readonly [title: string, isStrict: boolean, fault: Fault]> = [
  ["is cut off from the store", true, cutOffFromStore],
  ...[true, false].flatMap((isStrict): typeof FAULTS => [
    ["is killed", isStrict, (world) => world.crash("b")],
    ["stalls", isStrict, (world) => world.hold("b", true)],
    ["can't be reached", isStrict, ({ network }) => network.partition(["a"], ["b"])]
  ])
]

describe.each([300, 3000])("a node that leaves with %i processes", (count) => {
  it.each(FAULTS)("loses no state if its target %s (strict %s)", async (_, isStrict, fault) => {
    const { cluster, increment } = await startJobs(isStrict, count)
    fault(cluster.world)
    await cluster.leave("a")
    await cluster.pass(60_000)
    expect(await increment("a")).toEqual([2])
  })
})

it("a leaving node tries a silent target again if the other node is full", async () => {
  const { cluster, increment } = await startJobs(true, 3)
  await increment("c")
  await cluster.pass(10_000)
  cutOffFromStore(cluster.world)
  cluster.world.timeline.at(cluster.nowMs + 8000, () => cluster.world.stores.heal())
  await cluster.leave("a")
  expect(await increment("a")).toEqual([2])
})

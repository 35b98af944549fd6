// Nightly only.
/** Tests a node that leaves while its preferred target has a fault that the cluster has not noticed yet. */
import { describe, expect, it } from "@effect/vitest"
import { Handoff, Process, Sworm } from "@sworm/sworm"
import { Effect, Layer, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { steer } from "../support.ts"
import { EngineCluster } from "../engineCluster.ts"

const Job = Process.make("Job", { state: Schema.Int, protocol: [Rpc.make("Increment", { success: Schema.Int })] })

interface Setup {
  /** The effect that `init` runs on the node "b". */
  readonly initOnB?: Effect.Effect<void>
  /** The duration of `beginHandoff`. */
  readonly hookMs?: number
  readonly handoffTimeout?: number
  readonly leaseTtl?: number
  readonly silenceTimeoutMs?: number
}

/** Starts `count` processes on the node "a", which is then full. Their next choice is "b", and their last choice is "c". */
const startJobs = async (
  isStrict: boolean,
  count: number,
  { handoffTimeout, hookMs, initOnB = Effect.void, leaseTtl = 30_000, silenceTimeoutMs = 12_000 }: Setup = {}
) => {
  class Jobs extends Sworm.Service<Jobs>()("Jobs", { processes: [Job], placement: steer, maxChildren: count }) {}
  const jobLayerOn = (id: string) =>
    Jobs.toLayer(Job, {
      init: () => id === "b" ? Effect.mapEager(initOnB, () => 0) : Effect.succeed(0),
      ...hookMs !== undefined && {
        beginHandoff: ({ state }) => Effect.map(Effect.delay(Ref.get(state), hookMs), Handoff.resume)
      },
      handlers: { Increment: (_, { state }) => Ref.updateAndGet(state, (count) => count + 1) }
    })
  const cluster = new EngineCluster((id) => ({ service: Jobs, layer: Layer.provide(Jobs.layer, jobLayerOn(id)) }), {
    // The default of the product replaces that of the test cluster.
    settings: { shutdownTimeout: undefined },
    silenceTimeoutMs,
    strict: () => isStrict ? { leaseTtl, handoffTimeout } : undefined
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
  it.each(FAULTS)(
    "loses no state if the target node of the moves has a fault (the target %s, strict backend: %s)",
    async (_, isStrict, fault) => {
      const { cluster, increment } = await startJobs(isStrict, count)
      fault(cluster.world)
      await cluster.leave("a")
      await cluster.pass(60_000)
      expect(await increment("a")).toEqual([2])
    }
  )
})

it("a leaving node tries an unresponsive target node again if the other node is full", async () => {
  const { cluster, increment } = await startJobs(true, 3)
  await increment("c")
  await cluster.pass(10_000)
  cutOffFromStore(cluster.world)
  cluster.world.timeline.at(cluster.nowMs + 8000, () => cluster.world.stores.heal())
  await cluster.leave("a")
  expect(await increment("a")).toEqual([2])
})

it.each<Setup>([{ hookMs: 3000 }, { handoffTimeout: 15_000 }])(
  "a leaving node moves its processes to a second node if init hangs on the first one (options: %j)",
  async (setup) => {
    const { cluster, increment } = await startJobs(true, 3, { ...setup, initOnB: Effect.never })
    await cluster.leave("a")
    expect(await increment("a")).toEqual([2])
  }
)

it("a leaving node hands its processes to the remaining node if the first target is declared dead during the move", async () => {
  const { cluster, increment } = await startJobs(true, 3, { hookMs: 100, leaseTtl: 5000, silenceTimeoutMs: 30_000 })
  cutOffFromStore(cluster.world)
  cluster.world.network.partition(["a"], ["b"])
  await cluster.leave("a")
  expect(await increment("a")).toEqual([2])
})

it("a drain ends immediately if one node rejects the processes and the other is full", async () => {
  const { cluster, increment } = await startJobs(true, 3, { initOnB: Effect.die("as the test says") })
  await increment("c")
  await cluster.pass(10_000)
  const drain = cluster.world.run("a", Handoff.Handoff.use((handoff) => Stream.runDrain(handoff.drain({ node: "a" }))))!
  await cluster.pass(2000)
  expect(drain.exit?._tag).toBe("Success")
})

it("a leaving node retries a rejected move if the other node is full", async () => {
  let failures = 3
  const initOnB = Effect.suspend(() => failures-- > 0 ? Effect.die("as the test says") : Effect.void)
  const { cluster, increment } = await startJobs(true, 3, { initOnB })
  await increment("c")
  await cluster.pass(10_000)
  await cluster.leave("a")
  expect(await increment("a")).toEqual([2])
})

// Nightly only.
/** Tests the crash of a temporary process on a node that can't reach its strict backend. */
import { expect, it } from "@effect/vitest"
import { Process, Sworm } from "@sworm/sworm"
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { EngineCluster } from "../engineCluster.ts"

const Job = Process.make("Job", {
  state: Schema.Int,
  protocol: [Rpc.make("Increment", { success: Schema.Int }), Rpc.make("Crash")],
  restart: "temporary",
  idleTimeout: 60_000
})

const crashOffline = async (durable: boolean, ...nodes: ReadonlyArray<string>) => {
  class Jobs extends Sworm.Service<Jobs>()("Jobs", { processes: [Job], durable }) {}
  const JobLive = Jobs.toLayer(Job, {
    init: () => Effect.succeed(0),
    handlers: {
      Increment: (_, { state }) => Ref.updateAndGet(state, (count) => count + 1),
      Crash: () => Effect.die("a bug")
    }
  })
  const cluster = new EngineCluster({ service: Jobs, layer: Layer.provide(Jobs.layer, JobLive) }, {
    database: true,
    strict: () => ({})
  })
  const { network, stores } = cluster.world
  const increment = (id: string) => cluster.get(id, (jobs) => jobs.client(Job, "x").Increment())
  await cluster.form(...nodes)
  const { node } = await cluster.get("a", (jobs) => jobs.register("x", Job, {}))
  await increment(node)
  await cluster.pass(1000)
  stores.change({ away: "refusing" }, { node })
  network.partition(["a"], ["b"])
  cluster.begin(node, (jobs) => jobs.client(Job, "x").Crash())
  await cluster.pass(25_000)
  const reconnect = async (): Promise<void> => {
    stores.heal()
    network.heal()
    await cluster.pass(40_000)
  }
  return { cluster, increment, node, reconnect }
}

it.each(["runs", "sleeps", "has left", "was killed"])(
  "the crash of a temporary process on a disconnected node doesn't delete a newer instance that %s",
  async (how) => {
    const { cluster, increment, node, reconnect } = await crashOffline(true, "a", "b")
    const other = node === "a" ? "b" : "a"
    expect(await increment(other)).toBe(2)
    await cluster.pass(how === "sleeps" ? 180_000 : 2000)
    if (how === "has left") await cluster.leave(other)
    if (how === "was killed") cluster.world.crash(other)
    await reconnect()
    expect(await increment(node)).toBe(3)
  }
)

it("a crash on a disconnected node deletes a temporary process in memory that no other node has taken over", async () => {
  const { cluster, reconnect } = await crashOffline(false, "a")
  await reconnect()
  expect(await cluster.get("a", (jobs) => jobs.exists("x"))).toBe(false)
})

it("a durable process continues from its row if its node has lost its lease before it could store the deletion", async () => {
  const { increment, reconnect } = await crashOffline(true, "a")
  await reconnect()
  expect(await increment("a")).toBe(2)
})

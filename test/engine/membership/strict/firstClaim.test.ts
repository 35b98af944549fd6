/** Tests the time between the acquisition of a name and the write of its first registry entry (claim). */
import { expect, it } from "@effect/vitest"
import { Process, Sworm } from "@sworm/sworm"
import { Effect, Layer, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { steer } from "../../support.ts"
import { EngineCluster } from "../../engineCluster.ts"

const Slow = Process.make("Slow", {
  args: { initMs: Schema.Int },
  state: Schema.Int,
  startTimeout: "10 minutes",
  protocol: [Rpc.make("Ping")]
})
class Slows extends Sworm.Service<Slows>()("Slows", { processes: [Slow], durable: true, placement: steer }) {}
const SlowLive = Slows.toLayer(Slow, {
  init: ({ args }) => Effect.as(Effect.sleep(args.initMs), 0),
  handlers: { Ping: () => Effect.void }
})

const clusterOf = async (...ids: ReadonlyArray<string>) => {
  const app = { service: Slows, layer: Layer.provide(Slows.layer, SlowLive) }
  const cluster = new EngineCluster(app, { database: true, strict: () => ({}) })
  await cluster.form(...ids)
  return cluster
}
type Cluster = Awaited<ReturnType<typeof clusterOf>>

/** Registers a name on "a" with a slow start, and counts how often the store is asked to free a name meanwhile. */
const countFreesDuringStart = async (cluster: Cluster, name: string, initMs: number): Promise<number> => {
  let frees = 0
  cluster.world.stores.observe(({ args, method }) => {
    if (method === "txn" && JSON.stringify(args).includes('"deleteRange":{"key":"sworm/default/n/')) frees++
  })
  const registration = cluster.begin("a", (slows) => slows.register(name, Slow, { initMs }))
  await cluster.until("it is registered", () => registration.exit !== undefined, 2 * initMs)
  expect(registration.exit?._tag).toBe("Success")
  const freesDuringStart = frees
  await cluster.get("a", (slows) => slows.unregister(name))
  expect(frees).toBeGreaterThan(freesDuringStart)
  return freesDuringStart
}

it("a starting process keeps its name when part of an earlier deletion record for that name expires", async () => {
  const cluster = await clusterOf("a")
  for (let life = 0; life < 2; life++) {
    await cluster.get("a", (slows) => slows.register("x", Slow, { initMs: 0 }))
    await cluster.get("a", (slows) => slows.unregister("x"))
    await cluster.pass(5000)
  }
  expect(await countFreesDuringStart(cluster, "x", 500_000)).toBe(0)
})

it("a starting process keeps its name when a dead node's deletion record for that name is copied", async () => {
  const cluster = await clusterOf("a", "b", "c")
  // The tombstone of "y@b" keeps the entries of "b" in the registry, including its released claim of "x@b".
  for (const name of ["x@b", "y@b"]) await cluster.get("a", (slows) => slows.register(name, Slow, { initMs: 0 }))
  await cluster.get("a", (slows) => slows.unregister("y@b"))
  await cluster.ended(cluster.moving("x@b", "c", "a"))
  await cluster.leave("b")
  await cluster.get("a", (slows) => slows.unregister("x@b"))
  await cluster.leave("c")
  expect(await countFreesDuringStart(cluster, "x@b", 20_000)).toBe(0)
})

it("a process can move to another node only once the store has its registry entry", async () => {
  const cluster = await clusterOf("a", "b")
  cluster.begin("a", (slows) => slows.register("x@a", Slow, { initMs: 200 }))
  await cluster.pass(150)
  cluster.world.stores.change({ away: "refusing" }, { node: "a", store: "strict" })
  await cluster.until("it runs", () => cluster.running("a").length === 1)
  cluster.world.leave("a")
  await cluster.always("the target has no claim", () => !cluster.isRegistered("b", "x@a"), 1000)
  cluster.world.stores.heal()
  await cluster.until("it has moved", () => cluster.running("b").length === 1)
})

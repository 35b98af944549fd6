// Nightly only.
// The duration of a leave: as long as processes move, within limits. States that exist nowhere else go first.
import { assert, describe, expect, it } from "@effect/vitest"
import { Effect, Layer, Schema } from "effect"
import { Process, Sworm } from "@sworm/sworm"
import { EngineCluster, type NodeSettings } from "../engineCluster.ts"
import { Stage, steer, Thing, thingsOf, TIMEOUT_MS } from "../support.ts"
import { Job, namesAt, startJobs } from "./jobs.ts"

const names = (count: number): ReadonlyArray<string> => Array.from({ length: count }, (_, i) => `n${i}@a`)

/** Starts two nodes. One runs all processes, and needs `stopMs` to close each. */
const clusterOf = async (count: number, stopMs: number, settings: NodeSettings = {}) => {
  const stage = new Stage()
  const cluster = new EngineCluster(thingsOf(stage, { stop: () => Effect.sleep(stopMs) }), { settings })
  await cluster.form("a", "b")
  await cluster.get(
    "a",
    (things) => Effect.forEach(names(count), (name) => things.register(name, Thing, { start: 0 }), { concurrency: 100 })
  )
  await cluster.get(
    "a",
    (things) => Effect.forEach(names(count), (name) => things.client(Thing, name).Add({ by: 7 }), { concurrency: 100 })
  )
  return { stage, cluster }
}

const statesOn = (cluster: Awaited<ReturnType<typeof clusterOf>>["cluster"], count: number) =>
  cluster.get(
    "b",
    (things) => Effect.forEach(names(count), (name) => things.client(Thing, name).Get(), { concurrency: 100 })
  )

const Only = Process.make("Only", { state: Schema.Int, protocol: [], snapshot: false })
const Saved = Process.make("Saved", { state: Schema.Int, protocol: [], snapshot: { every: "1 second" } })
const Kept = Process.make("Kept", { state: Schema.Int, protocol: [], snapshot: "eachCall" })
class Boxes extends Sworm.Service<Boxes>()("Boxes", { placement: steer, processes: [Only, Saved, Kept] }) {}
const boxesOf = (order: Array<string>) => {
  const layerOf = (type: typeof Only | typeof Saved | typeof Kept) =>
    Boxes.toLayer(type, {
      init: () => Effect.succeed(0),
      stop: () => Effect.andThen(Effect.sync(() => void order.push(type.name)), Effect.sleep(100)),
      handlers: {}
    })
  return Boxes.layer.pipe(Layer.provide([layerOf(Only), layerOf(Saved), layerOf(Kept)]))
}

describe("a node that leaves", () => {
  it("waits while processes are still moving, and loses nothing", { timeout: TIMEOUT_MS }, async () => {
    const count = 3000
    const { cluster } = await clusterOf(count, 4000, { shutdownTimeout: undefined })
    const since = cluster.nowMs
    await cluster.leave("a")
    assert.isAbove(cluster.nowMs - since, 10_000, "or this shows nothing")
    assert.isBelow(cluster.nowMs - since, 25_000)
    assert.deepStrictEqual(new Set(await statesOn(cluster, count)), new Set([7]))
  })

  it("finishes within 30 seconds even if its processes need longer to move", { timeout: TIMEOUT_MS }, async () => {
    const { cluster } = await clusterOf(7000, 4000, { shutdownTimeout: undefined })
    const since = cluster.nowMs
    await cluster.leave("a")
    assert.isAbove(cluster.nowMs - since, 20_000, "or this shows nothing")
    assert.isBelow(cluster.nowMs - since, 30_000, "which is what Kubernetes gives it")
  })

  it("first hands over the states that exist nowhere else", { timeout: TIMEOUT_MS }, async () => {
    const order: Array<string> = []
    const cluster = new EngineCluster({ service: Boxes, layer: boxesOf(order) })
    await cluster.form("a", "b")
    const all = [Kept, Saved, Only].flatMap((type) => names(100).map((name) => [type, `${type.name} ${name}`] as const))
    await cluster.get(
      "a",
      (boxes) => Effect.forEach(all, ([type, name]) => boxes.register(name, type, {}), { concurrency: 100 })
    )
    await cluster.leave("a")
    const first = (of: string): number => order.indexOf(of)
    assert.strictEqual(order.length, 300)
    assert.isTrue(first("Only") < first("Saved") && first("Saved") < first("Kept"))
    assert.isBelow(order.lastIndexOf("Only"), first("Kept"))
  })
})

it("the last node stores the initial states of only 1,000 processes that have had no turn, and says so", async () => {
  const { cluster, leave, register, warnings } = await startJobs("a", { durable: true }, { database: true })
  await register(["used"])
  await cluster.get("a", (jobs) => jobs.registerAll(Job, namesAt("a", 1002).map((name) => ({ name, args: {} }))))
  let commits = 0
  cluster.world.stores.observe(({ method }) => void (method === "commit" && commits++))
  await leave("a")
  expect([commits, warnings("a")]).toEqual([1000, [
    expect.stringMatching(/^The states of 2 processes that have had no turn/)
  ]])
})

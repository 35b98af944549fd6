// Two of three nodes can't connect, from the start or later, in one or both directions: everything between them works
// through the third.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Layer, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { EngineCluster } from "../engineCluster.ts"
import { steer, TIMEOUT_MS } from "../support.ts"

const SILENCE_MS = 4000
const COUNT = 40

const Source = Process.make("Source", {
  state: Schema.Int,
  protocol: [
    Rpc.make("Hi", { success: Schema.String }),
    Rpc.make("Cast"),
    Rpc.make("Casts", { success: Schema.Int }),
    /** A number every quarter of a second. */
    Rpc.make("Numbers", { success: Schema.Int, stream: true })
  ]
})

interface Sources {
  readonly "~sources": never
}

const appOf = () => {
  class Service extends Sworm.Service<Sources>()("Sources", { placement: steer, processes: [Source] }) {}
  let casts = 0
  const implementation = Service.toLayer(Source, {
    init: () => Effect.succeed(0),
    handlers: {
      Hi: (_, { name }) => Effect.succeed(`hi from ${name}`),
      Cast: () => Effect.sync(() => void casts++),
      Casts: () => Effect.sync(() => casts),
      Numbers: () =>
        Stream.fromIterable(Array(COUNT).keys()).pipe(Stream.mapEffect((n) => Effect.as(Effect.sleep("250 millis"), n)))
    }
  })
  return { service: Service, layer: Layer.provide(Service.layer, implementation) }
}

type Way = readonly [from: string, to: string]
const ways: ReadonlyArray<readonly [string, ReadonlyArray<Way>]> = [
  ["in both directions", [["a", "b"], ["b", "a"]]],
  ["in one direction", [["a", "b"]]],
  ["in the other direction", [["b", "a"]]]
]

const clusterOf = () => new EngineCluster(appOf(), { silenceTimeoutMs: SILENCE_MS })

describe("two nodes that can only connect through a relay", () => {
  it.each(ways)(
    "form one cluster and serve each other's requests if they never had a direct connection (%s)",
    async (_, cuts) => {
      const cluster = clusterOf()
      for (const [from, to] of cuts) cluster.world.network.cut(from, to)
      await cluster.form("c", "a", "b")
      assert.strictEqual((await cluster.get("a", (things) => things.register("one@b", Source, {}))).node, "b")
      assert.strictEqual((await cluster.get("b", (things) => things.register("one@a", Source, {}))).node, "a")
      assert.strictEqual(await cluster.get("a", (things) => things.client(Source, "one@b").Hi()), "hi from one@b")
      await cluster.get("b", (things) => things.unregister("one@a"))
    },
    TIMEOUT_MS
  )

  it.each(ways)(
    "continue their calls, casts and streams when they lose their direct connection (%s)",
    async (_, cuts) => {
      const cluster = clusterOf()
      await cluster.form("a", "b", "c")
      await cluster.get("a", (things) => things.register("one@b", Source, {}))
      const reading = cluster.begin("a", (things) => Stream.runCollect(things.client(Source, "one@b").Numbers()))
      await cluster.pass(1000)
      for (const [from, to] of cuts) cluster.world.network.cut(from, to)
      const call = cluster.begin("a", (things) => things.client(Source, "one@b", { timeout: "10 seconds" }).Hi())
      assert.isTrue(Exit.isSuccess(await cluster.ended(call)))
      const before = await cluster.get("a", (things) => things.client(Source, "one@b").Casts())
      for (let i = 0; i < 5; i++) await cluster.get("a", (things) => things.cast(Source, "one@b", "Cast", undefined))
      await cluster.pass(100)
      assert.strictEqual(await cluster.get("a", (things) => things.client(Source, "one@b").Casts()), before + 5)
      cluster.world.network.heal()
      const read = await cluster.ended(reading)
      assert.deepStrictEqual(Exit.isSuccess(read) ? [...read.value] : read, [...Array(COUNT).keys()])
      assert.deepStrictEqual(cluster.statuses("a"), ["b alive", "c alive"])
    },
    TIMEOUT_MS
  )
})

// PROTOCOL R7: the surviving copy merges each other copy once, however often that is requested.
import { assert, it } from "@effect/vitest"
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { EngineCluster } from "../engineCluster.ts"
import { steer, TIMEOUT_MS } from "../support.ts"

const Ledger = Process.make("Ledger", {
  args: { start: Schema.Int },
  state: Schema.Int,
  protocol: [Rpc.make("Get", { success: Schema.Int })]
})

it("[R7] [H18] a state whose merge is requested again after a lost response is merged once", async () => {
  class Ledgers extends Sworm.Service<Ledgers>()("Ledgers", {
    processes: [Ledger],
    placement: steer,
    redistribution: "passive"
  }) {}
  let merges = 0
  const implementation = Ledgers.toLayer(Ledger, {
    init: ({ args }) => Effect.succeed(args.start),
    resolveConflict: (mine, theirs) => {
      merges++
      // loses the response, and the replicated claim
      cluster.world.network.cut("a", "b")
      cluster.world.network.cut("a", "c")
      return mine + theirs
    },
    handlers: { Get: (_, { state }) => Ref.get(state) }
  })
  const app = { service: Ledgers, layer: Layer.provide(Ledgers.layer, implementation) }
  const cluster: EngineCluster<Ledgers, Sworm.SwormClient<typeof Ledger>> = new EngineCluster(app, {
    settings: { handoffTimeout: "500 millis" }
  })
  for (const id of ["a", "b", "c"]) cluster.ids.add(id)
  cluster.world.network.partition(["a"], ["b", "c"])
  cluster.start("a", "b", "c")
  await cluster.until(
    "they are two",
    () => cluster.candidates("b").length === 2 && cluster.candidates("a").length === 1
  )
  await cluster.get("a", (ledgers) => ledgers.register("one", Ledger, { start: 10 }))
  await cluster.pass(50)
  await cluster.get("b", (ledgers) => ledgers.register("one", Ledger, { start: 1 }))
  cluster.world.network.heal()
  await cluster.until("it has merged", () => merges > 0)
  // longer than a request waits for its response, but too short for a node to be declared dead
  await cluster.pass(900)
  cluster.world.network.heal()
  await cluster.until("one is left", () => cluster.isTogether() && cluster.running().length === 1 && cluster.isAgreed())
  assert.strictEqual(merges, 1)
  assert.strictEqual(await cluster.get("c", (ledgers) => ledgers.client(Ledger, "one").Get()), 11)
}, TIMEOUT_MS)

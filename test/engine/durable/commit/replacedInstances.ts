/** A durable counter on gossip, whose instance runs on node "a" at first. */
import { Effect, Layer, Option, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm, View } from "@sworm/sworm"
import { EngineCluster, type EngineClusterOptions } from "../../engineCluster.ts"
import { steer } from "../../support.ts"

export const NAME = "counter@a"

export const Counter = Process.make("Counter", {
  state: Schema.Int,
  protocol: [
    Rpc.make("Add", { success: Schema.Int }),
    Rpc.make("Get", { success: Schema.Int }),
    Rpc.make("Read", { success: Schema.Int }).annotate(Process.Reads, true)
  ]
})
const Count = View.of(Counter, "Count", Schema.Int, (count) => count)

export class Counters
  extends Sworm.Service<Counters>()("Counters", { processes: [Counter], placement: steer, durable: true }) {}

const layer = Layer.provide(
  Counters.layer,
  Counters.toLayer(Counter, {
    init: () => Effect.succeed(0),
    handlers: {
      Add: (_, { state }) => Ref.updateAndGet(state, (count) => count + 1),
      Get: (_, { state }) => Ref.get(state),
      Read: (_, { state }) => Ref.get(state)
    }
  })
)

type Request = (counters: Counters["Service"]) => Effect.Effect<number, unknown>

export const add: Request = (counters) => counters.client(Counter, NAME, { timeout: "10 seconds" }).Add()

/** The responses that need no write. */
export const looks: Readonly<Record<string, Request>> = {
  "a turn that changes nothing": (counters) => counters.client(Counter, NAME, { timeout: "1 second" }).Get(),
  "a read": (counters) => counters.client(Counter, NAME, { timeout: "1 second" }).Read(),
  "the first value of a view": (counters) =>
    Stream.runHead(counters.follow(Count, NAME)).pipe(Effect.map(Option.getOrThrow), Effect.timeout("1 second"))
}

/** Starts three nodes, and counts to 1. `requests` lists the store's requests for the counter's row from then on. */
export const openCounter = async (options: EngineClusterOptions = {}) => {
  const cluster = new EngineCluster({ service: Counters, layer }, { database: true, ...options })
  await cluster.form("a", "b", "c")
  await cluster.get("a", (counters) => Effect.andThen(counters.register(NAME, Counter, {}), add(counters)))
  const requests: Array<string> = []
  cluster.world.stores.observe(({ args, method }) => {
    if (method === "commit" || (method === "get" && args[1] === NAME)) requests.push(method)
  })
  return { cluster, requests }
}

/** Durable desks that sleep when idle. Node "web" has only their client. */
import { Effect, Layer, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sends, Sworm, View } from "@sworm/sworm"
import { EngineCluster, type EngineClusterOptions } from "../../engineCluster.ts"
import { steer } from "../../support.ts"
import { clusterOptions, Stores } from "./rooms.ts"

export const Desk = Process.make("Desk", {
  state: Schema.Int,
  idleTimeout: "1 second",
  protocol: [
    Rpc.make("Add", { success: Schema.Int }),
    Rpc.make("Arm"),
    Rpc.make("Send", { payload: { to: Schema.String } }),
    Rpc.make("List", { success: Schema.Int, stream: true }),
    Rpc.make("Hang").annotate(Process.Reads, true)
  ]
})
export const Count = View.of(Desk, "Count", Schema.Int, (count) => count)

export class Desks extends Sworm.Service<Desks>()("Desks", {
  processes: [Desk],
  placement: steer,
  redistribution: "passive",
  durable: true
}) {}

const hosting = Desks.layer.pipe(Layer.provide(Desks.toLayer(Sends.from(Desk, [Desk]), {
  init: () => Effect.succeed(0),
  handlers: {
    Add: (_, { state }) => Ref.updateAndGet(state, (count) => count + 1),
    Arm: (_, { timers }) => timers.after("Add", "10 days"),
    Send: ({ to }, { send }) => send(Desk, to, "Add", undefined),
    List: (_, { state }) => Stream.fromEffect(Ref.get(state)),
    Hang: () => Effect.never
  },
  returned: () => Effect.void
})))

export const openDesks = async (options: EngineClusterOptions = {}, stores = new Stores()) => {
  const cluster = new EngineCluster<Desks, Desks["Service"]>(
    (id) => ({ service: Desks, layer: id === "web" ? Desks.layerClient : hosting }),
    { ...clusterOptions(stores, 1), ...options }
  )
  const ids = ["a", "b", "web"]
  cluster.start(...ids)
  await cluster.until(
    "all have met",
    () => ids.every((id) => cluster.syncedOn(id).length === 3 && cluster.candidates(id).length === 2)
  )
  const asleep = () =>
    cluster.untilLasting("no name is in memory", () => ids.every((id) => cluster.names(id).length === 0), 300)
  return { cluster, asleep }
}

/** Opens the desks on "gossip" or "strict". */
export const openDesksOn = (backend: string) => openDesks({ strict: () => backend === "strict" ? {} : undefined })

/** Registers `key@a`, with the alias `key`, and a second desk. */
export const prepare = (key: string) => (desks: Desks["Service"]) =>
  Effect.all([
    desks.register(`other ${key}@a`, Desk, {}),
    desks.register(`${key}@a`, Desk, {}, { metadata: 1 }),
    desks.alias(key, `${key}@a`),
    desks.join("all", key),
    desks.client(Desk, key).Add()
  ])

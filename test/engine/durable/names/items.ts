/** A durable counter for a `TestCluster`, which soon falls asleep. */
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { steer } from "../../support.ts"

export const Item = Process.make("Item", {
  state: Schema.Int,
  idleTimeout: "2 seconds",
  protocol: [
    Rpc.make("Add", { success: Schema.Int }),
    Rpc.make("Get", { success: Schema.Int }).annotate(Process.Reads, true),
    Rpc.make("Stop")
  ]
})
export class Items extends Sworm.Service<Items>()("Items", { processes: [Item], placement: steer, durable: true }) {}

export const ItemsLive = Layer.provide(
  Items.layer,
  Items.toLayer(Item, {
    init: () => Effect.succeed(0),
    handlers: {
      Add: (_, { state }) => Ref.updateAndGet(state, (count) => count + 1),
      Get: (_, { state }) => Ref.get(state),
      Stop: (_, { stop }) => stop
    }
  })
)

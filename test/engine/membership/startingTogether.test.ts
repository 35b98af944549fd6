// Nodes that start at the same time, so that the first request meets a cluster that is still forming.
import { expect } from "@effect/vitest"
import { Effect, Layer, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Memory, Process, Sworm } from "@sworm/sworm"
import { VirtualNetwork } from "@sworm/sworm/testing"
import { itVirtual } from "../../support/virtualTime.ts"

const Cart = Process.make("Cart", { protocol: [Rpc.make("Where", { success: Schema.String })] })
class Carts extends Sworm.Service<Carts>()("Carts", { processes: [Cart] }) {}
const Host = Layer.provide(
  Carts.layer,
  Carts.toLayer(Cart, { init: () => Effect.void, handlers: { Where: (_, { node }) => Effect.succeed(node) } })
)

itVirtual(
  "a client node that has started the cluster waits for a host that is still joining",
  () =>
    Effect.gen(function* () {
      yield* Layer.build(Layer.provide(Host, Memory.layerNode({ id: "worker" })))
      // The node with the lowest id forms the cluster.
      const Gateway = Layer.provide(Carts.layerClient, Memory.layerNode({ id: "gateway", seeds: ["worker"] }))
      expect(yield* Effect.provide(Carts.use((carts) => carts.ensure(Cart, "cart", {}).Where()), Gateway)).toBe(
        "worker"
      )
    }).pipe(Effect.scoped, Effect.provide(VirtualNetwork.layer()))
)

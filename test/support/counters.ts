/** A program of counters for tests on a `TestCluster`. */
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { type Placement, Process, Sworm } from "@sworm/sworm"

export const Counter = Process.make("Counter", {
  state: Schema.Int,
  protocol: [Rpc.make("Add", { success: Schema.Int })]
})

export const countersOf = (options: { readonly durable: boolean; readonly placement?: Placement.Placement }) => {
  class Counters extends Sworm.Service<Counters>()("Counters", { processes: [Counter], ...options }) {}
  const handlers = Counters.toLayer(Counter, {
    init: () => Effect.succeed(0),
    handlers: { Add: (_, { state }) => Ref.updateAndGet(state, (count) => count + 1) }
  })
  return { Counters, Live: Layer.provide(Counters.layer, handlers) }
}

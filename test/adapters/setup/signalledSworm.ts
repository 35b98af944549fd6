/** The sworm of `signalled.ts`, whose process runs on the node "child" while that node is there. */
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Placement, Process, Sworm } from "../../../mod.ts"

export const Counter = Process.make("Counter", {
  state: Schema.Int,
  snapshot: false,
  protocol: [Rpc.make("Add", { success: Schema.Int })]
})
export class Counters extends Sworm.Service<Counters>()("Counters", {
  processes: [Counter],
  placement: Placement.make("child first", (_, nodes) => nodes.find(({ id }) => id === "child") ?? nodes[0]),
  durable: false
}) {}

/** The handoff takes a while, so that a program which ends too early records no reason. */
export const countersRecording = (record: (reason: string) => void) =>
  Layer.provide(
    Counters.layer,
    Counters.toLayer(Counter, {
      init: () => Effect.succeed(0),
      handlers: { Add: (_, { state }) => Ref.updateAndGet(state, (count) => count + 1) },
      stop: (reason) => Effect.delay(Effect.sync(() => record(reason)), 300)
    })
  )

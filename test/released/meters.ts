/** A node whose processes load their count in `init`, and save it in the `stop` hook. Their moves carry no state. */
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Handoff, Memory, Process, Sworm } from "@sworm/sworm"

const Meter = Process.make("Meter", {
  state: Schema.Int,
  handoff: false,
  protocol: [Rpc.make("Add", { success: Schema.String })]
})
class Meters
  extends Sworm.Service<Meters>()("Meters", { processes: [Meter], durable: false, redistribution: "passive" }) {}

/** The data that the nodes of a test share outside the cluster. */
export interface Outside {
  saved: number
  /** The node on which `init` fails. */
  broken?: string
}

export const layerNode = (id: string, seeds: ReadonlyArray<string>, outside: Outside) => {
  const code = Meters.toLayer(Meter, {
    init: () => outside.broken === id ? Effect.fail("a setting is missing") : Effect.succeed(outside.saved),
    stop: (_, { state }) => Effect.delay(Effect.map(Ref.get(state), (count) => void (outside.saved = count)), 100),
    handlers: { Add: (_, { state }) => Effect.map(Ref.updateAndGet(state, (n) => n + 1), (n) => `${n} on ${id}`) }
  })
  return Meters.layer.pipe(Layer.provide(code), Layer.provideMerge(Memory.layerNode({ id, seeds })))
}

export const add = Meters.use((meters) => meters.ensure(Meter, "meter", {}).Add())

export const move = (to: string) => Handoff.Handoff.use((handoff) => handoff.move("Meters", "meter", to))

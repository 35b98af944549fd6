/** The errands of `shop.ts`, whose handler commits half of its changes by a reentrant call. */
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import type { Step } from "./wallets.ts"

const keyed = { key: Schema.String }

export const Errand = Process.make("Errand", {
  state: Schema.Array(Schema.String),
  snapshot: "eachCall",
  reentrant: true,
  protocol: [
    Rpc.make("Run", { payload: keyed, primaryKey: ({ key }) => key }),
    Rpc.make("RunByTimer", { payload: keyed }),
    Rpc.make("Nested"),
    Rpc.make("Read", { success: Schema.Array(Schema.String) })
  ]
})

export class Errands extends Sworm.Service<Errands>()("Errands", { processes: [Errand], names: "durable" }) {}

export const layerErrands = (step: Step) =>
  Layer.provide(
    Errands.layer,
    Errands.toLayer(Errand, {
      init: () => Effect.succeed([]),
      handlers: {
        Run: Effect.fnUntraced(function* ({ key }, { name, state }) {
          yield* Ref.update(state, (lines) => [...lines, `${key} begun`])
          yield* Effect.orDie((yield* Errands).client(Errand, name).Nested())
          yield* step(`errand ${name}: ${key}`)
          yield* Ref.update(state, (lines) => [...lines, `${key} finished`])
        }),
        RunByTimer: ({ key }, { timers }) => timers.after("Run", 0, { key }),
        Nested: () => Effect.void,
        Read: (_, { state }) => Ref.get(state)
      }
    })
  )

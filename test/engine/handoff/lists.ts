/** Lists of operations, which keep each acknowledged one on two replicas. */
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { steer } from "../support.ts"

export const List = Process.make("List", {
  state: Schema.Array(Schema.String),
  snapshot: { every: "call", replicas: 2 },
  protocol: [
    Rpc.make("Add", { payload: { op: Schema.String }, success: Schema.Int }),
    Rpc.make("Get", { success: Schema.Array(Schema.String) })
  ]
})
export class Lists extends Sworm.Service<Lists>()("Lists", { processes: [List], placement: steer }) {}
export type Client = Sworm.SwormClient<typeof List>

const implementation = Lists.toLayer(List, {
  init: () => Effect.succeed<ReadonlyArray<string>>([]),
  handlers: {
    Add: ({ op }, { state }) => Ref.modify(state, (ops) => [ops.length + 1, [...ops, op]]),
    Get: (_, { state }) => Ref.get(state)
  }
})
export const layer = Lists.layer.pipe(Layer.provide(implementation))

/** Names of lists that move to b, then to c. */
export const NAMES = Array.from({ length: 40 }, (_, i) => `list-${i}@${i % 2 === 0 ? "a" : "d"}`)

/** A counter. Each test adds its own name and options: `Process.make("Kept", { ...counter, snapshot: "eachCall" })`. */
import { Effect, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"

export const counter = {
  state: Schema.Int,
  protocol: [Rpc.make("Add", { success: Schema.Int }), Rpc.make("Get", { success: Schema.Int })]
} as const

interface Self {
  readonly state: Ref.Ref<number>
}

/** The implementation of a `counter`. */
export const counting = {
  init: () => Effect.succeed(0),
  handlers: {
    Add: (_: unknown, { state }: Self) => Ref.updateAndGet(state, (count) => count + 1),
    Get: (_: unknown, { state }: Self) => Ref.get(state)
  }
}

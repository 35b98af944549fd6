/** An account that lists its operations, so that a test sees which were lost, repeated or reordered. Use it like `counter.ts`. */
import { Effect, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"

const Operations = Schema.Array(Schema.String)

export const account = {
  state: Operations,
  protocol: [
    /** Answers the number of operations. */
    Rpc.make("Add", { payload: { op: Schema.String }, success: Schema.Int }),
    Rpc.make("Get", { success: Operations })
  ]
} as const

interface Self {
  readonly state: Ref.Ref<ReadonlyArray<string>>
}

/** The implementation of an `account`. */
export const accounting = {
  init: () => Effect.succeed<ReadonlyArray<string>>([]),
  handlers: {
    Add: ({ op }: { readonly op: string }, { state }: Self) =>
      Ref.modify(state, (ops) => [ops.length + 1, [...ops, op]]),
    Get: (_: unknown, { state }: Self) => Ref.get(state)
  }
}

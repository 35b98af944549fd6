/** The sworm of the nodes in these tests: counters. */
import { Effect, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import process from "node:process"
import { Placement, Process, Sworm } from "@sworm/sworm"

export const Counter = Process.make("Counter", {
  args: { start: Schema.Int },
  state: Schema.Int,
  protocol: [
    Rpc.make("Increment", { payload: { by: Schema.Int }, success: Schema.Int }),
    Rpc.make("Get", { success: Schema.Int }),
    // the node on which the handler really runs, whatever the registry says
    Rpc.make("Where", { success: Schema.String }),
    // writes this many lines to the log of its node
    Rpc.make("Chat", { payload: { lines: Schema.Int }, success: Schema.String })
  ]
})

/** With the flag `--placement keepAll`, both sides of a network partition run the counters. */
const options = process.argv.includes("keepAll") ? { placement: Placement.keepAll() } : {}

export class Counters extends Sworm.Service<Counters>()("Counters", { processes: [Counter], ...options }) {}

export const CounterLayer = Counters.toLayer(Counter, {
  init: ({ args }) => Effect.succeed(args.start),
  handlers: {
    Increment: ({ by }, { state }) => Ref.updateAndGet(state, (n) => n + by),
    Get: (_, { state }) => Ref.get(state),
    Where: (_, { node }) => Effect.succeed(node),
    // where the log can't be written, some runtimes' consoles throw: no reason for a process to crash
    Chat: ({ lines }, { node }) =>
      Effect.forEach(
        Array.from({ length: lines }),
        (_, line) => Effect.catchCause(Effect.logInfo(`Line ${line} of many`), () => Effect.void),
        { discard: true }
      ).pipe(Effect.as(node))
  }
})

/**
 * A node that runs on this version and on the rejected release. Its argument is the options of `Setup` in JSON. The
 * node adds one to a counter, prints a `Report`, and runs until SIGTERM.
 */
import { Effect, Layer, Logger, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import process from "node:process"
import { Membership, Process, Sworm } from "@sworm/sworm"
import * as Setup from "@sworm/sworm/setup"

export interface Report {
  readonly count?: number
  readonly address?: string
  /** Why the node has not started. */
  readonly error?: string
}

const options = JSON.parse(process.argv[2]!) as Setup.SetupOptions
const durable = options.database !== undefined

const Counter = Process.make("Counter", { state: Schema.Int, protocol: [Rpc.make("Add", { success: Schema.Int })] })
class Counters extends Sworm.Service<Counters>()("Counters", { processes: [Counter], durable }) {}
const CounterLayer = Counters.toLayer(Counter, {
  init: () => Effect.succeed(0),
  handlers: { Add: (_, { state }) => Ref.updateAndGet(state, (count) => count + 1) }
})

const report = (line: Report): Effect.Effect<void> => Effect.sync(() => console.log(JSON.stringify(line)))

const App = Counters.layer.pipe(
  Layer.provide(CounterLayer),
  Layer.provideMerge(durable ? Setup.layer(options) : Setup.layerWithoutDatabase(options)),
  Layer.provide(Logger.layer([]))
)

const main = Effect.gen(function* () {
  const count = yield* (yield* Counters).ensure(Counter, "one", {}).Add()
  yield* report({ count, address: (yield* (yield* Membership.Membership).self).address })
  return yield* Effect.never
})

Setup.runMain(Effect.catch(Effect.provide(main, App), (error) => report({ error: `${error._tag}: ${error.message}` })))

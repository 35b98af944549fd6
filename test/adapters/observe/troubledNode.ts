/**
 * A node that its variables configure, with 150 counters that have replicas, and 20 that have no snapshots. With
 * `IS_BUSY`, it has only the former, and keeps calling them.
 */
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import process from "node:process"
import { Process, Sworm } from "@sworm/sworm"
import * as Setup from "@sworm/sworm/setup"

const protocol = [Rpc.make("Add", { success: Schema.Int })] as const
const Kept = Process.make("Kept", { state: Schema.Int, protocol })
const Fleeting = Process.make("Fleeting", { state: Schema.Int, snapshot: false, protocol })
class Counters extends Sworm.Service<Counters>()("Counters", { processes: [Kept, Fleeting], durable: false }) {}

const counter = {
  init: () => Effect.succeed(0),
  handlers: { Add: (_: void, { state }: { readonly state: Ref.Ref<number> }) => Ref.updateAndGet(state, (n) => n + 1) }
}

const isBusy = process.env["IS_BUSY"] !== undefined

const callAll = Effect.gen(function* () {
  const counters = yield* Counters
  yield* Effect.all([
    ...Array.from({ length: 150 }, (_, at) => counters.ensure(Kept, `kept-${at}`, {}).Add()),
    ...Array.from({ length: isBusy ? 0 : 20 }, (_, at) => counters.ensure(Fleeting, `fleeting-${at}`, {}).Add())
  ], { concurrency: 25 })
  yield* Effect.log("All counters are called")
  for (let at = 0; isBusy; at++) {
    yield* Effect.forkChild(Effect.ignore(counters.client(Kept, `kept-${at % 150}`).Add()))
    yield* Effect.sleep("100 millis")
  }
})

const App = Layer.effectDiscard(Effect.forkScoped(Effect.eventually(callAll))).pipe(
  Layer.provide(Counters.layer),
  Layer.provide([Counters.toLayer(Kept, counter), Counters.toLayer(Fleeting, counter)])
)
if (process.env["DATABASE_URL"] === undefined) {
  await Setup.startWithoutDatabase(App, await Effect.runPromise(Setup.configWithoutDatabase))
} else {
  await Setup.start(App, await Effect.runPromise(Setup.config))
}

/**
 * A node whose addresses come from outside: `sworm run` sets where it listens, which nodes it joins, and where its page
 * is.
 *
 *     npm run sworm -- run examples/observe/main.ts --nodes 4
 *
 * Its counts are kept on another node with each call, so that none is lost even when one is killed.
 */
import { Effect, Layer, ManagedRuntime, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import process from "node:process"
import { Process, Sworm } from "@sworm/sworm"
import * as Gossip from "@sworm/sworm/gossip"
import * as Observe from "@sworm/sworm/observe"
import * as WebSocketTransport from "@sworm/sworm/websocket"

export const Counter = Process.make("Counter", {
  state: Schema.Int,
  protocol: [Rpc.make("Add", { payload: { by: Schema.Int }, success: Schema.Int })]
})

export class Counters extends Sworm.Service<Counters>()("Counters", { processes: [Counter] }) {}

const CounterLayer = Counters.toLayer(Counter, {
  init: () => Effect.succeed(0),
  handlers: { Add: ({ by }, { state }) => Ref.updateAndGet(state, (count) => count + by) }
})

const App = Counters.layer.pipe(
  Layer.provide(CounterLayer),
  Layer.provide(Observe.layer()),
  Layer.provide(Gossip.layer({ shutdownTimeout: "25 seconds" })),
  Layer.provide(WebSocketTransport.layer())
)

if (process.argv[1]?.endsWith("observe/main.ts") === true) {
  const runtime = ManagedRuntime.make(App)
  // A signal can arrive twice, since npm and `sworm run` forward theirs.
  let closing: Promise<void> | undefined
  const close = () => closing ??= runtime.dispose().then(() => process.exit())
  for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, close)
  await runtime.context()
}

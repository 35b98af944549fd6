/** A program whose files a test edits: each request to its port adds a step to a counter that only memory keeps. */
import { Effect, Layer, ManagedRuntime, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { writeFileSync } from "node:fs"
import { createServer } from "node:http"
import process from "node:process"
import { Process, Sworm } from "@sworm/sworm"
import * as Gossip from "@sworm/sworm/gossip"
import * as WebSocketTransport from "@sworm/sworm/websocket"
import { step } from "./step.ts"

const Counter = Process.make("Counter", { state: Schema.Int, protocol: [Rpc.make("Add", { success: Schema.Int })] })
class Counters extends Sworm.Service<Counters>()("Counters", { processes: [Counter] }) {}
const CounterLayer = Counters.toLayer(Counter, {
  init: () => Effect.succeed(0),
  handlers: { Add: (_, { state }) => Ref.updateAndGet(state, (count) => count + step) }
})

const runtime = ManagedRuntime.make(Counters.layer.pipe(
  Layer.provide(CounterLayer),
  Layer.provide(Gossip.layer()),
  Layer.provide(WebSocketTransport.layer())
))
const add = Effect.gen(function* () {
  const counters = yield* Counters
  yield* counters.whereisOrRegister("visits", Counter, {})
  return yield* counters.client(Counter, "visits").Add()
})

for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => runtime.dispose().then(() => process.exit()))
await runtime.context()
createServer((_, response) => {
  runtime.runPromise(add).then(
    (count) => {
      writeFileSync("written.json", `${count}`)
      response.end(`${count}`)
    },
    (error) => response.writeHead(500).end(String(error))
  )
}).listen(Number(process.env["PORT"]), "127.0.0.1")

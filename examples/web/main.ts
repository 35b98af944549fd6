/**
 * A web server that calls processes. Start two, and they share their counters:
 *
 *     node examples/web/main.ts
 *     deno run -A examples/web/main.ts 8082 8081
 *
 *     curl -d '{"by":2}' http://127.0.0.1:8081/counters/visits
 *     curl http://127.0.0.1:8082/counters/visits
 *
 * The first port is its own, 8081 if none is given; the others are those of web servers that it should find. The nodes
 * speak to each other 1000 ports above.
 */
import { Effect, Layer } from "effect"
import { HttpRouter } from "effect/http"
import process from "node:process"
import { Discovery } from "@sworm/sworm"
import * as Gossip from "@sworm/sworm/gossip"
import * as Web from "@sworm/sworm/web"
import * as WebSocketTransport from "@sworm/sworm/websocket"
import { CounterLayer, Counters } from "./counters.ts"
import { Routes } from "./routes.ts"

const [port = 8081, ...others] = process.argv.slice(2).map(Number)
const addressOf = (port: number): string => `127.0.0.1:${port + 1000}`

const App = HttpRouter.serve(Routes, { disableLogger: true }).pipe(
  // answers what it has begun when it ends; then the counters go to the other nodes
  Layer.provide(Web.layerServer({ listen: `127.0.0.1:${port}` })),
  Layer.provide(Counters.layer),
  Layer.provide(CounterLayer),
  Layer.provide(Gossip.layer()),
  Layer.provide(WebSocketTransport.layer({
    listen: addressOf(port),
    discovery: Discovery.seeds(others.map(addressOf))
  }))
)

const main = Effect.gen(function* () {
  yield* Layer.build(App)
  console.log(`http://127.0.0.1:${port}/counters is open`)
  yield* Effect.never
})

const fiber = Effect.runFork(Effect.scoped(main))
fiber.addObserver(() => process.exit())
// A signal can arrive twice, since npm and `sworm run` forward theirs.
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => fiber.interruptUnsafe())

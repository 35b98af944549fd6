/**
 * One node with a web server: `node examples/auction/node.ts FILE PAYMENTS_URL PORT [PORT OF ANOTHER]…`
 *
 * The nodes share the file, and speak to each other 1000 ports above. On several machines, use `Sql.layer`, and give
 * `WebSocketTransport.layer` a `secret` and the addresses of all: see docs/start.md.
 */
import { Cause, Effect, Layer } from "effect"
import process from "node:process"
import { Discovery } from "@sworm/sworm"
import * as Gossip from "@sworm/sworm/gossip"
import * as Sql from "@sworm/sworm/sql"
import * as WebSocketTransport from "@sworm/sworm/websocket"
import { AuctionHouse } from "./auction.ts"
import { paymentsAt } from "./payments.ts"
import { serve } from "./web.ts"

const [file = "auction.db", paymentsUrl = "http://127.0.0.1:8083", ...ports] = process.argv.slice(2)
const [port = 8081, ...others] = ports.map(Number)
const addressOf = (port: number): string => `127.0.0.1:${port + 1000}`

const App = serve(port).pipe(
  Layer.provide(AuctionHouse),
  Layer.provide(paymentsAt(paymentsUrl)),
  Layer.provide(Gossip.layer()),
  Layer.provide(Sql.layerSqlite({ file })),
  Layer.provide(WebSocketTransport.layer({
    id: `node-${port}`,
    listen: addressOf(port),
    discovery: Discovery.seeds(others.map(addressOf))
  }))
)

const main = Effect.gen(function* () {
  yield* Layer.build(App)
  console.log(`http://127.0.0.1:${port} is open (process ${process.pid})`)
  yield* Effect.never
})

const fiber = Effect.runFork(main.pipe(
  Effect.scoped,
  Effect.tapError((error) => Effect.logError(String(error)))
))
fiber.addObserver((exit) => process.exit(exit._tag === "Success" || Cause.hasInterruptsOnly(exit.cause) ? 0 : 1))
// lots and wallets move to the other nodes first; "disconnect": main.ts has ended
for (const signal of ["SIGINT", "SIGTERM", "disconnect"]) process.on(signal, () => fiber.interruptUnsafe())

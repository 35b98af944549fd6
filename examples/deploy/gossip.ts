/**
 * The variant without a database. Its counters move when a node leaves, but a crash loses those of that node.
 *
 *     node examples/deploy/gossip.ts
 *     curl -d '{"by":2}' http://127.0.0.1:8080/counters/visits
 *
 * docs/gossip.md#deploy-without-a-database has its variables.
 */
import { Layer, ManagedRuntime } from "effect"
import { HttpRouter } from "effect/http"
import process from "node:process"
import * as Discover from "@sworm/sworm/discovery"
import * as Gossip from "@sworm/sworm/gossip"
import * as Observe from "@sworm/sworm/observe"
import * as Web from "@sworm/sworm/web"
import * as WebSocketTransport from "@sworm/sworm/websocket"
import { CounterLayer, Counters } from "../web/counters.ts"
import { Routes } from "../web/routes.ts"

const { HTTP_LISTEN, PEERS_DNS, SWORM_EXPECT = "1" } = process.env
const { SWORM_ADVERTISE, SWORM_LISTEN, SWORM_SECRET, SWORM_SHOWN_AT, SWORM_TOKEN } = process.env

const Transport = WebSocketTransport.layer({
  listen: SWORM_LISTEN,
  advertise: SWORM_ADVERTISE,
  secret: SWORM_SECRET,
  discovery: Discover.from(PEERS_DNS === undefined ? Discover.env("SWORM_PEERS") : Discover.dns(PEERS_DNS))
})

const App = HttpRouter.serve(Routes, { disableLogger: true }).pipe(
  Layer.provide(Web.layerServer({ listen: HTTP_LISTEN })),
  Layer.provide(Counters.layer),
  Layer.provide(CounterLayer),
  Layer.provide(Observe.layer({ listen: SWORM_SHOWN_AT, token: SWORM_TOKEN })),
  Layer.provide(Gossip.layer({ expect: Number(SWORM_EXPECT) })),
  Layer.provide(Transport)
)

const runtime = ManagedRuntime.make(App)
// A signal can arrive twice, since npm and `sworm run` forward theirs.
let closing: Promise<void> | undefined
const close = () => closing ??= runtime.dispose().then(() => process.exit())
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, close)
await runtime.context()

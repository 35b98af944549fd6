/**
 * The variant without a database. Its counters survive the crash of a node, and a deploy that replaces one node at a time.
 * They are lost if all nodes stop together, as in a deploy with Docker Compose.
 *
 *     node examples/deploy/gossip.ts
 *     curl -X POST http://127.0.0.1:8080/counters/visits
 *
 * README.md has its manifest.
 */
import { Effect, Layer } from "effect"
import { HttpRouter } from "effect/http"
import process from "node:process"
import * as Discover from "@sworm/sworm/discovery"
import * as Setup from "@sworm/sworm/setup"
import * as Web from "@sworm/sworm/web"
import { makeCounters } from "./counters.ts"

const { Live, Routes } = makeCounters({ durable: false })

const { HTTP_LISTEN, PEERS_DNS } = process.env
const options = await Effect.runPromise(Setup.configWithoutDatabase)
const peers = PEERS_DNS === undefined ? options.peers : Discover.dns(PEERS_DNS)

const App = HttpRouter.serve(Routes, { disableLogger: true }).pipe(
  Layer.provide(Web.layerServer({ listen: HTTP_LISTEN })),
  Layer.provide(Live),
  Layer.provide(Setup.layerWithoutDatabase({ ...options, peers }))
)

Setup.runMain(Layer.launch(App))

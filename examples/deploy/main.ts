/**
 * A node for deployment: all settings that differ between places come from variables. To try it on SQLite:
 *
 *     DATABASE_URL=counters.db SWORM_OBSERVE=127.0.0.1:4180 node examples/deploy/main.ts
 *     curl -X POST http://127.0.0.1:8080/counters/visits
 *     curl http://127.0.0.1:4180/ready
 *
 * README.md has the manifests, which run it on PostgreSQL.
 */
import { Layer } from "effect"
import { HttpRouter } from "effect/http"
import process from "node:process"
import * as Setup from "@sworm/sworm/setup"
import * as Web from "@sworm/sworm/web"
import { makeCounters } from "./counters.ts"

const { Live, Routes } = makeCounters({ durable: true })

// Layers close from the top: the server finishes its requests, the counters move, and the node leaves.
const App = HttpRouter.serve(Routes, { disableLogger: true }).pipe(
  Layer.provide(Web.layerServer({ listen: process.env["HTTP_LISTEN"] })),
  Layer.provide(Live),
  Layer.provide(Setup.layerConfig)
)

Setup.runMain(Layer.launch(App))

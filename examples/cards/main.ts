/**
 * A card game in the browser, with hidden hands. A player who leaves has one minute to return before losing the seat.
 *
 *     node examples/cards/main.ts
 *     deno run -A examples/cards/main.ts
 *     DATABASE_URL=cards.db bun examples/cards/main.ts 8081
 *
 * With a file, games survive a restart. With the URL of a PostgreSQL database, programs on different ports form a cluster.
 */
import { Effect, Layer } from "effect"
import { HttpRouter } from "effect/http"
import process from "node:process"
import * as Setup from "@sworm/sworm/setup"
import * as Web from "@sworm/sworm/web"
import { pageRoutes } from "../room/bundle.ts"
import { TableApi } from "./api.ts"
import { TableLayer, Tables } from "./table.ts"

const listen = `127.0.0.1:${process.argv[2] ?? 8081}`
process.env["DATABASE_URL"] ??= ":memory:"

// Anybody may open a table. The middleware `Auth` identifies the players.
const Calls = Web.layer(Tables, TableApi, { path: "/api", allow: () => Effect.succeed(true) })
const App = HttpRouter.serve(Layer.merge(Calls, pageRoutes(new URL("page", import.meta.url))), { disableLogger: true })
  .pipe(Layer.provide(Web.layerServer({ listen })), Layer.provide(Tables.layer), Layer.provide(TableLayer))

await Setup.start(App, await Effect.runPromise(Setup.config))
console.log(`Open http://${listen} in two tabs, under two names.`)

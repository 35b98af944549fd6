/**
 * A host or a web server on PostgreSQL. Start a host first, since it creates the reporting table:
 *
 *     DATABASE_URL=postgres://… node examples/billing/node.ts host
 *     DATABASE_URL=postgres://… node examples/billing/node.ts web
 */
import { Config, Effect, Layer } from "effect"
import process from "node:process"
import * as Postgres from "@sworm/sworm/postgres"
import * as Setup from "@sworm/sworm/setup"
import * as Web from "@sworm/sworm/web"
import { AccountLayer, Hosting } from "./accounts.ts"
import { WebTier } from "./web.ts"

const Database = Postgres.layerSqlClient({ url: await Effect.runPromise(Config.Redacted("DATABASE_URL")) })
const options = await Effect.runPromise(Setup.config)

if (process.argv[2] === "web") {
  await Setup.start(
    Layer.provide(WebTier, [Web.layerServer({ listen: process.env["HTTP_LISTEN"] }), Database]),
    options
  )
} else {
  await Setup.start(Layer.provide(Hosting, [AccountLayer, Database]), options)
}
console.log("ready")

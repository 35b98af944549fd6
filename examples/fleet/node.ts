/** One node of a cluster: `DATABASE_URL=postgres://… HTTP_LISTEN=127.0.0.1:8081 node examples/fleet/node.ts` */
import { Effect } from "effect"
import process from "node:process"
import * as Setup from "@sworm/sworm/setup"
import { serve } from "./app.ts"

await Setup.start(serve(process.env["HTTP_LISTEN"]), await Effect.runPromise(Setup.config))

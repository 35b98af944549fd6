// The backend that `Setup.layer` chooses for PostgreSQL.
import { Effect, Redacted } from "effect"
import * as Setup from "../../../adapters/setup/mod.ts"
import { needing } from "../../support/needs.ts"
import { startServer, withPostgres } from "../postgres/servers.ts"
import { expectChoice, gossip, PASSWORD } from "./choices.ts"

needing(withPostgres).live("PostgreSQL runs the strict backend, or gossip with peers", () =>
  Effect.gen(function* () {
    const { port, url } = yield* startServer()
    const database = url.replace("@", `:${PASSWORD}@`)
    const at = `with PostgreSQL at 127.0.0.1:${port}`
    yield* expectChoice(Setup.layer({ database }), `the strict backend ${at}`)
    yield* expectChoice(Setup.layer({ database: Redacted.make(database), schema: "other", ...gossip }), `gossip ${at}`)
  }))

// Nightly only.
// Two nodes over WebSockets and a separate program, on a PostgreSQL server with the public layers: on each runtime.
import { it } from "@effect/vitest"
import { PgClient } from "@effect/sql-pg"
import { Effect, Layer, Redacted } from "effect"
import * as Postgres from "@sworm/sworm/postgres"
import { useNodes } from "../etcd/runtimes.ts"
import { needing } from "../../support/needs.ts"
import { layerPostgres } from "../sql/postgres.ts"
import { asEtcd } from "./asEtcd.ts"
import { makeStore } from "./makeStore.ts"
import { startServer, withPostgres } from "./servers.ts"

needing(withPostgres).describe("the backend on PostgreSQL", () => {
  it.live(
    "registers, finds, calls and moves processes, with one node on a URL and one on the program's own client",
    () =>
      Effect.scoped(Effect.gen(function* () {
        const { port, url } = yield* startServer()
        const client = yield* Layer.build(PgClient.layer({ url: Redacted.make(url) }))
        const store = asEtcd(yield* Effect.provideContext(makeStore(), client))
        // one that isn't @effect/sql-pg has no notifications
        const other = Postgres.layerClient().pipe(Layer.provide(layerPostgres(port)))
        yield* useNodes([Postgres.layer({ url }), other], store)
      })),
    240_000
  )
})

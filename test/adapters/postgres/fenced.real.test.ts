// Values of processes in PostgreSQL keep the contract of all fenced stores.
import { afterAll, assert, beforeAll, it } from "@effect/vitest"
import { PgClient } from "@effect/sql-pg"
import { Context, Effect, Exit, Layer, Redacted, Scope } from "effect"
import { Fenced } from "@sworm/sworm"
import { layerFencedStore } from "@sworm/sworm/postgres"
import { connectToServer } from "../../../adapters/postgres/connections.ts"
import { needing } from "../../support/needs.ts"
import { fencedStore } from "../../engine/services/fenced/fencedStores.ts"
import { type Server, startServer, withPostgres } from "./servers.ts"

needing(withPostgres).describe("fenced values on PostgreSQL", () => {
  const scope = Scope.makeUnsafe()
  let server: Server
  let stores = 0
  beforeAll(async () => {
    server = await Effect.runPromise(Scope.provide(startServer(), scope))
  })
  afterAll(() => Effect.runPromise(Scope.close(scope, Exit.void)))

  it.live("an abandoned write that arrives late doesn't overwrite a newer write of the same instance", () =>
    Effect.scoped(Effect.gen(function* () {
      const { changes } = yield* connectToServer({ url: server.url })
      const client = PgClient.layer({ url: Redacted.make(server.url) })
      const layer = layerFencedStore({ tablePrefix: "late_", requestTimeout: "10 seconds" })
      const store = Context.get(yield* Layer.build(layer.pipe(Layer.provide(client))), Fenced.FencedStore)
      const token = { epoch: 1, node: "a", boot: 1 }
      yield* store.write("k", { token, value: "first" })
      const sql = `update public.late_fenced set turn = turn + 10, value = '"later"'`
      yield* changes.run({ operation: "write", sql, params: [], limitMs: 10_000 })
      yield* store.write("k", { token, value: "given up" })
      assert.strictEqual((yield* store.read("k"))?.value, "later")
    })))

  fencedStore(
    "in PostgreSQL",
    Effect.suspend(() => {
      const client = PgClient.layer({ url: Redacted.make(server.url) })
      const layer = layerFencedStore({ tablePrefix: `store${++stores}_` }).pipe(Layer.provide(client), Layer.fresh)
      return Effect.map(Layer.build(layer), (context) => Context.get(context, Fenced.FencedStore))
    }),
    (title, test) => it.live(title, (context) => Effect.scoped(test(context)))
  )
})

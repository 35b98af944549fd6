// An address with several hosts leads to the primary, for the backend and for `layerSqlClient`.
import { assert } from "@effect/vitest"
import { Context, Effect, Layer } from "effect"
import { SqlClient } from "effect/sql"
import { connectToServer } from "../../../adapters/postgres/connections.ts"
import { freePort } from "../../cluster/proxy.ts"
import { waitUntil } from "../../cluster/wait.ts"
import { needing } from "../../support/needs.ts"
import { administrator, fencedOn, logging, onOneServer, ownClient, sharedOn, storesOn, TOKEN } from "./databases.ts"
import { startServer, withPostgres } from "./servers.ts"
import { startStandby } from "./standby.ts"

const urlOf = (...ports: ReadonlyArray<number>): string =>
  `postgres://postgres@${ports.map((port) => `127.0.0.1:${port}`).join()}/postgres?target_session_attrs=read-write`

const failureAt = (url: string) =>
  Effect.flatMap(
    connectToServer({ url }),
    ({ reads }) => Effect.flip(reads.run({ operation: "read", sql: "select 1", params: [], limitMs: 20_000 }))
  )

const sqlAt = (url: string) =>
  Effect.map(Layer.build(ownClient({ url })), (context) => Context.get(context, SqlClient.SqlClient))

needing(withPostgres).describe("with an address of one or more hosts", () => {
  const aDatabase = onOneServer()

  logging("all stores find the primary, and the next one after a failover", () =>
    Effect.gen(function* () {
      const primary = yield* startServer({ settings: ["synchronous_standby_names=s1"] })
      const standby = yield* startStandby(primary, "s1")
      const closed = yield* freePort
      const { message, reason } = yield* failureAt(urlOf(closed, standby.port))
      assert.strictEqual(reason, "ReadOnly")
      assert.match(message, new RegExp(`:${closed}: .*; 127.0.0.1:${standby.port}: the server is a standby`))
      assert.strictEqual((yield* failureAt(standby.url)).reason, "ReadOnly")

      const client = ownClient({ url: urlOf(closed, standby.port, primary.port) })
      const [{ snapshots }, fenced, store] = [yield* storesOn(client), yield* fencedOn(client), yield* sharedOn(client)]
      const write = (key: string) =>
        Effect.all([
          snapshots.put("S", key, Uint8Array.of(1)),
          fenced.write(key, { token: TOKEN, value: 1 }),
          store.txn({ then: [{ put: key, value: "" }] })
        ])
      yield* write("before")
      yield* primary.kill
      yield* standby.promote
      yield* waitUntil("they write again", Effect.isSuccess(write("after")))
      assert.deepStrictEqual(yield* snapshots.get("S", "before"), Uint8Array.of(1))
      assert.strictEqual((yield* fenced.read("before"))?.value, 1)
    }))

  logging("the client leaves a server that has become read-only", () =>
    Effect.gen(function* () {
      const [first, second] = [yield* startServer(), (yield* aDatabase()).server]
      const [sql, administer] = [yield* sqlAt(urlOf(first.port, second.port)), yield* administrator(first.url)]
      const where = sql<{ port: number }>`select inet_server_port() as port`
      assert.deepStrictEqual(yield* where, [{ port: first.port }])
      yield* administer("alter system set default_transaction_read_only = on")
      yield* administer("select pg_reload_conf()")
      const change = sql.withTransaction(Effect.andThen(sql`create temporary table t () on commit drop`, where))
      yield* waitUntil(
        "it writes to the other one",
        Effect.match(change, { onFailure: () => false, onSuccess: ([row]) => row!.port === second.port })
      )
    }))

  logging("the client's transaction fails if one of its statements has failed", () =>
    Effect.gen(function* () {
      const sql = yield* sqlAt((yield* aDatabase()).url)
      yield* sql`create table t (n int)`
      const careless = Effect.andThen(sql`insert into t values (1)`, Effect.ignore(sql`select 1 / 0`))
      assert.strictEqual((yield* Effect.exit(sql.withTransaction(careless)))._tag, "Failure")
      yield* sql.withTransaction(sql`insert into t values (${2})`)
      assert.deepStrictEqual(yield* sql`select n from t`, [{ n: 2 }])
    }))
})

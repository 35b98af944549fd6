// A default isolation level other than READ COMMITTED is overridden, or refused at the start.
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { waitUntil } from "../../cluster/wait.ts"
import { needing } from "../../support/needs.ts"
import { layerPostgres } from "../sql/postgres.ts"
import { administrator, clientAt, fencedOn, logging, nodeOn, onOneServer, sharedOn, TOKEN } from "./databases.ts"
import { startPooler, withPgbouncer } from "./pooler.ts"
import { startServer, withPostgres } from "./servers.ts"

const REFUSAL = 'default_transaction_isolation is "serializable"'
const MANY = Array.from({ length: 20 }, (_, at) => at)

needing(withPostgres).describe("with default_transaction_isolation = serializable", () => {
  const aDatabase = onOneServer({ settings: ["default_transaction_isolation=serializable"] })

  logging(
    "the backend and fenced values work, also for writers that wait for each other",
    () =>
      Effect.gen(function* () {
        const client = clientAt((yield* aDatabase()).url)
        yield* nodeOn(client)
        const write = (node: string) =>
          Effect.gen(function* () {
            const [store, fenced] = [yield* sharedOn(client), yield* fencedOn(client)]
            for (const at of MANY) {
              assert.isTrue((yield* store.txn({ then: [{ put: "a", value: node }] })).succeeded)
              yield* fenced.write("a", { token: { ...TOKEN, node, epoch: at }, value: at })
            }
          })
        yield* Effect.forEach(["a", "b", "c"], write, { concurrency: 3 })
      })
  )

  logging("the layers fail at their start with a driver other than @effect/sql-pg", () =>
    Effect.gen(function* () {
      const client = layerPostgres((yield* aDatabase()).server.port)
      assert.include((yield* Effect.flip(nodeOn(client))).message, REFUSAL)
      assert.include((yield* Effect.flip(fencedOn(client))).message, REFUSAL)
    }))

  needing(withPgbouncer).describe("behind pgbouncer", () => {
    logging("the layer fails at its start, unless its role has read committed", () =>
      Effect.gen(function* () {
        const { administer, name, server } = yield* aDatabase()
        const pooled = Effect.map(startPooler(server), (url) => clientAt(url.replace(/postgres$/, name)))
        assert.include((yield* Effect.flip(nodeOn(yield* pooled))).message, REFUSAL)
        yield* administer(
          `alter role postgres in database ${name} set default_transaction_isolation = 'read committed'`
        )
        yield* (yield* sharedOn(yield* pooled)).txn({ then: [{ put: "a", value: "" }] })
      }))
  })

  logging("a store continues if the server gets that setting while it runs", () =>
    Effect.gen(function* () {
      const { url } = yield* startServer()
      const [store, administer] = [yield* sharedOn(clientAt(url)), yield* administrator(url)]
      const write = store.txn({ then: [{ put: "a", value: "" }] })
      yield* write
      yield* administer("alter system set default_transaction_isolation = serializable")
      yield* administer("select pg_reload_conf()")
      const isSet = administer("select where current_setting('transaction_isolation') = 'serializable'")
      yield* waitUntil("it applies", Effect.map(isSet, (rows) => rows.length > 0))
      for (const _ of MANY) yield* write
    }))
})

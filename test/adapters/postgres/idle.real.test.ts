// Nightly only.
// Servers, poolers and restarts end sessions that are idle. The next request works.
import { assert } from "@effect/vitest"
import { PgClient } from "@effect/sql-pg"
import { Context, Duration, Effect, Layer, Redacted, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Buffer } from "node:buffer"
import { Process, Sworm } from "@sworm/sworm"
import * as Setup from "@sworm/sworm/setup"
import { openDatabaseSession } from "../../../adapters/cli/postgres.ts"
import { requestMsOf } from "../../../adapters/postgres/Options.ts"
import { TIMINGS } from "../../../src/util/time/defaultTimings.ts"
import { waitUntil } from "../../cluster/wait.ts"
import { needing } from "../../support/needs.ts"
import { type Administer, clientAt, fencedOn, logging, onOneServer, sharedOn, storesOn, TOKEN } from "./databases.ts"
import { startRelay } from "./relay.ts"
import { withPostgres } from "./servers.ts"
import { wireTo } from "./wire.ts"

const OTHERS = "from pg_stat_activity where datname = current_database() and pid <> pg_backend_pid()"

const noSessions = (administer: Administer, condition = "true") =>
  waitUntil("they have ended", Effect.map(administer(`select ${OTHERS} and ${condition}`), (all) => all.length === 0))

/** Waits until the session that writes the backend's changes has been idle for a second. */
const quiet = (administer: Administer) =>
  noSessions(administer, "query ~ 'transact1' and (state <> 'idle' or state_change > now() - interval '1 s')")

const endWriters = (administer: Administer, condition = "query ~ 'transact1'") =>
  Effect.gen(function* () {
    assert.isNotEmpty(yield* administer(`select pg_terminate_backend(pid) ${OTHERS} and ${condition}`))
    yield* noSessions(administer, condition)
  })

const hex = (text: string): string => Buffer.from(text).toString("hex")

const Counter = Process.make("Counter", { state: Schema.Int, protocol: [Rpc.make("Add", { success: Schema.Int })] })
class Bank extends Sworm.Service<Bank>()("Bank", { processes: [Counter], durable: true }) {}
const counters = Bank.toLayer(Counter, {
  init: () => Effect.succeed(0),
  handlers: { Add: (_, { state }) => Ref.updateAndGet(state, (n) => n + 1) }
})

needing(withPostgres).describe("when PostgreSQL may end sessions", () => {
  const aDatabase = onOneServer()

  /** Opens the backend's store. `sent` lists its writes of the key, and each `select 1`. */
  const storeOnWire = Effect.gen(function* () {
    const { administer, server, url } = yield* aDatabase()
    const sent: Array<string> = []
    const wire = wireTo(server.port, (data) => {
      const request = Buffer.from(data)
      if (request.includes("select 1\0")) sent.push("select 1")
      if (request.includes(hex("key"))) sent.push("write")
    })
    const store = yield* sharedOn(Layer.orDie(PgClient.layer({ url: Redacted.make(url), stream: wire.stream })))
    const put = (value: string) => store.txn({ then: [{ put: "key", value }] })
    return { administer, put, sent, store, wire }
  })

  logging("a write on an idle, open session takes one round trip", () =>
    Effect.gen(function* () {
      const { administer, put, sent, wire } = yield* storeOnWire
      yield* put("1")
      yield* quiet(administer)
      sent.length = 0
      yield* wire.fault("silent")
      yield* Effect.forkScoped(put("2"))
      yield* waitUntil("the write is sent without a response to the query", () => sent.includes("write"))
      assert.deepStrictEqual(sent, ["select 1", "write"])
    }))

  for (const isSilent of [false, true]) {
    logging(
      `calls after pauses succeed in time if they end ${isSilent ? "silently" : "loudly"} after a second`,
      () =>
        Effect.gen(function* () {
          const { administer, name, url } = yield* aDatabase()
          const relay = yield* startRelay(url)
          if (isSilent) relay.forgetAfter(1000)
          else yield* administer(`alter database ${name} set idle_session_timeout = '1s'`)
          const node = Bank.layer.pipe(Layer.provide(counters), Layer.provide(Setup.layer({ database: relay.url })))
          const bank = Context.get(yield* Layer.build(node), Bank)
          // The pauses are the subject of this test.
          for (const [round, pauseMs] of [0, 950, 1000, 1050, 1500, 2500].entries()) {
            yield* Effect.sleep(pauseMs)
            for (const [name, count] of [["old", round + 1], [`new-${round}`, 1]] as const) {
              const [duration, added] = yield* Effect.timed(bank.ensure(Counter, name, {}).Add())
              assert.strictEqual(added, count)
              assert.isBelow(Duration.toMillis(duration), requestMsOf({ leaseTtl: TIMINGS.leaseTtl }))
            }
          }
        })
    )
  }

  logging("after losing one, a node starts a process without a warning", (logged) =>
    Effect.gen(function* () {
      const { administer, url } = yield* aDatabase()
      const node = Bank.layer.pipe(
        Layer.provide(counters),
        Layer.provide(Setup.layer({ database: url, leaseTtl: "5 minutes" }))
      )
      const bank = Context.get(yield* Layer.build(node), Bank)
      yield* bank.ensure(Counter, "first", {}).Add()
      logged.length = 0
      yield* endWriters(administer)
      assert.strictEqual(yield* bank.ensure(Counter, "second", {}).Add(), 1)
      assert.deepStrictEqual(logged, [])
    }))

  logging("leases are granted and revoked after a session has ended", () =>
    Effect.gen(function* () {
      const { administer, put, store, wire } = yield* storeOnWire
      yield* put("1")
      yield* endWriters(administer)
      const first = yield* store.grant(60)
      wire.loseAnswerTo("4321")
      const second = yield* store.grant(4321)
      yield* put("2")
      yield* endWriters(administer)
      yield* store.revoke(first.id)
      assert.deepStrictEqual(yield* administer("select id::text from sworm_leases"), [{ id: second.id }])
    }))

  logging(
    "if one ends whose transaction has committed, the write is neither retried nor reported as rejected",
    () =>
      Effect.gen(function* () {
        const { put, store, wire } = yield* storeOnWire
        const { revision } = yield* put("1")
        wire.loseAnswerTo(hex("key"))
        assert.strictEqual((yield* Effect.flip(put("2"))).reason, "Unreachable")
        const [read] = (yield* store.txn({ then: [{ range: { key: "key" } }] })).results
        assert.strictEqual(read!.kvs![0]!.modRevision, revision + 1)
      })
  )

  logging("the copy command reads and writes after its session has ended", () =>
    Effect.gen(function* () {
      const { administer, url } = yield* aDatabase()
      const database = yield* openDatabaseSession(url)
      yield* database.write([{ sql: "create table copied (n int)", params: [] }])
      yield* endWriters(administer, "query ~ 'COMMIT'")
      yield* database.write([{ sql: "insert into copied values (1)", params: [] }])
      yield* endWriters(administer, "query ~ 'COMMIT'")
      assert.deepStrictEqual(yield* database.read({ sql: "select n from copied", params: [] }), [{ n: 1 }])
    }))

  logging("all stores write at the first attempt after idle_session_timeout", () =>
    Effect.gen(function* () {
      const { administer, name, url } = yield* aDatabase()
      yield* administer(`alter database ${name} set idle_session_timeout = '1s'`)
      const client = clientAt(url)
      const [{ snapshots }, fenced, store] = [yield* storesOn(client), yield* fencedOn(client), yield* sharedOn(client)]
      const writeAll = (value: number) =>
        Effect.all([
          snapshots.put("S", "a", Uint8Array.of(value)),
          fenced.write("a", { token: TOKEN, value }),
          store.txn({ then: [{ put: "a", value: `${value}` }] })
        ])
      yield* writeAll(1)
      // the backend's reading goes on
      yield* noSessions(administer, "query ~* 'commit$|transact1|sworm_fenced'")
      yield* writeAll(2)
    }))

  logging("fenced values can be read and written just after their session has ended", () =>
    Effect.gen(function* () {
      const { administer, url } = yield* aDatabase()
      const fenced = yield* fencedOn(clientAt(url))
      const end = Effect.andThen(administer(`select pg_terminate_backend(pid) ${OTHERS}`), noSessions(administer))
      yield* fenced.write("a", { token: TOKEN, value: 1 })
      yield* end
      assert.strictEqual((yield* fenced.write("a", { token: TOKEN, value: 2 })).value, 2)
      yield* end
      assert.strictEqual((yield* fenced.read("a"))?.value, 2)
    }))
})

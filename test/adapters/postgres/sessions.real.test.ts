// Nightly only.
// A node of `Setup` has a limited number of sessions, as the server counts them, and cancels no commit.
import { assert, describe } from "@effect/vitest"
import { Array, Context, Effect, Layer, Ref, Schema, type Scope } from "effect"
import { Rpc } from "effect/rpc"
import { SqlClient } from "effect/sql"
import { Process, Sworm } from "@sworm/sworm"
import * as Setup from "@sworm/sworm/setup"
import { connectToServer } from "../../../adapters/postgres/connections.ts"
import { openStore } from "../../../adapters/postgres/openStore.ts"
import { fromClient } from "../../../adapters/sql/client.ts"
import { waitUntil } from "../../cluster/wait.ts"
import { type Need, needing } from "../../support/needs.ts"
import { startConfigured, withBalancer } from "../web/balancer.ts"
import { type Administer, administrator, logging, ownClient, PATIENT, storesOn } from "./databases.ts"
import { makeStore } from "./makeStore.ts"
import { startPooler, withPgbouncer } from "./pooler.ts"
import { startRelay } from "./relay.ts"
import { type Server, startServer, withPostgres } from "./servers.ts"
import { startStandby } from "./standby.ts"

/** Eight, and two attempts that overlap a slow login. */
const MAX_SESSIONS = 10

const Counter = Process.make("Counter", { state: Schema.Int, protocol: [Rpc.make("Add", { success: Schema.Int })] })
class Counters extends Sworm.Service<Counters>()("Counters", { processes: [Counter], durable: true }) {}
const CounterLayer = Counters.toLayer(Counter, {
  init: () => Effect.succeed(0),
  handlers: { Add: (_, { state }) => Ref.updateAndGet(state, (count) => count + 1) }
})

/** Starts a node whose counters are called all the time. Returns an effect that waits for new answers of all. */
const startBusyNode = Effect.fnUntraced(function* (database: string) {
  const node = yield* Layer.build(Layer.provide(Counters.layer, [CounterLayer, Setup.layer({ database })]))
  const add = (name: string) => Effect.isSuccess(Context.get(node, Counters).ensure(Counter, name, {}).Add())
  const names = Array.makeBy(8, String)
  for (const name of names) yield* Effect.forkScoped(Effect.forever(Effect.delay(add(name), 50 + Number(name))))
  const answers = Effect.forEach(names, (name) => waitUntil(`${name} answers`, add(name), "90 seconds"))
  return yield* Effect.as(answers, answers)
})

const sessions = (administer: Administer, condition = "true") =>
  Effect.map(
    administer(`select pid from pg_stat_activity
      where backend_type = 'client backend' and application_name <> 'test' and ${condition}`),
    (rows) => rows.map(({ pid }) => pid)
  )

/** Returns a function for the highest number of sessions so far. Each is seen twice, since a closed one takes a moment to end. */
const countSessions = Effect.fnUntraced(function* ({ url }: Server) {
  let most = 0
  const look = sessions(yield* administrator(url))
  const lasting = Effect.zipWith(look, Effect.delay(look, 250), (before, now) => Array.intersection(before, now))
  yield* Effect.forkScoped(Effect.forever(Effect.map(lasting, ({ length }) => most = Math.max(most, length))))
  return () => most
})

const requireStandby = (administer: Administer, name: string) =>
  Effect.forEach([`alter system set synchronous_standby_names = '${name}'`, "select pg_reload_conf()"], administer)

/** haproxy closes silent connections, which a session that waits for a standby doesn't notice. */
const startHaproxy = ({ port, url }: Server) =>
  Effect.map(
    startConfigured("haproxy", (own) =>
      `listen postgres\n mode tcp\n bind 127.0.0.1:${own}\n timeout connect 4s\n timeout client 4s\n timeout server 4s
        server only 127.0.0.1:${port}\n`),
    (own) =>
      url.replace(`${port}`, `${own}`)
  )

const ways: ReadonlyArray<readonly [string, Need, (server: Server) => Effect.Effect<string, unknown, Scope.Scope>]> = [
  ["directly", withPostgres, ({ url }) => Effect.succeed(url)],
  ["behind pgbouncer", withPgbouncer, startPooler],
  ["behind haproxy", withBalancer("haproxy"), startHaproxy]
]

const cases = (): void => {
  for (const [way, need, urlOf] of ways) {
    needing(need).describe(way, () => {
      logging(
        "stay limited while a synchronous standby is unavailable, and none stops waiting for it",
        () =>
          Effect.gen(function* () {
            const server = yield* startServer()
            const [administer, most] = [yield* administrator(server.url), yield* countSessions(server)]
            const answers = yield* startBusyNode(yield* urlOf(server))
            yield* requireStandby(administer, "away")
            const waitingFor = (seconds: number) =>
              sessions(administer, `wait_event = 'SyncRep' and now() - query_start >= '${seconds} s'`)
            const seen = new Set<unknown>()
            const look = Effect.map(waitingFor(0), (pids) => pids.forEach((pid) => seen.add(pid)))
            yield* waitUntil(
              "the stores have given up, too",
              Effect.map(Effect.andThen(Effect.delay(look, 200), waitingFor(20)), Array.isArrayNonEmpty),
              "60 seconds"
            )
            assert.includeMembers(yield* waitingFor(0), [...seen])
            yield* Effect.andThen(requireStandby(administer, ""), answers)
            assert.isAtMost(most(), MAX_SESSIONS)
          })
      )
    })
  }

  logging("stay limited when the network loses their connections", () =>
    Effect.gen(function* () {
      const server = yield* startServer()
      const [relay, most] = [yield* startRelay(server.url), yield* countSessions(server)]
      yield* Effect.addFinalizer(() => relay.cut)
      const answers = yield* startBusyNode(relay.url)
      relay.lose(server.port)
      yield* answers
      assert.isAtMost(most(), MAX_SESSIONS)
    }))

  logging("are replaced when their server vanishes, and its address leads to another", () =>
    Effect.gen(function* () {
      const primary = yield* startServer({ settings: ["synchronous_standby_names=s1"] })
      const [standby, relay] = [yield* startStandby(primary, "s1"), yield* startRelay(primary.url)]
      yield* Effect.addFinalizer(() => relay.cut)
      const [answers, administer] = [yield* startBusyNode(relay.url), yield* administrator(primary.url)]
      yield* standby.promote
      const spare = sessions(administer, "query ~ 'pg_stat_activity'")
      yield* waitUntil("it has orphans", Effect.map(spare, Array.isArrayNonEmpty))
      relay.lose(standby.port)
      yield* answers
    }))

  logging(
    "renew the lease, also on a new connection, while all those for data wait for a lock",
    () =>
      Effect.gen(function* () {
        const server = yield* startServer()
        const [administer, locker] = [yield* administrator(server.url), yield* administrator(server.url)]
        const [client, most] = [yield* Layer.build(ownClient({ url: server.url })), yield* countSessions(server)]
        const store = yield* Effect.provideContext(makeStore({}), client)
        const database = yield* fromClient(Context.get(client, SqlClient.SqlClient))
        const { id } = yield* waitUntil("it has a lease", Effect.orElseSucceed(store.grant(600), () => undefined))
        yield* Effect.forEach(["begin", "lock sworm_revision"], locker)
        const read = Effect.flip(database.read({ sql: "TABLE sworm_revision", params: [] }))
        yield* Effect.replicateEffect(read, 4, { concurrency: 4 })
        assert.include((yield* read).message, "a statement that this node has given up (relation)")
        yield* Effect.forkScoped(Effect.forever(read))
        const renewed = waitUntil("it is renewed", Effect.isSuccess(store.keepAlive(id)))
        // The server shows only the last statement of a session, and this session also runs `LISTEN`.
        const renewing = Effect.andThen(renewed, sessions(administer, "query ~ 'renew1'"))
        const renewals = yield* waitUntil("its session is found", Effect.map(renewing, ([pid]) => pid))
        yield* Effect.andThen(administer(`select pg_terminate_backend(${renewals}, 10000)`), renewed)
        assert.isAtMost(most(), MAX_SESSIONS)
      })
  )

  logging("listen for notifications again after a lease renewal was abandoned", () =>
    Effect.gen(function* () {
      const { url } = yield* startServer()
      const locker = yield* administrator(url)
      const { connections: { renewals } } = yield* openStore(connectToServer({ url }), PATIENT)
      const run = (sql: string, limitMs: number) => renewals.run({ operation: "renew", sql, params: [], limitMs })
      const channels = Effect.orElseSucceed(run("select pg_listening_channels()", 20_000), () => [])
      const listens = waitUntil("it listens", Effect.map(channels, ({ length }) => length === 1))
      yield* Effect.andThen(listens, locker("select pg_advisory_lock(1)::text"))
      yield* Effect.flip(run("select pg_advisory_xact_lock(1)", 500))
      yield* Effect.andThen(locker("select pg_advisory_unlock(1)"), listens)
    }))

  logging("are shared by the stores if the server refuses more", () =>
    Effect.gen(function* () {
      const { url } = yield* startServer()
      const setup = ["create role app login connection limit 1", "grant all on schema public to app"]
      yield* Effect.forEach(setup, yield* administrator(url))
      const { names } = yield* storesOn(ownClient({ url: url.replace("postgres@", "app@") }))
      assert.lengthOf(yield* Effect.replicateEffect(names.read("S", ["a"]), 500, { concurrency: 20 }), 500)
    }))
}

needing(withPostgres).describe("the sessions", () => void describe.concurrent("of a node", cases))

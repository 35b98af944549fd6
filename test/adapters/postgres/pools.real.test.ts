// Nightly only.
// The pools of `layerSqlClient`: the stores have their own, and both follow the primary.
import { assert } from "@effect/vitest"
import { Context, Effect, Fiber, Layer } from "effect"
import { SqlClient } from "effect/sql"
import { writeFileSync } from "node:fs"
import { join } from "node:path"
import { waitUntil } from "../../cluster/wait.ts"
import { needing } from "../../support/needs.ts"
import { clientAt, logging, onOneServer, ownClient, storesOn, type TestClient, type TestDatabase } from "./databases.ts"
import { startRelay } from "./relay.ts"
import { startServer, withPostgres } from "./servers.ts"
import { startStandby } from "./standby.ts"

const open = Effect.fnUntraced(function* (client: TestClient) {
  const context = yield* Layer.build(client)
  const { snapshots } = yield* storesOn(Layer.succeedContext(context))
  return {
    sql: Context.get(context, SqlClient.SqlClient),
    put: (value: number) => snapshots.put("S", "a", Uint8Array.of(value)),
    get: Effect.map(snapshots.get("S", "a"), (data) => data?.[0])
  }
})

/** Starts statements that run until the returned effect does. */
const occupy = Effect.fnUntraced(function* ({ administer }: TestDatabase, sql: SqlClient.SqlClient, count: number) {
  yield* administer("select 1 from pg_advisory_lock(1)")
  const waiting = administer("select 1 from pg_locks where locktype = 'advisory' and not granted")
  const slow: Array<Fiber.Fiber<unknown, unknown>> = []
  // one by one: of concurrent logins, the driver's pool may not report the refused one, and lets its statement wait
  while (slow.length < count) {
    slow.push(yield* Effect.forkScoped(sql`select 1 from pg_advisory_xact_lock_shared(1)`))
    const running = waitUntil("it runs", Effect.map(waiting, ({ length }) => length === slow.length))
    yield* Effect.raceFirst(Fiber.joinAll(slow), running)
  }
  return Effect.andThen(administer("select pg_advisory_unlock(1)"), Fiber.joinAll(slow))
})

const urlOf = (first: number, second: number): string =>
  `postgres://postgres@127.0.0.1:${first},127.0.0.1:${second}/postgres`

needing(withPostgres).describe("the connection pools of a PostgreSQL client", () => {
  const aDatabase = onOneServer()

  logging("the program's slow statements don't starve the stores", (logged) =>
    Effect.gen(function* () {
      const database = yield* aDatabase()
      const { get, put, sql } = yield* open(ownClient({ url: database.url }))
      const finish = yield* occupy(database, sql, 10)
      assert.strictEqual(yield* Effect.andThen(put(1), get), 1)
      yield* finish
      assert.deepStrictEqual(logged, [])
    }))

  for (
    const [what, count, clientOf, advice] of [
      ["another client", 10, clientAt, "a client of its own"],
      [
        "a limit of connections",
        3,
        (url: string) => ownClient({ url, maxConnections: 3 }),
        "refused further connections"
      ]
    ] as const
  ) {
    logging(`with ${what} the stores share the pool, and the log says so`, (logged) =>
      Effect.gen(function* () {
        const database = yield* aDatabase()
        const { administer, name, url } = database
        yield* administer(`create role ${name} login connection limit ${count}`)
        yield* administer(`grant all on schema public to ${name}`)
        const { get, put, sql } = yield* open(clientOf(url.replace("postgres@", `${name}@`)))
        const finish = yield* occupy(database, sql, count)
        const written = yield* Effect.forkScoped(put(1))
        const warning = waitUntil("it warns", () => logged.find((line) => line.includes("shares with the program")))
        assert.include(yield* Effect.raceFirst(warning, Effect.as(Fiber.join(written), "no wait")), advice)
        yield* finish
        assert.strictEqual(yield* Effect.andThen(Fiber.join(written), get), 1)
      }))
  }

  logging("at a limit of connections, a statement waits behind very slow ones", () =>
    Effect.gen(function* () {
      const { administer, name, url } = yield* aDatabase()
      yield* administer(`create role ${name} login connection limit 2`)
      const client = ownClient({ url: url.replace("postgres@", `${name}@`), maxConnections: 2 })
      const sql = Context.get(yield* Layer.build(client), SqlClient.SqlClient)
      yield* Effect.replicateEffect(Effect.forkScoped(sql`select 1 from pg_sleep(14)`), 2)
      const slow = administer(
        `select 1 from pg_stat_activity where usename = '${name}' and now() - query_start > '11 s'`
      )
      yield* waitUntil("the pool seems silent", Effect.map(Effect.delay(slow, 200), ({ length }) => length === 2))
      yield* sql`select 1`
    }))

  logging("a client that was idle during a switchover doesn't read from the standby", () =>
    Effect.gen(function* () {
      const old = yield* startServer({ settings: ["synchronous_standby_names=s1"] })
      const next = yield* startStandby(old, "s1")
      const { get, put, sql } = yield* open(ownClient({ url: urlOf(old.port, next.port) }))
      const where = sql`select inet_server_port() as port`
      yield* Effect.andThen(put(1), where)
      yield* Effect.andThen(old.kill, next.promote)
      writeFileSync(join(old.folder, "standby.signal"), "")
      yield* old.start
      yield* (yield* open(ownClient({ url: next.url }))).put(2)
      assert.strictEqual(yield* get, 2)
      assert.deepStrictEqual(yield* where, [{ port: next.port }])
    }))

  logging("the stores leave a silent primary within 30 seconds", () =>
    Effect.gen(function* () {
      const { server } = yield* aDatabase()
      const relay = yield* startRelay(server.url)
      const { get, put } = yield* open(ownClient({ url: urlOf(relay.port, server.port) }))
      yield* Effect.addFinalizer(() => relay.cut)
      yield* Effect.all([put(1), get], { concurrency: 2 })
      relay.silenceAt("")
      yield* waitUntil("it writes again", Effect.isSuccess(put(2)), "30 seconds")
      assert.isTrue(relay.isSilent())
    }))
})

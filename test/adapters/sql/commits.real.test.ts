// A commit takes one round trip to PostgreSQL, with the guarantees of a transaction.
import { PgClient } from "@effect/sql-pg"
import { assert } from "@effect/vitest"
import { SwormError } from "@sworm/sworm"
import { Context, Effect, Fiber, Latch, Layer, Redacted } from "effect"
import { SqlClient } from "effect/sql"
import { fromClient } from "../../../adapters/sql/client.ts"
import type { Statement } from "../../../adapters/sql/database.ts"
import { GroupCommit } from "../../../adapters/sql/GroupCommit.ts"
import { makeSnapshots } from "../../../adapters/sql/snapshotStore.ts"
import { tablesOf } from "../../../adapters/sql/tables.ts"
import { needing } from "../../support/needs.ts"
import { clientAt, logging, onOneServer, storesOn } from "../postgres/databases.ts"
import { withPostgres } from "../postgres/servers.ts"
import { wireTo } from "../postgres/wire.ts"
import { acquisitionSuite } from "./acquisitions.ts"
import { nameOf } from "./suite.ts"
import { bytesOf, commitOf, transactionSuite } from "./transactions.ts"

const LOST = new SwormError.SnapshotStoreError({ detail: "the connection is lost" })
const items = [["k", bytesOf("v")], ["gone", undefined]] as const

needing(withPostgres).describe("commits in PostgreSQL", () => {
  const aDatabase = onOneServer()

  transactionSuite("of two programs", Effect.map(aDatabase(), ({ url }) => storesOn(clientAt(url))))
  acquisitionSuite("of two programs", Effect.map(aDatabase(), ({ url }) => storesOn(clientAt(url))))

  logging("take one round trip: alone, many concurrently, and with items and a record", () =>
    Effect.gen(function* () {
      const { server, url } = yield* aDatabase()
      const wire = wireTo(server.port)
      const client = PgClient.layer({ url: Redacted.make(url), stream: wire.stream, maxConnections: 1 })
      const { names, snapshots } = yield* storesOn(Layer.orDie(client))
      yield* names.write([nameOf("a")])
      const many = Array.from({ length: 100 }, (_, at) => commitOf(1, { name: `${at}` }))
      const trips: Array<number> = []
      for (const batch of [[commitOf(1)], [commitOf(2)], many, [commitOf(3, { items, record: nameOf("a", 2) })]]) {
        const before = wire.requests()
        assert.notInclude(
          yield* Effect.forEach(batch, snapshots.commit, { concurrency: "unbounded" }),
          false
        )
        trips.push(wire.requests() - before)
      }
      assert.deepStrictEqual(trips, [1, 1, 1, 1])
    }))

  logging(
    "are retried after a failed statement, which changes nothing if it arrives late",
    () =>
      Effect.gen(function* () {
        const { url } = yield* aDatabase()
        const { names, snapshots } = yield* storesOn(clientAt(url))
        const database = yield* fromClient(Context.get(yield* Layer.build(clientAt(url)), SqlClient.SqlClient))
        const delayed: Array<Statement> = []
        const send = (statement: Statement) =>
          Effect.andThen(Effect.sync(() => delayed.push(statement)), Effect.fail(LOST))
        const queue = new GroupCommit(database)
        yield* queue.run
        const { commit } = makeSnapshots({ ...database, send }, queue, tablesOf("sworm_"), names)
        for (const one of [commitOf(1), commitOf(2), commitOf(3, { items })]) assert.isTrue(yield* commit(one))
        assert.deepStrictEqual(yield* Effect.forEach(delayed, database.send!), [[], []])
        assert.deepStrictEqual(yield* snapshots.get("S", "a"), bytesOf("w.3"))
      })
  )

  logging("write nothing if a later statement fails, although COMMIT is already sent", () =>
    Effect.gen(function* () {
      const { administer, url } = yield* aDatabase()
      const { snapshots } = yield* storesOn(clientAt(url))
      yield* administer("alter table sworm_snapshots add check (name <> 'k')")
      yield* Effect.flip(snapshots.commit(commitOf(1, { items })))
      assert.isUndefined(yield* snapshots.get("S", "a"))
    }))

  logging("write no row if another transaction is inserting the first record", () =>
    Effect.gen(function* () {
      const { administer, url } = yield* aDatabase()
      const { snapshots } = yield* storesOn(clientAt(url))
      const sql = Context.get(yield* Layer.build(clientAt(url)), SqlClient.SqlClient)
      const isInserted = yield* Latch.make()
      const first = snapshots.commit(commitOf(1, { record: nameOf("a") }))
      const committed = yield* Effect.forkChild(isInserted.whenOpen(first))
      yield* sql.withTransaction(Effect.gen(function* () {
        yield* sql`insert into sworm_names (sworm, name, revision, data, writer) values ('S', 'a', 1, '', 1)`
        yield* isInserted.open
        yield* Effect.repeat(sql`select 1 from pg_locks where not granted`, { until: ({ length }) => length > 0 })
      }))
      assert.isFalse(yield* Fiber.join(committed))
      assert.isEmpty(yield* administer("select 1 from sworm_snapshots where name = 'a'"))
    }))

  logging("wait for the disk, even if `synchronous_commit` is off by default", () =>
    Effect.gen(function* () {
      const { administer, name, url } = yield* aDatabase()
      yield* administer(`alter database ${name} set synchronous_commit = off`)
      const { snapshots } = yield* storesOn(clientAt(url))
      yield* Effect.forEach([
        "create table commits (setting text)",
        `create function noting() returns trigger language plpgsql as $$ begin
          insert into commits values (current_setting('synchronous_commit')); return null; end $$`,
        `create constraint trigger noting after insert or update on sworm_snapshots initially deferred
          for each row when (new.name = 'a') execute function noting()`
      ], administer)
      yield* Effect.forEach([commitOf(1), commitOf(2), commitOf(3, { items })], snapshots.commit)
      assert.deepStrictEqual(yield* administer("select setting from commits"), Array(3).fill({ setting: "on" }))
    }))
})

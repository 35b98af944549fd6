// A snapshot that is written alone takes one round trip to PostgreSQL, with the guarantees of a transaction.
import { assert } from "@effect/vitest"
import { PgClient } from "@effect/sql-pg"
import { Context, Effect, Layer, Redacted } from "effect"
import { SqlClient } from "effect/sql"
import { SwormError } from "@sworm/sworm"
import { fromClient } from "../../adapters/sql/client.ts"
import type { Statement } from "../../adapters/sql/database.ts"
import { GroupCommit } from "../../adapters/sql/GroupCommit.ts"
import { makeSnapshots } from "../../adapters/sql/snapshots.ts"
import { tablesOf } from "../../adapters/sql/tables.ts"
import { needing } from "../needs.ts"
import { clientAt, logging, onOneServer, storesOn } from "../postgres/databases.ts"
import { withPostgres } from "../postgres/servers.ts"
import { wireTo } from "../postgres/wire.ts"

const WRITER = { epoch: 1, copy: "a" }
const LOST = new SwormError.SnapshotStoreError({ detail: "the connection is lost" })

const state = (value: number): Uint8Array => Uint8Array.of(value)

/** A store whose updates fail without being sent, so that the test can let them arrive. */
const withDelayedUpdates = (url: string) =>
  Effect.gen(function* () {
    const database = yield* fromClient(Context.get(yield* Layer.build(clientAt(url)), SqlClient.SqlClient))
    const delayed: Array<Statement> = []
    const send = (statement: Statement) => Effect.andThen(Effect.sync(() => delayed.push(statement)), Effect.fail(LOST))
    const queue = new GroupCommit(database)
    yield* queue.run
    const store = makeSnapshots({ ...database, send }, queue, tablesOf("sworm_"))
    return { store, arrive: Effect.forEach(delayed, database.send!) }
  })

needing(withPostgres).describe("snapshots in PostgreSQL", () => {
  const aDatabase = onOneServer()

  logging("take one round trip alone, and two for any number at once", () =>
    Effect.gen(function* () {
      const { server, url } = yield* aDatabase()
      const wire = wireTo(server.port)
      const client = PgClient.layer({ url: Redacted.make(url), stream: wire.stream, maxConnections: 1 })
      const { snapshots } = yield* storesOn(Layer.orDie(client))
      const put = (name: string, value: number) => snapshots.fenced!.put("S", name, state(value), WRITER)
      const names = Array.from({ length: 100 }, (_, at) => `${at}`)
      const before = wire.requests()
      yield* Effect.forEach(names, (name) => put(name, 0), { concurrency: "unbounded" })
      assert.strictEqual(wire.requests() - before, 2)
      for (let value = 1; value <= 10; value++) assert.isTrue(yield* put("7", value))
      assert.strictEqual(wire.requests() - before, 12)
      assert.deepStrictEqual(yield* snapshots.get("S", "7"), state(10))
    }))

  logging("are refused after a fence, and written after a change by another program", () =>
    Effect.gen(function* () {
      const { url } = yield* aDatabase()
      const [{ snapshots }, other] = [yield* storesOn(clientAt(url)), yield* storesOn(clientAt(url))]
      const put = (value: number) => snapshots.fenced!.put("S", "a", state(value), WRITER)
      yield* put(1)
      yield* other.snapshots.put("S", "a", state(2))
      assert.isTrue(yield* put(3))
      yield* other.snapshots.fenced!.fence("S", "a", 2)
      assert.isFalse(yield* put(4))
      assert.deepStrictEqual(yield* snapshots.get("S", "a"), state(3))
    }))

  logging("are not replaced or brought back by an update that arrives late", () =>
    Effect.gen(function* () {
      const { url } = yield* aDatabase()
      yield* storesOn(clientAt(url))
      const { arrive, store } = yield* withDelayedUpdates(url)
      for (const name of ["kept", "removed"]) {
        for (const value of [1, 2, 3]) assert.isTrue(yield* store.fenced!.put("S", name, state(value), WRITER))
      }
      yield* store.remove("S", "removed")
      assert.deepStrictEqual(yield* arrive, [[], [], [], []])
      assert.deepStrictEqual(yield* store.get("S", "kept"), state(3))
    }))

  logging("have an unknown outcome if they are refused after a failed update", () =>
    Effect.gen(function* () {
      const { url } = yield* aDatabase()
      const other = yield* storesOn(clientAt(url))
      const { store } = yield* withDelayedUpdates(url)
      const put = (value: number) => store.fenced!.put("S", "a", state(value), WRITER)
      yield* put(1)
      yield* other.snapshots.fenced!.fence("S", "a", 2)
      assert.strictEqual(yield* Effect.flip(put(2)), LOST)
      assert.isFalse(yield* put(2))
    }))

  logging("wait for the disk, whatever the default", () =>
    Effect.gen(function* () {
      const { administer, name, url } = yield* aDatabase()
      yield* administer(`alter database ${name} set synchronous_commit = off`)
      const { snapshots } = yield* storesOn(clientAt(url))
      yield* Effect.forEach([
        "create table commits (setting text, statement text)",
        `create function noting() returns trigger language plpgsql as $$ begin
          insert into commits values (current_setting('synchronous_commit'), left(current_query(), 6)); return null; end $$`,
        "create constraint trigger noting after update on sworm_snapshots initially deferred for each row execute function noting()"
      ], administer)
      for (const value of [1, 2]) yield* snapshots.fenced!.put("S", "a", state(value), WRITER)
      const commits = yield* administer("select setting from commits where statement is distinct from 'COMMIT'")
      assert.deepStrictEqual(commits, [{ setting: "on" }])
    }))
})

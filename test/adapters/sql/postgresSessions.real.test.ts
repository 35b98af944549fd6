// `Sql.layer` on the sessions that PostgreSQL's hosts give: pooled, ended while idle, and with other defaults.
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { clientAt, logging, onOneServer, storesOn } from "../postgres/databases.ts"
import { needing } from "../../support/needs.ts"
import { startPooler, withPgbouncer } from "../postgres/pooler.ts"
import { withPostgres } from "../postgres/servers.ts"
import { nameOf } from "./suite.ts"

const ONE = Uint8Array.of(1)

needing(withPostgres).describe("the stores in PostgreSQL", () => {
  const aDatabase = onOneServer()

  needing(withPgbouncer).describe("behind pgbouncer in transaction mode", () => {
    logging("store and read for several programs", () =>
      Effect.gen(function* () {
        const { name, server } = yield* aDatabase()
        const url = (yield* startPooler(server)).replace(/postgres$/, name)
        const program = (id: string) =>
          Effect.flatMap(storesOn(clientAt(url)), ({ names, snapshots }) =>
            Effect.forEach(
              Array.from({ length: 30 }, (_, at) => id + at),
              (name) =>
                Effect.gen(function* () {
                  yield* snapshots.put("S", name, ONE)
                  assert.deepStrictEqual(yield* names.write([nameOf(name)]), [true])
                  assert.deepStrictEqual(yield* snapshots.get("S", name), ONE)
                  assert.deepStrictEqual(yield* names.read("S", [name]), [nameOf(name)])
                }),
              { concurrency: 5 }
            ))
        yield* Effect.forEach(["a", "b", "c"], program, { concurrency: 3 })
      }))
  })

  logging("write at READ COMMITTED and wait for the disk, whatever the defaults", () =>
    Effect.gen(function* () {
      const { administer, name, url } = yield* aDatabase()
      yield* administer(`alter database ${name} set default_transaction_isolation = serializable`)
      yield* administer(`alter database ${name} set synchronous_commit = off`)
      const { snapshots } = yield* storesOn(clientAt(url))
      yield* administer(`alter table sworm_snapshots add settings text
        default current_setting('transaction_isolation') || ', ' || current_setting('synchronous_commit')`)
      yield* snapshots.put("S", "a", ONE)
      assert.deepStrictEqual(yield* administer("select settings from sworm_snapshots"), [{
        settings: "read committed, on"
      }])
    }))

  logging(
    "retry a write whose session ends before the commit, but only a conditional one if it ends during the commit",
    () =>
      Effect.gen(function* () {
        const { administer, url } = yield* aDatabase()
        const { names, snapshots } = yield* storesOn(clientAt(url))
        yield* administer("create sequence attempts")
        yield* administer(`create function ending() returns trigger language plpgsql as $$ begin
        if nextval('attempts') = 1 then perform pg_terminate_backend(pg_backend_pid()), pg_sleep(10); end if;
        return null; end $$`)
        const endOnce = (when: string, table = "sworm_names") =>
          Effect.forEach([
            "drop trigger if exists ending on sworm_names",
            "alter sequence attempts restart",
            `create constraint trigger ending after insert on ${table} initially ${when}
            for each row execute function ending()`
          ], administer)
        yield* endOnce("immediate")
        assert.deepStrictEqual(yield* names.write([nameOf("a")]), [true])
        yield* endOnce("deferred")
        assert.deepStrictEqual(yield* names.write([nameOf("b")]), [true])
        yield* endOnce("deferred", "sworm_snapshots")
        assert.include((yield* Effect.flip(snapshots.put("S", "c", ONE))).message, "terminating connection")
      })
  )
})

// Nightly only.
// Sworm's own sessions plan a statement once, unless a pooler is in between, and no plan outlives the size of its table.
import { assert } from "@effect/vitest"
import { Array, Context, Effect, Layer } from "effect"
import { SqlClient } from "effect/sql"
import { connectionsOf, connectToServer } from "../../../adapters/postgres/connections.ts"
import { openPassiveStore } from "../../../adapters/postgres/openStore.ts"
import { PLAN_RUN_MS_MAX } from "../../../adapters/postgres/planCaching.ts"
import { rightsOfBackend } from "../../../adapters/postgres/tables.ts"
import { fromClient } from "../../../adapters/sql/client.ts"
import { isTimedOut } from "../../../adapters/sql/errors.ts"
import { needing } from "../../support/needs.ts"
import { startOf } from "../sql/acquisitions.ts"
import { nameOf } from "../sql/suite.ts"
import { bytesOf, commitOf } from "../sql/transactions.ts"
import { administrator, logging, onOneServer, ownClient, PATIENT, storesOn } from "./databases.ts"
import { startPooler, withPgbouncer } from "./pooler.ts"
import { withPostgres } from "./servers.ts"

/** Opens the stores and the backend's store. Requests in sequence use one session of each. */
const open = Effect.fnUntraced(function* (url: string) {
  const client = Context.get(yield* Layer.build(ownClient({ url })), SqlClient.SqlClient)
  const { names, snapshots } = yield* storesOn(Layer.succeed(SqlClient.SqlClient)(client))
  const { commit, lookUp } = snapshots
  const [database, connections] = [yield* fromClient(client), yield* connectionsOf(client)]
  const { store } = yield* openPassiveStore(Effect.succeed(connections), PATIENT, rightsOfBackend)
  yield* store.prepared
  const own = Effect.fnUntraced(function* (name: string) {
    for (const wanted of [name, `new ${name}`]) yield* snapshots.acquire(startOf("1/x", { name: wanted }))
    yield* names.owned("S", { after: { owner: "" }, limit: 10 })
  })
  /** Runs each frequent statement once. */
  const live = Effect.fnUntraced(function* (name: string) {
    yield* lookUp!("S", name, true)
    yield* store.txn({ when: [{ key: name, createRevision: 0 }], then: [{ put: name, value: "" }] })
    assert.isTrue(yield* commit(commitOf(1, { name, record: nameOf(name) })))
    assert.isTrue(yield* commit(commitOf(2, { name })))
    assert.isTrue(yield* commit(commitOf(3, { name, items: [[name, bytesOf("")]] })))
    yield* names.write([{ ...nameOf(name, 2), hasSameKeys: true }])
    yield* own(name)
    yield* Effect.all([names.read("S", [name]), snapshots.get("S", name)])
    yield* store.txn({ then: [{ range: { key: name } }, { deleteRange: { key: name } }] })
  })
  const inBothSessions = (sql: string, ...params: Array<string>) =>
    Effect.all([
      database.read({ sql, params }),
      connections.changes.run({ operation: "", sql, params, limitMs: 60_000 })
    ])
  return { database, inBothSessions, live, own }
})

needing(withPostgres).describe("the query plans of Sworm's own sessions", () => {
  const aDatabase = onOneServer({ settings: ["autovacuum=off"] })

  logging("are generic, and 20 names need no more plans than 2", () =>
    Effect.gen(function* () {
      const { inBothSessions, live } = yield* open((yield* aDatabase()).url)
      const plans = inBothSessions("select count(*)::int, sum(custom_plans)::int from pg_prepared_statements")
      yield* Effect.forEach(["a", "b"], live)
      const few = (yield* plans).flat()
      yield* Effect.forEach(Array.makeBy(18, String), live)
      assert.deepStrictEqual((yield* plans).flat(), few)
      assert.deepStrictEqual(few.map(({ sum }) => sum), [0, 0])
    }))

  for (const [rows, isExpired] of [[0, true], [20, true], [0, false]] as const) {
    const outcome = isExpired ? "are replaced" : "find owners by an index"
    logging(`that were made for ${rows} analyzed rows ${outcome} at 30,000 rows`, () =>
      Effect.gen(function* () {
        const { administer, url } = yield* aDatabase()
        const { inBothSessions, live, own } = yield* open(url)
        const use = isExpired ? live : own
        const fill = (from: number, to: number) =>
          Effect.forEach([
            "sworm_names select 'S', name, 1, '', null, null, null, 0, '1/y'",
            "sworm_keys select 'S', 'a' || name, name",
            "sworm_snapshots select 'S', name, '', 1, 'first'",
            "sworm_entries select name, '', 1, 1"
          ], (into) =>
            administer(
              `insert into ${into} from (select n::text::bytea as name from generate_series(${from}, ${to}) n) v`
            ))
        const visited = Effect.gen(function* () {
          yield* inBothSessions("select 1 from pg_stat_force_next_flush()")
          const sum = "select sum(pg_stat_get_tuples_returned(oid))::int from pg_class where relname ~ '^sworm'"
          return Number((yield* administer(sum))[0]!["sum"])
        })
        yield* Effect.andThen(fill(1, rows), administer("analyze"))
        yield* Effect.forEach(["a", "b"], use)
        yield* fill(rows + 1, 30_000)
        if (isExpired) yield* inBothSessions("select 1 from pg_sleep($1::text::float)", String(PLAN_RUN_MS_MAX / 1000))
        const before = yield* visited
        yield* Effect.forEach(["c", "d", ...isExpired ? [] : ["20000"]], use)
        assert.isBelow((yield* visited) - before, 1000)
      }))
  }

  logging("do not lift the time limit of a statement", () =>
    Effect.gen(function* () {
      const { database, live } = yield* open((yield* aDatabase()).url)
      assert.isTrue(isTimedOut(yield* Effect.flip(database.send!({ sql: "select 1 from pg_sleep(?)", params: [60] }))))
      yield* live("a")
    }))

  needing(withPgbouncer).describe("behind a pooler", () => {
    logging("leave neither statements nor settings in its sessions", () =>
      Effect.gen(function* () {
        const url = yield* startPooler((yield* aDatabase()).server)
        yield* Effect.forEach(["a", "b"], (yield* open(url)).live)
        // The first session of a node is the one that listens.
        yield* (yield* connectToServer({ url })).listen!("channel")
        // Each open transaction holds another of the pooler's sessions.
        for (const administer of yield* Effect.replicateEffect(administrator(url), 4)) {
          yield* administer("begin")
          const left = "select count(*)::int, current_setting('plan_cache_mode') as mode from pg_prepared_statements"
          assert.deepStrictEqual(yield* administer(left), [{ count: 0, mode: "auto" }])
        }
      }))
  })
})

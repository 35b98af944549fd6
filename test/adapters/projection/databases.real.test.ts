// Nightly only.
// Projections with real stores and backends, a restored backup, and the command.
import { assert, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import * as Observe from "@sworm/sworm/observe"
import * as Postgres from "@sworm/sworm/postgres"
import * as Setup from "@sworm/sworm/setup"
import * as Sql from "@sworm/sworm/sql"
import { waitUntil } from "../../cluster/wait.ts"
import { startServers, withEtcd } from "../etcd/servers.ts"
import { sworm } from "../observe/command.ts"
import { startServer, withPostgres } from "../postgres/servers.ts"
import { newFile } from "../setup/support.ts"
import { layerSqliteClient } from "../sql/clients.ts"
import { needing } from "../../support/needs.ts"
import { TOKEN } from "../../support/secrets.ts"
import { billing, MemoryTable, namesOf, plainProgram, storedTotals } from "./billing.ts"
import type { Program } from "./cluster.ts"
import { createTable, query, table, tableTotals } from "./report.ts"

const same = assert.deepStrictEqual
const { Billing, add, caughtUp, end, rebuild, writingTo } = billing
const TIMEOUT_MS = 180_000
const secret = "a secret that only these tests use, 0123456789"

const matches = Effect.gen(function* () {
  yield* caughtUp
  same(yield* tableTotals, yield* storedTotals)
})

/** Changes and deletes accounts from a client, while two hosts run, and again after both were replaced. */
const followsTwoHosts = (options: Setup.SetupOptions) => {
  const node = (id: string) => Setup.layer({ ...options, id, secret })
  const startHost = (id: string) => Layer.build(Layer.fresh(Layer.provide(writingTo(table), node(id))))
  return Effect.gen(function* () {
    yield* createTable
    const web = yield* Layer.build(Layer.fresh(Layer.provideMerge(Billing.layerClient, node("web"))))
    for (const ids of [["a", "b"], ["c", "d"]]) {
      const changes = Effect.all([Effect.replicateEffect(add(...namesOf(100)), 10), end(...namesOf(20)), matches])
      yield* Effect.scoped(Effect.andThen(Effect.forEach(ids, startHost), Effect.provide(changes, web)))
    }
    same(Object.values(yield* tableTotals), new Array(80).fill(20))
  })
}

needing(withPostgres).live(
  "a table in Sworm's own PostgreSQL follows two hosts, without a deadlock",
  () =>
    Effect.gen(function* () {
      const { url } = yield* startServer()
      const deadlocks = Effect.andThen(
        followsTwoHosts({ database: url }),
        query("SELECT 1 FROM pg_stat_database WHERE deadlocks > 0")
      )
      same(yield* Effect.provide(deadlocks, Postgres.layerSqlClient({ url })), [])
    }),
  TIMEOUT_MS
)

needing(withEtcd).live("a table follows two hosts on etcd", () =>
  Effect.gen(function* () {
    const { endpoints } = yield* startServers()
    yield* followsTwoHosts({ database: yield* newFile, etcd: endpoints })
  }).pipe(Effect.provide(layerSqliteClient(":memory:"))), TIMEOUT_MS)

it.live(
  "an empty store deletes no row, and a rebuild resets the table to a restored backup",
  () =>
    Effect.gen(function* () {
      const [file, copy] = [yield* newFile, yield* newFile]
      const on = (database: string) => Effect.provide(Layer.provideMerge(writingTo(table), Setup.layer({ database })))
      yield* createTable
      yield* on(file)(
        Effect.all([
          add("changed", "deleted"),
          matches,
          Sql.backup({ file, copy }),
          add("changed", "new"),
          end("deleted"),
          matches
        ])
      )

      assert.match((yield* on(yield* newFile)(Effect.flip(caughtUp))).message, /has not deleted 2 rows/)
      same(yield* tableTotals, { changed: 2, new: 1 })

      yield* on(copy)(rebuild({ deleteUnknown: true }))
      same(yield* tableTotals, { changed: 1, deleted: 1 })
    }).pipe(Effect.provide(layerSqliteClient(":memory:"))),
  TIMEOUT_MS
)

it.live(
  "the command lists, rebuilds and purges a projection, and the metrics show its backlog",
  () =>
    Effect.gen(function* () {
      const [database, rows] = [yield* newFile, new MemoryTable(["foreign"])]
      const on = (program: Program) =>
        Effect.provide(
          Layer.provide(
            Layer.merge(program, Observe.layer({ listen: "127.0.0.1:0", token: TOKEN })),
            Setup.layer({ database })
          )
        )
      const prints = Effect.fnUntraced(function* (args: string, exitCode: number, output: RegExp) {
        const { code, err, out } = yield* sworm((yield* Observe.Shown).address, ["projection", ...args.split(" ")])
        assert.match(out + err, output)
        same(code, exitCode)
      })
      yield* on(writingTo(rows))(Effect.all([
        add("ada"),
        Effect.flip(caughtUp),
        prints("ls", 0, /Billing\/Account\/report +Following +0 +0 s +1/),
        prints("purge report", 1, /a host still declares it/),
        prints("rebuild report --delete-unknown", 0, /is being rebuilt/),
        caughtUp
      ]))
      same(rows.totals, { ada: 1 })

      yield* on(billing.layer)(add("ada"))
      yield* on(billing.layer)(Observe.Shown.use(({ address }) =>
        waitUntil(
          "the metrics show the change",
          Effect.promise(async () => {
            const text =
              await (await fetch(`http://${address}/metrics`, { headers: { authorization: `Bearer ${TOKEN}` } }))
                .text()
            return /^sworm_projection_backlog\{.*projection="report".*\} 1$/m.test(text) &&
              Number(/^sworm_projection_lag_seconds\{.*\} (.*)$/m.exec(text)![1]) > 0
          })
        )
      ))
      yield* on(plainProgram().layer)(Effect.all([
        prints("purge Billing/Account/report", 0, /is deleted/),
        prints("rebuild report", 1, /There is no projection "report"/)
      ]))
    }),
  TIMEOUT_MS
)

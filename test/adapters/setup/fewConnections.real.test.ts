// Nightly only.
// A role with a low limit of connections, as on a small plan of a hosted PostgreSQL.
import { expect } from "@effect/vitest"
import { Effect, Schedule } from "effect"
import { timeout_ms, waitUntil } from "../../cluster/harness.ts"
import { psql, startServer, withPostgres } from "../postgres/servers.ts"
import { needing, onNode } from "../../support/needs.ts"
import { startWith } from "./nodes.ts"

const tests = needing(onNode, withPostgres)

const startWithLimit = Effect.fnUntraced(function* (limit: number) {
  const { url } = yield* startServer()
  psql(url, `CREATE ROLE app LOGIN CONNECTION LIMIT ${limit}; GRANT ALL ON SCHEMA public TO app`)
  const node = yield* startWith({ database: url.replace("postgres@", "app@"), leaseTtl: "5 seconds" })
  let names = 0
  const burst = Effect.forEach(
    Array.from({ length: 40 }, (_, at) => at),
    (delayMs) => Effect.delay(Effect.suspend(() => node.deposit(1, `account-${names++}`)), delayMs),
    { concurrency: "unbounded" }
  )
  const query = (sql: string) => Effect.delay(Effect.sync(() => psql(url, sql)), 200)
  const connections = Effect.map(query("SELECT count(*) FROM pg_stat_activity WHERE usename = 'app'"), Number)
  /** Waits for more renewals than one lease lasts. */
  const outlastLease = Effect.suspend(() => {
    const renewals = new Set<unknown>()
    return waitUntil(
      "the lease is renewed",
      Effect.map(query("SELECT renewed FROM sworm_leases"), (at) => renewals.add(at).size > 7)
    )
  })
  const growTo = (count: number) =>
    waitUntil("the pool has grown", Effect.map(Effect.andThen(burst, connections), (open) => open >= count))
  return { ...node, url, burst, connections, growTo, outlastLease }
})

for (const limit of [2, 3]) {
  tests.live(`a node with ${limit} connections answers calls, and keeps its lease`, () =>
    Effect.gen(function* () {
      const { burst, outlastLease, warnings } = yield* startWithLimit(limit)
      yield* Effect.raceFirst(outlastLease, Effect.repeat(burst, Schedule.spaced(500)))
      expect(warnings().join()).not.toContain("lost its lease")
    }), timeout_ms)
}

tests.live(
  "a busy node keeps its lease when it loses the lease's connection, and the server refuses a new one",
  () =>
    Effect.gen(function* () {
      const { burst, connections, growTo, outlastLease, url, warnings } = yield* startWithLimit(20)
      yield* growTo(6)
      psql(url, "ALTER ROLE app CONNECTION LIMIT 4")
      const renewing = "pg_stat_activity WHERE usename = 'app' AND query LIKE '%sworm\\_renew%'"
      yield* waitUntil(
        "it is ended",
        Effect.sync(() => psql(url, `SELECT pg_terminate_backend(pid) FROM ${renewing}`)?.includes("t") === true)
      )
      yield* Effect.raceFirst(outlastLease, Effect.repeat(burst, Schedule.spaced(500)))
      expect(warnings().join()).not.toContain("lost its lease")
      expect(yield* connections).toBeLessThanOrEqual(4)
    }),
  timeout_ms
)

tests.live(
  "an idle node releases all but four connections, and opens them again for a burst",
  () =>
    Effect.gen(function* () {
      const { connections, growTo } = yield* startWithLimit(20)
      yield* growTo(6)
      yield* waitUntil("the pool has shrunk", Effect.map(connections, (open) => open === 4))
      yield* growTo(6)
    }),
  timeout_ms
)

tests.live("a call succeeds after the stores lose their connection at the limit", () =>
  Effect.gen(function* () {
    const { connections, deposit, url } = yield* startWithLimit(4)
    yield* deposit(1)
    yield* waitUntil("all are open", Effect.map(connections, (open) => open === 4))
    psql(url, "ALTER ROLE app CONNECTION LIMIT 3")
    // The stores have connected first, to create their tables.
    psql(
      url,
      "SELECT pg_terminate_backend((SELECT pid FROM pg_stat_activity WHERE usename = 'app' ORDER BY backend_start LIMIT 1))"
    )
    expect(yield* deposit(1)).toBe(2)
  }), timeout_ms)

// The last release finds a timer that only the row has, beside the earlier one in the claim or the record.
import { afterAll, assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { survivors, timeout_ms } from "../cluster/harness.ts"
import { withPostgres } from "../postgres/servers.ts"
import { needing } from "../support/needs.ts"
import { type Backend, haveBegun, linesOf, makeShops } from "./shops.ts"
import { latest } from "./version.ts"

const name = "ada"

const goesBack = Effect.fnUntraced(function* (backend: Backend) {
  const start = yield* makeShops(backend)
  const writer = yield* start("today", "writer")
  yield* writer.ask("open", name)
  // a timer that is due soon keeps its process from sleeping, which would write the record
  yield* writer.ask("remind", { name, inMs: 25_000, bell: "replaced" })
  yield* writer.ask("remind", { name, inMs: 29_000, bell: "postponed" })
  yield* writer.kill
  const reader = yield* start(latest, "reader", { aheadMs: 30_000 })
  yield* haveBegun(reader, `${name}: postponed`)
  assert.deepStrictEqual(yield* linesOf(reader, name), ["postponed"])
})

describe.concurrent(`a postponed timer fires on ${latest} after a kill`, () => {
  it.live("with SQLite", () => goesBack("gossip"), timeout_ms)
  needing(withPostgres).live("on PostgreSQL", () => goesBack("postgres"), timeout_ms)
})

const carriesCron = Effect.fnUntraced(function* (backend: Backend) {
  const YEAR_MS = 366 * 86_400_000
  const start = yield* makeShops(backend)
  const writer = yield* start("today", "writer")
  yield* writer.ask("open", name)
  yield* writer.ask("repeat", { name, cron: `0 0 1 ${(new Date().getUTCMonth() + 6) % 12 + 1} *`, bell: "yearly" })
  yield* writer.kill
  const carrier = yield* start(latest, "carrier", { aheadMs: 2 * YEAR_MS })
  // makes it write its own list of timers
  yield* carrier.ask("remind", { name, inMs: 0, bell: "single" })
  yield* haveBegun(carrier, `${name}: single`)
  assert.deepStrictEqual(yield* linesOf(carrier, name), ["single"])
  yield* carrier.kill
  const reader = yield* start("today", "reader", { aheadMs: 2 * YEAR_MS })
  yield* haveBegun(reader, `${name}: yearly`)
  assert.deepStrictEqual(yield* linesOf(reader, name), ["single", "yearly"])
})

describe.concurrent(`an overdue cron timer is kept by ${latest}, and fires once afterwards`, () => {
  it.live("with SQLite", () => carriesCron("gossip"), timeout_ms)
  needing(withPostgres).live("on PostgreSQL", () => carriesCron("postgres"), timeout_ms)
})

afterAll(() => assert.deepStrictEqual(survivors(), [], "processes left behind"))

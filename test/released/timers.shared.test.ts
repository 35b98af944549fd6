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

afterAll(() => assert.deepStrictEqual(survivors(), [], "processes left behind"))

// Nightly only.
// Timers survive a change of the version. 0.1.3 stores them in claims, and later versions may store them only in rows.
import { afterAll, assert, describe, it } from "@effect/vitest"
import { Effect, type Scope } from "effect"
import { survivors, timeout_ms } from "../cluster/harness.ts"
import { withPostgres } from "../adapters/postgres/servers.ts"
import { needing } from "../support/needs.ts"
import type { Version } from "./mixed.ts"
import { type Backend, haveBegun, linesOf, makeShops } from "./shops.ts"
import { latest, releasesSince } from "./version.ts"
import { YEAR_MS, YEARLY } from "./yearly.ts"

const name = "ada"

const onBothBackends = (title: string, test: (backend: Backend) => Effect.Effect<void, unknown, Scope.Scope>) =>
  describe.concurrent(`${title} after a kill`, () => {
    it.live("with SQLite", () => test("gossip"), timeout_ms)
    needing(withPostgres).live("on PostgreSQL", () => test("postgres"), timeout_ms)
  })

const firesPostponed = Effect.fnUntraced(function* (backend: Backend, from: Version, to: Version) {
  const start = yield* makeShops(backend)
  const writer = yield* start(from, "writer")
  yield* writer.ask("open", name)
  // a timer that is due soon keeps its process from sleeping, which would write the record
  yield* writer.ask("remind", { name, inMs: 25_000, bell: "replaced" })
  yield* writer.ask("remind", { name, inMs: 29_000, bell: "postponed" })
  yield* writer.kill
  const reader = yield* start(to, "reader", { aheadMs: 30_000 })
  yield* haveBegun(reader, `${name}: postponed`)
  assert.deepStrictEqual(yield* linesOf(reader, name), ["postponed"])
})

onBothBackends(`a postponed timer fires on ${latest}`, (backend) => firesPostponed(backend, "today", latest))
for (const release of releasesSince("7753f74")) {
  onBothBackends(
    `[U2] a timer that ${release} has postponed fires`,
    (backend) => firesPostponed(backend, release, "today")
  )
}

const replacesTimerInClaim = Effect.fnUntraced(function* (backend: Backend) {
  const start = yield* makeShops(backend)
  const old = yield* start("7753f74", "old")
  yield* old.ask("open", name)
  yield* old.ask("remind", { name, inMs: 600_000, bell: "replaced" })
  yield* old.terminate
  const writer = yield* start("today", "writer")
  yield* writer.ask("remind", { name, inMs: 900_000, bell: "postponed" })
  yield* writer.kill
  const reader = yield* start("today", "reader", { aheadMs: 900_000 })
  yield* haveBegun(reader, `${name}: postponed`)
  assert.deepStrictEqual(yield* linesOf(reader, name), ["postponed"])
})

onBothBackends("[U2] a timer of 7753f74 that this version has replaced stays replaced", replacesTimerInClaim)

const setYearly = Effect.fnUntraced(function* (backend: Backend, version: Version) {
  const start = yield* makeShops(backend)
  const writer = yield* start(version, "writer")
  yield* writer.ask("open", name)
  yield* writer.ask("repeat", { name, cron: YEARLY, bell: "yearly" })
  yield* writer.kill
  return start
})

/** Each reader has missed two runs, and fires once for both. */
const keepsSchedule = Effect.fnUntraced(function* (backend: Backend) {
  const start = yield* setYearly(backend, "today")
  for (const [version, runs] of [[latest, 1], ["today", 2]] as const) {
    const reader = yield* start(version, `reader-${runs}`, { aheadMs: runs * 2 * YEAR_MS })
    yield* haveBegun(reader, `${name}: yearly`)
    assert.deepStrictEqual(yield* linesOf(reader, name), Array(runs).fill("yearly"))
    yield* reader.kill
  }
})

onBothBackends(`a cron timer fires on ${latest}, and then again on this version`, keepsSchedule)

/** 0.1.3 has no cron timers, but stores those that it finds. */
const carriesCron = Effect.fnUntraced(function* (backend: Backend) {
  const start = yield* setYearly(backend, "22978dd")
  const carrier = yield* start("7753f74", "carrier", { aheadMs: 2 * YEAR_MS })
  // makes it write its own list of timers
  yield* carrier.ask("remind", { name, inMs: 0, bell: "single" })
  yield* haveBegun(carrier, `${name}: single`)
  assert.deepStrictEqual(yield* linesOf(carrier, name), ["single"])
  yield* carrier.kill
  const reader = yield* start("today", "reader", { aheadMs: 2 * YEAR_MS })
  yield* haveBegun(reader, `${name}: yearly`)
  assert.deepStrictEqual(yield* linesOf(reader, name), ["single", "yearly"])
})

onBothBackends("[U2] an overdue cron timer of 22978dd that 7753f74 has rewritten fires once", carriesCron)

afterAll(() => assert.deepStrictEqual(survivors(), [], "processes left behind"))

// What a released version has stored with `durable: true` is read completely, after its node was killed.
import { afterAll, assert, describe, it } from "@effect/vitest"
import { Array as Arr, Effect } from "effect"
import { survivors, timeout_ms } from "../../cluster/harness.ts"
import { withPostgres } from "../../adapters/postgres/servers.ts"
import { needing } from "../../support/needs.ts"
import { failureOf } from "../banks.ts"
import { boxOf } from "../boxModel.ts"
import { type Depot, type DepotSetup, fallsAsleep, makeDepots } from "../depots.ts"
import { type Release, releasesSince } from "../version.ts"

/** More keys than the 10,000 whose answers fit into a row. */
const KEYS = 10_100

const countAll = (depot: Depot) =>
  Effect.forEach(Arr.chunksOf(Arr.range(1, KEYS), 500), (keys) => depot.ask("count", keys))

const ended = ["stopped", "unregistered"]
const living = {
  asleep: boxOf(1, 1, 2),
  cleared: boxOf(1, 3),
  again: boxOf(3, 3),
  unused: boxOf(3),
  awake: boxOf(3, 3)
}

const writeBoxes = Effect.fnUntraced(function* (writer: Depot) {
  for (const name of ["asleep", "cleared", "again", ...ended]) {
    for (const value of [1, 2]) yield* writer.ask("ensure", { name, value })
  }
  yield* writer.ask("clear", "cleared")
  yield* writer.ask("stop", "stopped")
  for (const name of ["unregistered", "again"]) yield* writer.ask("unregister", name)
  yield* writer.ask("register", { name: "unused", value: 3 })
  yield* fallsAsleep(writer, "asleep")
  for (const name of ["cleared", "again", "awake"]) yield* writer.ask("ensure", { name, value: 3 })
})

const readsWhole = Effect.fnUntraced(function* (release: Release, setup: DepotSetup) {
  const start = yield* makeDepots(setup)
  const writer = yield* start(release, "writer")
  const answers = yield* countAll(writer)
  yield* writeBoxes(writer)
  yield* writer.kill

  const reader = yield* start("today", "reader")
  assert.deepStrictEqual(yield* countAll(reader), answers)
  assert.deepStrictEqual(yield* reader.ask("count", [0]), [KEYS + 1])
  for (const [name, { life, values }] of Object.entries(living)) {
    assert.strictEqual(yield* failureOf(reader.ask("register", { name, value: 4 })), "NameTaken", name)
    assert.deepStrictEqual(yield* reader.ask("append", { name, value: 4 }), boxOf(life, ...values, 4), name)
    yield* reader.ask("unregister", name)
  }
  for (const name of [...ended, ...Object.keys(living)]) {
    assert.strictEqual(yield* failureOf(reader.ask("read", name)), "NotRegistered", name)
    assert.deepStrictEqual(yield* reader.ask("ensure", { name, value: 5 }), boxOf(5, 5), name)
  }
})

for (const release of releasesSince("7753f74")) {
  // at the same time, since the reader on PostgreSQL waits until the lease of its writer has expired
  describe.concurrent(`[U2] versioned states, collections, responses and deletions that ${release} has stored`, () => {
    it.live("are restored from SQLite", () => readsWhole(release, "sqlite"), timeout_ms)
    needing(withPostgres).live("are restored from PostgreSQL", () => readsWhole(release, "postgres"), timeout_ms)
  })
}

afterAll(() => assert.deepStrictEqual(survivors(), [], "processes left behind"))

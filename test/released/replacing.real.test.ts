// Nightly only.
// An adoption takes its name from a node of the last release.
import { afterAll, assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { survivors, timeout_ms } from "../cluster/harness.ts"
import { withPostgres } from "../adapters/postgres/servers.ts"
import { needing } from "../support/needs.ts"
import { becomes } from "./banks.ts"
import { type Backend, makeShops } from "./shops.ts"
import { latest } from "./version.ts"

const replaces = Effect.fnUntraced(function* (backend: Backend) {
  const start = yield* makeShops(backend)
  const older = yield* start(latest, "older")
  const newer = yield* start("today", "newer", { beside: [older] })
  // several names, so that each node is the registrar of some
  for (const name of "abcdef") {
    yield* older.ask("adopt", { name })
    yield* newer.ask("adopt", { name, replace: true })
    for (const node of [older, newer]) yield* becomes(`${node.id} finds ${name}`, node.ask("nodeOf", name), "newer")
  }
})

describe.concurrent(`adopt() with replace: true takes over a name that ${latest} has adopted`, () => {
  it.live("on gossip", () => replaces("gossip"), timeout_ms)
  needing(withPostgres).live("on PostgreSQL", () => replaces("postgres"), timeout_ms)
})

afterAll(() => assert.deepStrictEqual(survivors(), [], "processes left behind"))

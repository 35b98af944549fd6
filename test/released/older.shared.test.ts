// Nodes of releases before the last one are refused, whichever starts first. All run in this program, on WebSockets.
import { afterAll, assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { survivors, timeout_ms, waitUntil } from "../cluster/harness.ts"
import { named } from "../cluster/load.ts"
import { withEtcd } from "../etcd/servers.ts"
import { withPostgres } from "../postgres/servers.ts"
import { needing } from "../support/needs.ts"
import { becomes } from "./banks.ts"
import { type Counting, makeCounting } from "./counting.ts"
import type { Backend } from "./shops.ts"
import { latest, type Release, releases, releasesSince } from "./version.ts"

const LINE = /"old" runs a release before 0\.1\.3.*Upgrade all nodes to 0\.1\.3 first, or stop all older nodes once/
const names = named("name", 12)

const warns = (node: Counting) => waitUntil("it warns", () => node.warnings.some((line) => LINE.test(line)))

const countsTo = (node: Counting, total: number) =>
  Effect.forEach(names, (name) => Effect.map(node.add(name), (count) => assert.strictEqual(count, total, name)))

/** The only node of a cluster must not wait for a refused one to store its changes. */
const registersAlone = (node: Counting) => Effect.andThen(node.add("brief"), node.unregister("brief"))

/** The new node waits outside while the cluster goes through the last release, and then joins by itself. */
const olderFirst = Effect.fnUntraced(function* (release: Release, backend: Backend) {
  const start = yield* makeCounting(backend)
  const old = yield* start(release, "old")
  yield* old.joins
  yield* countsTo(old, 1)
  const early = yield* start("today", "early", old)
  yield* warns(early)
  yield* registersAlone(old)
  const bridge = yield* start(latest, "bridge", old)
  yield* bridge.joins
  const late = yield* start("today", "late", bridge)
  yield* warns(late)

  yield* countsTo(old, 2)
  for (const node of [early, late]) {
    assert.isFalse((yield* node.self).synced)
    assert.match(node.outside() ?? "", LINE)
  }
  assert.isFalse((yield* old.self).cordoned)

  yield* old.stop
  yield* Effect.all([early.joins, late.joins])
  yield* bridge.stop
  yield* countsTo(early, 3)
})

/** On gossip the older node never joins, and forms no cluster of its own. */
const staysOutside = Effect.fnUntraced(function* (release: Release) {
  const start = yield* makeCounting("gossip")
  const first = yield* start("today", "first")
  yield* first.joins
  const old = yield* start(release, "old", first)
  yield* warns(first)
  yield* registersAlone(first)
  yield* goesOnWithout(old, first, yield* start("today", "second", first))
  assert.isFalse((yield* old.self).synced)
})

/** A strict store admits the older node, and so does a node of the last release on gossip. */
const isDrained = Effect.fnUntraced(function* (release: Release, backend: Backend) {
  const start = yield* makeCounting(backend)
  const first = yield* start("today", "first")
  yield* first.joins
  const seed = backend === "gossip" ? yield* start(latest, "bridge", first) : first
  yield* seed.joins
  const old = yield* start(release, "old", seed)
  yield* old.joins
  yield* warns(first)
  yield* becomes("it is cordoned", Effect.map(old.self, ({ cordoned }) => cordoned), true)
  yield* goesOnWithout(old, first, yield* start("today", "second", first))
  assert.isFalse((yield* seed.self).cordoned)
})

/** Nodes join and leave, and names begin and end, while the older node gets no process. */
const goesOnWithout = Effect.fnUntraced(function* (old: Counting, first: Counting, second: Counting) {
  yield* second.joins
  yield* countsTo(first, 1)
  yield* Effect.forEach(names, second.unregister)
  yield* countsTo(second, 1)
  yield* first.stop
  yield* countsTo(second, 2)
  assert.deepStrictEqual(old.started, [])
})

describe.for(releases.slice(0, -1))("[U3] a node of %s", (release) => {
  const refusesOn = (backend: Backend): void => {
    it.live("keeps this version out of its cluster", () => olderFirst(release, backend), timeout_ms)
    it.live("gets no process if it is admitted", () => isDrained(release, backend), timeout_ms)
  }
  describe("on gossip", () => {
    refusesOn("gossip")
    it.live("can't join this version", () => staysOutside(release), timeout_ms)
  })
  needing(withEtcd).describe("on etcd", () => refusesOn("etcd"))
  if (releasesSince("7371b6d").includes(release)) {
    needing(withPostgres).describe("on PostgreSQL", () => refusesOn("postgres"))
  }
})

afterAll(() => assert.deepStrictEqual(survivors(), [], "processes left behind"))

// Nightly only.
// Nodes of releases before the last one are refused, whichever starts first. All run in this program, on WebSockets.
import { afterAll, assert, describe, it } from "@effect/vitest"
import { Cause, Effect } from "effect"
import { survivors, timeout_ms, waitUntil } from "../cluster/harness.ts"
import { named } from "../cluster/load.ts"
import { withEtcd } from "../adapters/etcd/servers.ts"
import { withPostgres } from "../adapters/postgres/servers.ts"
import { needing } from "../support/needs.ts"
import { becomes } from "./banks.ts"
import { type Counting, makeCounting } from "./counting.ts"
import type { Backend } from "./shops.ts"
import { latest, type Release, releases, releasesSince } from "./version.ts"

const names = named("name", 12)

const rejectionOf = (id: string): RegExp =>
  new RegExp(
    `"${id}" runs a release before 0\\.6\\.0.*Upgrade all nodes to 0\\.6\\.0 first, or stop all older nodes once`
  )

const warns = (node: Counting, id = "old") =>
  waitUntil(`the node warns of "${id}"`, () => node.warnings.some((line) => rejectionOf(id).test(line)))

/** Returns the releases through which a cluster must go to reach this version. 0.1.3 mixes with all releases before it. */
const bridgesFrom = (release: Release) =>
  releasesSince("7753f74").filter((bridge) => releases.indexOf(bridge) > releases.indexOf(release))

const countsTo = (node: Counting, total: number) =>
  Effect.forEach(names, (name) => Effect.map(node.add(name), (count) => assert.strictEqual(count, total, name)))

/** The only node of a cluster must not wait for a refused one to store its changes. */
const registersAlone = (node: Counting) => Effect.andThen(node.add("brief"), node.unregister("brief"))

/** New nodes wait outside while the cluster goes through each release in between, and then join by themselves. */
const olderFirst = Effect.fnUntraced(function* (release: Release, backend: Backend) {
  const start = yield* makeCounting(backend)
  let oldest = yield* start(release, "old")
  let total = 0
  yield* oldest.joins
  yield* countsTo(oldest, ++total)
  const early = yield* start("today", "early", oldest)
  yield* warns(early)
  yield* registersAlone(oldest)

  const waiting = [early]
  for (const version of bridgesFrom(release)) {
    const bridge = yield* start(version, `bridge-${version}`, oldest)
    yield* bridge.joins
    const late = yield* start("today", `late-${version}`, bridge)
    waiting.push(late)
    yield* warns(late, (yield* oldest.self).id)

    yield* countsTo(oldest, ++total)
    for (const node of waiting) {
      assert.isFalse((yield* node.self).synced)
      assert.match(node.outside() ?? "", rejectionOf(`(old|bridge-(?!${latest})\\w+)`))
      assert.deepStrictEqual(node.started, [])
    }
    assert.isFalse((yield* oldest.self).cordoned)
    yield* oldest.stop
    oldest = bridge
  }
  for (const node of waiting) yield* node.joins
  yield* oldest.stop
  yield* countsTo(early, ++total)
})

/** The first contact of the new node is a node of the latest release, whose cluster has one node that was not upgraded. */
const halfUpgraded = Effect.fnUntraced(function* (backend: Backend) {
  const start = yield* makeCounting(backend)
  const bridge = yield* start(latest, "bridge")
  yield* bridge.joins
  const old = yield* start(releases.at(-2)!, "old", bridge)
  yield* old.joins
  yield* countsTo(old, 1)
  const today = yield* start("today", "today", bridge)
  yield* warns(today)
  yield* countsTo(bridge, 2)
  assert.isFalse((yield* today.self).synced)
  assert.match(today.outside() ?? "", rejectionOf("old"))
  assert.isFalse((yield* old.self).cordoned)

  yield* old.stop
  yield* today.joins
  yield* bridge.stop
  yield* countsTo(today, 3)
  assert.notMatch(today.warnings.join("\n"), rejectionOf("bridge"))
})

/** The new node doesn't start while the older one renews its mark in their store, and finds all data after that node has stopped. */
const refusesToStart = Effect.fnUntraced(function* (release: Release, backend: Backend) {
  const start = yield* makeCounting(backend, { showsMark: true })
  const old = yield* start(release, "old")
  yield* old.joins
  yield* countsTo(old, 1)
  const cause = yield* start("today", "early", old).pipe(Effect.scoped, Effect.sandbox, Effect.flip)
  assert.match(Cause.pretty(cause), rejectionOf("old"))
  yield* countsTo(old, 2)
  yield* old.stop
  const today = yield* start("today", "today")
  yield* today.joins
  yield* countsTo(today, 3)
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

/** A strict store admits the older node, and so does a node of the next release on gossip. `bridges` start before it. */
const isDrained = Effect.fnUntraced(function* (release: Release, backend: Backend, bridges: ReadonlyArray<Release>) {
  const start = yield* makeCounting(backend)
  const first = yield* start("today", "first")
  yield* first.joins
  const nodes = [first]
  for (const version of bridges.toReversed()) {
    const bridge = yield* start(version, `bridge-${version}`, nodes.at(-1))
    yield* bridge.joins
    nodes.push(bridge)
  }
  const old = yield* start(release, "old", nodes.at(-1))
  yield* old.joins
  yield* warns(first)
  yield* becomes("it is cordoned", Effect.map(old.self, ({ cordoned }) => cordoned), true)
  yield* goesOnWithout(old, first, yield* start("today", "second", first))
  // The second node, if there is one, runs the latest release.
  assert.isFalse((yield* (nodes[1] ?? first).self).cordoned)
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
  const hasSql = releasesSince("7371b6d").includes(release)
  // The marks of later releases name their backend, so only the backend's check can reject their nodes.
  const hasOlderMark = hasSql && !releasesSince("22978dd").includes(release)
  const refusesOn = (backend: Backend): void => {
    it.live("keeps this version out of its cluster", () => olderFirst(release, backend), timeout_ms)
    if (hasOlderMark) {
      it.live("keeps this version from starting on its store", () => refusesToStart(release, backend), timeout_ms)
    }
    const bridges = backend === "gossip" ? bridgesFrom(release) : []
    it.live("gets no process if it is admitted", () => isDrained(release, backend, bridges), timeout_ms)
    if (release !== releases.at(-2)) return
    it.live(
      `keeps this version out of a cluster that it shares with ${latest}`,
      () => halfUpgraded(backend),
      timeout_ms
    )
    if (backend === "gossip") return
    it.live(
      `gets no process beside ${latest} and this version`,
      () => isDrained(release, backend, [latest]),
      timeout_ms
    )
  }
  describe("on gossip", () => {
    refusesOn("gossip")
    it.live("can't join this version", () => staysOutside(release), timeout_ms)
  })
  needing(withEtcd).describe("on etcd", () => refusesOn("etcd"))
  if (hasSql) {
    needing(withPostgres).describe("on PostgreSQL", () => refusesOn("postgres"))
  }
})

afterAll(() => assert.deepStrictEqual(survivors(), [], "processes left behind"))

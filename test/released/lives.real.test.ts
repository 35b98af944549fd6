// Nightly only.
// A cluster with `Setup` and `durable: true` is upgraded, node by node or after a full stop, while processes are created and deleted.
import { afterAll, assert, describe, it } from "@effect/vitest"
import { Array as Arr, Effect, type Scope } from "effect"
import { isDeepStrictEqual } from "node:util"
import { survivors, timeout_ms, waitUntil } from "../cluster/harness.ts"
import { withPostgres } from "../adapters/postgres/servers.ts"
import { needing } from "../support/needs.ts"
import { becomes, failureOf } from "./banks.ts"
import { startClients } from "./boxClients.ts"
import { type Answer, BoxModel, boxOf, type Kind } from "./boxModel.ts"
import { type Depot, type DepotOptions, type DepotSetup, fallsAsleep, makeDepots } from "./depots.ts"
import type { Version } from "./mixed.ts"
import { latest, releasesSince } from "./version.ts"
import { YEAR_MS, YEARLY } from "./yearly.ts"

type End = "terminate" | "kill"

/** Creates names that fall asleep, and returns what ends them and what checks them afterwards. */
const putToSleep = Effect.fnUntraced(function* (writer: Depot, prefix: string) {
  const [stopped, unregistered, reborn, kept] = [
    `${prefix} stopped`,
    `${prefix} unregistered`,
    `${prefix} reborn`,
    `${prefix} kept`
  ]
  const names = [stopped, unregistered, reborn, kept]
  for (const name of names) yield* writer.ask("ensure", { name, value: 1 })
  for (const name of names) yield* fallsAsleep(writer, name)
  return {
    names,
    kept,
    end: Effect.fnUntraced(function* (node: Depot) {
      assert.deepStrictEqual(yield* node.ask("stop", stopped), boxOf(1, 1), stopped)
      for (const name of [unregistered, reborn]) yield* node.ask("unregister", name)
      for (const name of [reborn, kept]) yield* node.ask("ensure", { name, value: 2 })
    }),
    /** `appended` has the values that timers have since added to the box that was never deleted. */
    check: Effect.fnUntraced(function* (node: Depot, ...appended: ReadonlyArray<number>) {
      for (const name of [stopped, unregistered]) {
        assert.strictEqual(yield* failureOf(node.ask("read", name)), "NotRegistered", name)
      }
      assert.deepStrictEqual(yield* node.ask("read", reborn), boxOf(2, 2), reborn)
      assert.deepStrictEqual(yield* node.ask("read", kept), boxOf(1, 1, 2, ...appended), kept)
    })
  }
})

const makeCluster = Effect.fnUntraced(function* (setup: DepotSetup, options?: DepotOptions) {
  const start = yield* makeDepots(setup)
  let nodes: ReadonlyArray<Depot> = []
  let count = 0
  const add = Effect.fnUntraced(function* (version: Version, aheadMs: number = 0) {
    const node = yield* start(version, `${version}-${++count}`, nodes, { ...options, aheadMs })
    nodes = [...nodes, node]
    return node
  })
  /** Returns a function that replaces a node. `goOn` waits until the clients have made progress. */
  const replacing = (goOn: Effect.Effect<unknown, unknown>) =>
    Effect.fnUntraced(function* (node: Depot, end: End, version: Version) {
      nodes = nodes.filter((other) => other !== node)
      // a killed node takes the operations of its clients along
      if (end === "terminate") yield* goOn
      assert.strictEqual((yield* node[end]).code, end === "kill" ? null : 0)
      assert.strictEqual(node.stderr(), "")
      return yield* Effect.tap(add(version), goOn)
    })
  const stopAll = Effect.fnUntraced(function* (end: End) {
    for (const node of nodes) yield* node[end]
    nodes = []
  })
  return { add, nodes: () => nodes, replacing, stopAll }
})

const upgrade = Effect.fnUntraced(function* (setup: DepotSetup) {
  const { add, nodes, replacing, stopAll } = yield* makeCluster(setup)
  const [a, b, c] = [yield* add(latest), yield* add(latest), yield* add(latest)]
  const [early, late] = [yield* putToSleep(a, "early"), yield* putToSleep(b, "late")]
  const clients = yield* startClients(nodes)
  yield* clients.goOn

  const replace = replacing(clients.goOn)
  const first = yield* replace(a, "terminate", "today")
  yield* replace(b, "kill", "today")
  yield* replace(c, "terminate", "today")
  yield* early.end(first)
  const upgraded = yield* putToSleep(first, "upgraded")

  const back = yield* replace(first, "terminate", latest)
  yield* early.check(back)
  yield* upgraded.end(back)
  yield* late.end(yield* replace(back, "terminate", "today"))

  // a node that has met none of them knows only what is stored
  yield* clients.stop
  yield* stopAll("terminate")
  const fresh = yield* add("today")
  for (const sleepers of [early, late, upgraded]) yield* sleepers.check(fresh)
  yield* clients.check
})

/** Returns the entries that the index must have for these names. It wakes their processes. */
const entriesOf = Effect.fnUntraced(function* (node: Depot, names: ReadonlyArray<string>) {
  const entries = []
  for (const name of names) {
    const box = yield* Effect.option(node.ask("read", name))
    if (box._tag === "Some") entries.push({ name, life: box.value.life, size: box.value.values.length })
  }
  return entries
})

/** Reads the number of values in a box from the index, so that only a timer can have woken the box. */
const sizeOf = (node: Depot, name: string) =>
  Effect.map(node.ask("indexed", undefined), (entries) => entries.find((entry) => entry.name === name)?.size ?? 0)

const awaitIndex = (node: Depot) =>
  waitUntil("the index is available", Effect.isSuccess(node.ask("indexed", undefined)))

const upgradeWithIndexAndCron = Effect.fnUntraced(function* (setup: DepotSetup) {
  const { add, nodes, replacing, stopAll } = yield* makeCluster(setup, { hasIndex: true })
  const [a, b] = [yield* add(latest), yield* add(latest)]
  const sleepers = yield* putToSleep(a, "yearly")
  for (const name of sleepers.names) yield* a.ask("schedule", { name, cron: YEARLY, value: 3 })
  yield* b.ask("register", { name: "ticking", value: 0 })
  yield* b.ask("schedule", { name: "ticking", cron: "* * * * * *", value: 0 })
  for (const node of nodes()) yield* awaitIndex(node)
  const clients = yield* startClients(nodes)

  // A failed query fails the test, because the index must stay available throughout the upgrade.
  let ticks = 0
  const keepsTicking = Effect.fnUntraced(function* (node: Depot) {
    const before = yield* sizeOf(node, "ticking")
    assert.isAtLeast(before, ticks)
    ticks = yield* waitUntil(
      "the cron timer fires",
      Effect.map(sizeOf(node, "ticking"), (size) => size > before && size)
    )
  })
  const replace = replacing(Effect.andThen(clients.goOn, () => Effect.forEach(nodes(), keepsTicking)))
  const first = yield* replace(a, "terminate", "today")
  yield* sleepers.end(first)
  yield* replace(b, "kill", "today")
  const back = yield* replace(first, "terminate", latest)
  yield* sleepers.check(back)
  const last = yield* replace(back, "terminate", "today")
  yield* clients.stop
  yield* clients.check

  yield* last.ask("unregister", "ticking")
  // The comparison is repeated, because a lease can expire between the query and the reads.
  const differences = Effect.gen(function* () {
    const found = yield* last.ask("indexed", undefined)
    const expected = yield* entriesOf(last, [...clients.names, ...sleepers.names])
    const without = Arr.differenceWith<object>(isDeepStrictEqual)
    return { missing: without(expected, found), stale: without(found, expected) }
  })
  yield* becomes("the index matches the states", differences, { missing: [], stale: [] })

  yield* stopAll("terminate")
  const nextYear = yield* add("today", YEAR_MS)
  yield* awaitIndex(nextYear)
  yield* becomes("the yearly timer has fired", sizeOf(nextYear, sleepers.kept), 3)
  yield* sleepers.check(nextYear, 3)
})

/** 0.1.3 stores registrations without lives, and ends them by tombstones. It also does so on top of the lives of 0.2.0. */
const upgradeAfterFullStop = Effect.fnUntraced(function* (setup: DepotSetup, other: Version, end: End) {
  const { add, nodes, stopAll } = yield* makeCluster(setup)
  const first = yield* add(other)
  const early = yield* putToSleep(first, "early")
  const old = yield* add("7753f74")
  const clients = yield* startClients(nodes)
  const late = yield* putToSleep(old, "late")
  yield* early.end(old)
  yield* clients.goOn
  yield* clients.stop
  yield* stopAll(end)

  const [a, b] = [yield* add("today"), yield* add("today")]
  yield* early.check(a)
  yield* late.end(b)
  yield* clients.check
  yield* stopAll("terminate")
  const fresh = yield* add("today")
  for (const sleepers of [early, late]) yield* sleepers.check(fresh)
  yield* clients.check
})

/** The processes that sleep through all upgrades still have the records of 0.1.3 when this version wakes them. */
const upgradeThroughEachRelease = Effect.fnUntraced(function* (setup: DepotSetup) {
  const { add, nodes, replacing } = yield* makeCluster(setup)
  const [a, b] = [yield* add("7753f74"), yield* add("7753f74")]
  const [early, late] = [yield* putToSleep(a, "early"), yield* putToSleep(b, "late")]
  yield* early.end(b)
  const clients = yield* startClients(nodes)
  for (const version of [...releasesSince("22978dd"), "today"] as const) {
    for (const node of nodes()) yield* replacing(clients.goOn)(node, "terminate", version)
  }
  yield* late.end(nodes()[0]!)
  for (const sleepers of [early, late]) yield* sleepers.check(nodes()[1]!)
  yield* clients.stop
  yield* clients.check
})

const onBothBackends = (title: string, test: (setup: DepotSetup) => Effect.Effect<void, unknown, Scope.Scope>) =>
  describe(title, () => {
    needing(withPostgres).live("on PostgreSQL", () => test("postgres"), timeout_ms)
    it.live("on gossip with SQLite", () => test("sqlite"), timeout_ms)
  })

onBothBackends(
  `[U3] a rolling upgrade from ${latest}, with one node rolled back, loses no change or deletion`,
  upgrade
)
onBothBackends(
  `[U3] a rolling upgrade from ${latest} keeps an index correct and cron timers running`,
  upgradeWithIndexAndCron
)
onBothBackends("[U3] rolling upgrades from 7753f74 through each later release lose nothing", upgradeThroughEachRelease)
onBothBackends(
  "[U2] nothing is lost after all nodes of 7753f74 were stopped",
  (setup) => upgradeAfterFullStop(setup, "7753f74", "terminate")
)
onBothBackends(
  "[U2] nothing is lost after a mixed cluster of 7753f74 and 22978dd was killed",
  (setup) => upgradeAfterFullStop(setup, "22978dd", "kill")
)

needing(withPostgres).live(
  `${latest} wakes and takes over processes that have never committed`,
  () =>
    Effect.gen(function* () {
      const { add } = yield* makeCluster("postgres")
      const [today, released] = [yield* add("today"), yield* add(latest)]
      const register = (prefix: string) =>
        Effect.forEach(
          Arr.makeBy(10, (at) => `${prefix} ${at}`),
          (name) => Effect.as(today.ask("register", { name, value: 1 }), name),
          { concurrency: "unbounded" }
        )
      const asleep = yield* register("asleep")
      for (const name of asleep) yield* fallsAsleep(today, name)
      const awake = yield* register("awake")
      yield* today.kill
      yield* becomes("one host is left", Effect.map(released.ask("hosts", undefined), ({ length }) => length), 1)
      for (const name of [...awake, ...asleep]) {
        assert.deepStrictEqual(yield* released.ask("append", { name, value: 2 }), boxOf(1, 2), name)
      }
      assert.strictEqual(released.stderr(), "")
    }),
  timeout_ms
)

it.for<readonly [fault: string, ...history: ReadonlyArray<readonly [Kind, Answer]>]>([
  ["a lost append", ["ensure", boxOf(0, 0)], ["read", boxOf(0)]],
  ["a lost entry", ["ensure", { ...boxOf(0, 0), entries: [] }]],
  ["a lost name", ["register", "done"], ["read", "NotRegistered"]],
  ["a double append", ["register", "done"], ["append", "unknown"], ["read", boxOf(0, 1, 1)]],
  ["an ensure that appends late, and then again", ["ensure", "unknown"], ["read", boxOf(0)], ["read", boxOf(0, 0)], [
    "read",
    boxOf(0, 0, 0)
  ]],
  ["a reverted deletion", ["register", "done"], ["stop", boxOf(0)], ["read", boxOf(0)]],
  ["an old lease", ["lease", "done"], ["unregister", "done"], ["register", "done"], ["read", "NotRegistered"]]
])("the checker of these upgrades detects %s", ([, ...history]) => {
  const model = new BoxModel()
  const wrong = history.findIndex(([kind, answer], value) => !model.accepts({ kind, value }, answer))
  assert.strictEqual(wrong, history.length - 1)
})

afterAll(() => assert.deepStrictEqual(survivors(), [], "processes left behind"))

// A cluster with `Setup` and `durable: true` is upgraded node by node, while names begin and end.
import { afterAll, assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { survivors, timeout_ms } from "../cluster/harness.ts"
import { withPostgres } from "../postgres/servers.ts"
import { needing } from "../support/needs.ts"
import { failureOf } from "./banks.ts"
import { startClients } from "./boxClients.ts"
import { type Answer, BoxModel, type Kind } from "./boxModel.ts"
import { boxOf, type Depot, type DepotSetup, fallsAsleep, makeDepots } from "./depots.ts"
import type { Version } from "./mixed.ts"
import { latest } from "./version.ts"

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
    end: Effect.fnUntraced(function* (node: Depot) {
      assert.deepStrictEqual(yield* node.ask("stop", stopped), boxOf(1, 1), stopped)
      for (const name of [unregistered, reborn]) yield* node.ask("unregister", name)
      for (const name of [reborn, kept]) yield* node.ask("ensure", { name, value: 2 })
    }),
    check: Effect.fnUntraced(function* (node: Depot) {
      for (const name of [stopped, unregistered]) {
        assert.strictEqual(yield* failureOf(node.ask("read", name)), "NotRegistered", name)
      }
      assert.deepStrictEqual(yield* node.ask("read", reborn), boxOf(2, 2), reborn)
      assert.deepStrictEqual(yield* node.ask("read", kept), boxOf(1, 1, 2), kept)
    })
  }
})

const upgrade = Effect.fnUntraced(function* (setup: DepotSetup) {
  const start = yield* makeDepots(setup)
  let nodes: ReadonlyArray<Depot> = []
  let count = 0
  const add = Effect.fnUntraced(function* (version: Version) {
    const node = yield* start(version, `${version}-${++count}`, nodes)
    nodes = [...nodes, node]
    return node
  })
  const [a, b, c] = [yield* add(latest), yield* add(latest), yield* add(latest)]
  const [early, late] = [yield* putToSleep(a, "early"), yield* putToSleep(b, "late")]
  const clients = yield* startClients(() => nodes)
  yield* clients.goOn

  const replace = Effect.fnUntraced(function* (node: Depot, end: "terminate" | "kill", version: Version) {
    nodes = nodes.filter((other) => other !== node)
    // a killed node takes the operations of its clients along
    if (end === "terminate") yield* clients.goOn
    assert.strictEqual((yield* node[end]).code, end === "kill" ? null : 0)
    assert.strictEqual(node.stderr(), "")
    return yield* Effect.tap(add(version), clients.goOn)
  })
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
  for (const node of nodes) yield* node.terminate
  nodes = []
  const fresh = yield* add("today")
  for (const sleepers of [early, late, upgraded]) yield* sleepers.check(fresh)
  yield* clients.check
})

describe(`[U3] a rolling upgrade from ${latest}, in which one node goes back, loses no change and undoes no end`, () => {
  needing(withPostgres).live("on PostgreSQL", () => upgrade("postgres"), timeout_ms)
  it.live("on gossip with SQLite", () => upgrade("sqlite"), timeout_ms)
})

it.for<readonly [fault: string, ...history: ReadonlyArray<readonly [Kind, Answer]>]>([
  ["a lost append", ["ensure", boxOf(0, 0)], ["read", boxOf(0)]],
  ["a lost entry", ["ensure", { ...boxOf(0, 0), entries: [] }]],
  ["a lost name", ["register", "done"], ["read", "NotRegistered"]],
  ["a double append", ["register", "done"], ["append", "unknown"], ["read", boxOf(0, 1, 1)]],
  ["an undone end", ["register", "done"], ["stop", boxOf(0)], ["read", boxOf(0)]],
  ["an old lease", ["lease", "done"], ["unregister", "done"], ["register", "done"], ["read", "NotRegistered"]]
])("the model of that upgrade finds %s", ([, ...history]) => {
  const model = new BoxModel()
  const wrong = history.findIndex(([kind, answer], value) => !model.accepts({ kind, value }, answer))
  assert.strictEqual(wrong, history.length - 1)
})

afterAll(() => assert.deepStrictEqual(survivors(), [], "processes left behind"))

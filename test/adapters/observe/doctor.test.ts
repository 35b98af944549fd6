// The findings of `sworm doctor`, and the reports of nodes on which they are based.
import { assert, describe, it } from "@effect/vitest"
import { Context, Effect } from "effect"
import { Membership } from "@sworm/sworm"
import { type ClusterState, diagnose, type Finding } from "../../../adapters/observe/doctor.ts"
import type { NodeTimes } from "../../../src/services/inspection/callTimes.ts"
import type { Condition } from "../../../src/services/inspection/conditions.ts"
import { nodeInternalsOf } from "../../../src/services/inspection/nodeInternals.ts"
import { Stage, startCluster, Thing, thingsOf, until } from "../../engine/support.ts"
import { itVirtual } from "../../support/virtualTime.ts"

const member = (id: string, more: Partial<Membership.Member> = {}): Membership.Member => ({
  id,
  boot: 1,
  status: "alive",
  incarnation: 0,
  address: `${id}:4100`,
  synced: true,
  labels: {},
  cordoned: false,
  ...more
})
const condition = (node: string, more: Partial<Condition> = {}): Condition => ({
  node,
  answeredInMs: 2,
  clockAheadMs: 1,
  newsBehind: 0,
  cpuMs: 0,
  memoryBytes: 0,
  processes: 0,
  waiting: 0,
  busiest: [],
  sees: { a: "alive", b: "alive" },
  ...more
})
/** Call times with this average, most of it in the handler. */
const times = (ms: number): NodeTimes => {
  const parts = { waiting: ms / 10, handler: ms * 0.9, replicas: 0, store: 0, busy: 0 }
  const all = { sworm: "Rooms", type: "Room", calls: 10, ms, longestMs: ms, parts, mostly: "handler" } as const
  return { forMs: 60_000, messages: [{ ...all, message: "Post" }], processes: [{ ...all, name: "lobby" }] }
}
const seen: ClusterState = {
  self: member("a"),
  members: [member("a"), member("b")],
  conditions: [condition("a"), condition("b")],
  differences: [],
  warnings: [],
  nowMs: 1_000_000
}

const wrong = (more: Partial<ClusterState>): ReadonlyArray<Finding> =>
  diagnose({ ...seen, ...more }).filter(({ isWell }) => !isWell)

describe("sworm doctor", () => {
  it("finds nothing in a healthy cluster", () => {
    assert.deepStrictEqual(wrong({}), [])
    assert.deepStrictEqual(wrong({ warnings: [{ atMs: 1000, text: "long ago" }] }), [])
  })

  it("names each problem, and what to do", () => {
    const cases: ReadonlyArray<readonly [Partial<ClusterState>, RegExp, RegExp]> = [
      [{ self: member("a", { synced: false }) }, /"a" has not joined its cluster/, /discovery/],
      [
        { self: member("a", { synced: false }), outside: 'another node runs as "a"' },
        /stays outside.*runs as "a"/,
        /id of its own/
      ],
      [{ self: member("a", { cordoned: true }) }, /cordoned/, /sworm uncordon a/],
      [{ members: [member("a"), member("b", { status: "dead" })] }, /"b" is dead/, /b:4100/],
      [
        { members: [member("a"), member("c", { status: "dead" })], replaced: ["c"], deadVoters: ["c"] },
        /"c" is dead, and still counts towards the majority/,
        /confirmed .* sworm forget c$/
      ],
      [{ conditions: [{ node: "b", error: "it can't be reached" }] }, /can't be reached/, /log/],
      [
        { conditions: [condition("a"), condition("b"), condition("c", { sees: { b: "dead" } })] },
        /"c" considers "b" dead, but "b" answers "a"/,
        /reach the port/
      ],
      [{ conditions: [condition("b", { clockAheadMs: -12_000 })] }, /clock of "b" is 12 s behind/, /time service/],
      [{ conditions: [condition("b", { answeredInMs: 800 })] }, /"b" takes 800 ms/, /sworm top/],
      [{ conditions: [condition("b", { memoryFull: 1.02 })] }, /"b" has little memory left/, /add a node/],
      [{ conditions: [condition("b", { newsBehind: 5000 })] }, /5000 changes of "b"/, /again/],
      [
        { conditions: [condition("a", { times: times(3) }), condition("b", { times: times(260) })] },
        /^Calls of "Post" to "Room" of "Rooms" take 260 ms on "b", 234 ms of that in the handler\. The slowest process is "lobby"/,
        /what the handler waits for/
      ],
      [{ warnings: [{ atMs: 999_000, text: "b was refused: another secret" }] }, /another secret/, /^$/]
    ]
    for (const [more, text, advice] of cases) {
      const [found, ...others] = wrong(more)
      assert.match(found!.text, text)
      assert.match(found!.advice ?? "", advice)
      assert.deepStrictEqual(others, [])
    }
    assert.deepStrictEqual(
      wrong({ conditions: [condition("b", { clockAheadMs: 3000, answeredInMs: 3000 })] }).map(({ of }) => of),
      ["load"],
      "a slow answer says nothing of a clock"
    )
  })

  it("shows the warnings of all nodes, each once", () => {
    const warned = (node: string, ...warnings: ReadonlyArray<string>) =>
      condition(node, { problems: { obstacles: [], warnings: warnings.map((text) => ({ atMs: 999_000, text })) } })
    const found = wrong({
      conditions: [warned("a"), warned("b", "both", "there")],
      warnings: [{ atMs: 999_000, text: "both" }]
    })
    assert.deepStrictEqual(found.map(({ text }) => text), ['On "a", "b": both', 'On "b": there'])
  })

  it("groups similar warnings of different nodes", () => {
    const warned = (node: string) =>
      condition(node, {
        problems: { obstacles: [], warnings: [{ atMs: 999_000, text: `"${node}2" of "Carts" crashed` }] }
      })
    assert.deepStrictEqual(wrong({ conditions: [warned("b"), warned("c")] }).map(({ text }) => text), [
      'On "b", "c": "c2" of "Carts" crashed (and 1 more like this)'
    ])
  })

  it("gives a warning its latest time, and omits a remedy that may be outdated", () => {
    const text = "it has lost its majority. What to do: run sworm forget"
    const logged = (node: string, atMs: number, text: string) =>
      condition(node, { problems: { obstacles: [], warnings: [{ atMs, text }] } })
    const conditions = [logged("b", 999_000, text), logged("c", 998_000, text), logged("d", Infinity, "a mistake")]
    assert.deepStrictEqual(wrong({ conditions }).map(({ loggedMs, text }) => [loggedMs, text]), [
      [999_000, 'On "b", "c": it has lost its majority'],
      [undefined, 'On "d": a mistake']
    ])
  })

  it("blames the store, or a busy event loop, for calls that queue behind it", () => {
    const queued = (store: number, busy = 0): NodeTimes => {
      const parts = { waiting: 2000, handler: 1, replicas: 0, store, busy }
      const all = { sworm: "Rooms", type: "Room", calls: 10, ms: 2001 + store + busy, longestMs: 5000, parts }
      const messages = ["Get", "Post"].map((message) => ({ ...all, message, mostly: "waiting" as const }))
      return { forMs: 60_000, messages, processes: [] }
    }
    const advices = (more: Partial<Condition>): string =>
      wrong({ conditions: [condition("a", more), condition("b", more)] }).map(({ advice }) => advice).join("|")
    const problems = { obstacles: [{ kind: "snapshots", count: 1, text: "it failed" }], warnings: [] }
    assert.match(advices({ times: queued(0), problems }), /^look for a lock[^|]*\|calls wait for the store[^|]*$/)
    assert.match(advices({ times: queued(300) }), /^the turns before them wait for the store/)
    assert.match(advices({ times: queued(30, 300) }), /^the turns before them wait for the event loop/)
    assert.match(advices({ times: queued(0) }), /^a process handles one message at a time/)
  })
})

describe("the reports of the nodes", () => {
  itVirtual("show each node's members, load, clock offset and memory", () =>
    Effect.gen(function* () {
      const stage = new Stage()
      const { a, b } = yield* startCluster(thingsOf(stage), ["a", "b"], { b: { behindMs: 120_000 } })
      const conditions = nodeInternalsOf(Context.get(a.context, Membership.Membership))!.conditions
      yield* a.things.register("one@b", Thing, { start: 0 })
      const { Add, Pass } = a.things.client(Thing, "one@b")
      yield* Effect.forkScoped(Pass({ door: "door", then: "nothing" }))
      yield* stage.happened("at door")
      yield* Effect.forkScoped(Add({ by: 1 }))
      const find = (node: string) =>
        Effect.map(conditions, (all) => all.find((one) => one.node === node) as Condition | undefined)
      yield* until("b tells what waits", Effect.map(find("b"), (told) => told?.waiting === 1))
      const told = (yield* find("b"))!
      assert.deepStrictEqual(told.busiest, [{ sworm: "Things", name: "one@b", waiting: 1 }])
      assert.strictEqual(told.processes, 1)
      assert.deepStrictEqual(told.sees, { a: "alive", b: "alive" })
      assert.closeTo(told.clockAheadMs, -120_000, 1000 + told.answeredInMs)
      assert.isAbove(told.memoryBytes, 1024 * 1024)
      assert.strictEqual((yield* find("a"))!.processes, 0)
      yield* stage.open("door")
      yield* b.kill
      yield* until("nobody asks the dead", Effect.map(find("b"), (told) => told === undefined || "error" in told))
    }))
})

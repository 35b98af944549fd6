// What the page's dashboard shows: the records of all nodes, in simulated time.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { Handoff, Membership } from "@sworm/sworm"
import { mergeEvents, pageOf } from "../../../adapters/observe/eventHistory.ts"
import { messagesOf } from "../../../adapters/observe/messageTimes.ts"
import { chartsOf, endOf } from "../../../adapters/observe/overview.ts"
import {
  type ClusterRecord,
  type MetricsPoint,
  SAMPLE_INTERVAL_MS
} from "../../../src/services/inspection/clusterRecord.ts"
import { nodeInternalsOf } from "../../../src/services/inspection/nodeInternals.ts"
import { EngineCluster } from "../../engine/engineCluster.ts"
import { Stage, Thing, type Things, thingsOf, TIMEOUT_MS } from "../../engine/support.ts"

const clusterOf = (...ids: ReadonlyArray<string>) => {
  const simulated = new EngineCluster<Things>(thingsOf(new Stage(), { redistribution: "passive" }))
  const ask = <A>(id: string, of: (record: ClusterRecord) => Effect.Effect<A>): Promise<A> =>
    simulated.get(
      id,
      () => Effect.flatMap(Membership.Membership, (membership) => of(nodeInternalsOf(membership)!.record))
    )
  const charts = (id: string, minutes = 1) =>
    ask(id, (record) => Effect.map(record.nodes, (nodes) => chartsOf(nodes, minutes, endOf(nodes, record.slot()))))
  const events = (id: string) => ask(id, (record) => Effect.map(record.nodes, mergeEvents))
  return { ask, charts, events, formed: simulated.form(...ids), cluster: simulated }
}

const sum = (column: ReadonlyArray<number | null>): number => column.reduce<number>((all, one) => all + (one ?? 0), 0)

describe("the dashboard's data", () => {
  it("has the calls, errors, moves and processes of each node", async () => {
    const { ask, charts, formed, cluster: simulated } = clusterOf("a", "b", "c")
    await formed
    await simulated.get("a", (things) =>
      Effect.gen(function* () {
        for (const name of ["one@b", "two@b"]) yield* things.register(name, Thing, { start: 0 })
        const one = things.client(Thing, "one@b")
        for (let i = 0; i < 500; i++) yield* one.Add({ by: 1 })
        yield* Effect.exit(one.Crash({ bytes: 1 }))
        yield* Effect.flatMap(Handoff.Handoff, (handoff) => handoff.move("Things", "two@b", "c"))
      }))
    await simulated.pass(3 * SAMPLE_INTERVAL_MS)
    const { cluster, everyMs, nodes } = await charts("a")
    assert.strictEqual(everyMs, SAMPLE_INTERVAL_MS)
    assert.strictEqual(cluster.calls.length, 12)
    const total = (column: ReadonlyArray<number | null>) => Math.round(sum(column) * SAMPLE_INTERVAL_MS / 1000)
    // rates are rounded
    assert.approximately(total(cluster.calls), 501, 1)
    assert.strictEqual(total(cluster.errors), 1)
    assert.deepStrictEqual([total(cluster.moves), total(nodes.get("b")!.moves), total(nodes.get("c")!.moves)], [
      1,
      1,
      1
    ])
    assert.strictEqual(sum(nodes.get("a")!.calls), 0)
    assert.deepStrictEqual(["a", "b", "c"].map((id) => nodes.get(id)!.processes.at(-1)), [0, 1, 1])
    const { messages, silent } = messagesOf(await ask("c", (record) => record.messages(15)), 15)
    assert.deepStrictEqual(silent, [])
    assert.deepStrictEqual(messages.map(({ calls, errors, message }) => [message, calls, errors]).sort(), [
      ["Add", 500, 0],
      ["Crash", 1, 1]
    ])
    assert.deepStrictEqual(messages[0]!.nodes.map(({ node }) => node), ["b"])
  }, TIMEOUT_MS)

  it("keeps its earlier points from one request to the next, and shows dead nodes as silent", async () => {
    const { ask, charts, formed, cluster: simulated } = clusterOf("a", "b", "c")
    await formed
    await simulated.pass(2 * SAMPLE_INTERVAL_MS)
    const before = await charts("a")
    await simulated.pass(2 * SAMPLE_INTERVAL_MS)
    const after = await charts("a")
    assert.deepStrictEqual(after.nodes.get("b")!.processes.slice(0, -2), before.nodes.get("b")!.processes.slice(2))
    simulated.world.crash("b")
    await simulated.until("it is dead", () => simulated.status("a", "b") === "dead")
    // responses are shared for a second
    await simulated.pass(1000)
    const nodes = await ask("a", ({ nodes }) => nodes)
    assert.deepStrictEqual(nodes.map(({ isSilent, node }) => [node, isSilent]).sort(), [["a", false], ["b", true], [
      "c",
      false
    ]])
    assert.isAbove(nodes.find(({ node }) => node === "b")!.points.length, 3)
  }, TIMEOUT_MS)

  it("assigns calls after a long idle time to the right period", async () => {
    const { charts, formed, cluster: simulated } = clusterOf("a")
    await formed
    await simulated.get("a", (things) => things.register("one", Thing, { start: 0 }))
    await simulated.pass(10 * 60_000)
    await simulated.get("a", (things) =>
      Effect.gen(function* () {
        for (let i = 0; i < 100; i++) yield* things.client(Thing, "one").Get()
      }))
    await simulated.pass(2 * SAMPLE_INTERVAL_MS)
    const { calls, processes } = (await charts("a", 5)).cluster
    assert.strictEqual(calls.length, 60)
    assert.isTrue(calls.slice(0, -3).every((one) => one === 0))
    assert.strictEqual(Math.round(sum(calls.slice(-3)) * SAMPLE_INTERVAL_MS / 1000), 100)
    assert.isTrue(processes.every((count) => count === 1))
  }, TIMEOUT_MS)

  it("counts the calls of two nodes in one program separately", async () => {
    const { ask, formed, cluster: simulated } = clusterOf("a", "b")
    await formed
    for (const [id, calls] of [["a", 10], ["b", 3]] as const) {
      await simulated.get(id, (things) =>
        Effect.gen(function* () {
          yield* things.register(`one@${id}`, Thing, { start: 0 })
          for (let i = 0; i < calls; i++) yield* things.client(Thing, `one@${id}`).Get()
        }))
    }
    const { messages } = messagesOf(await ask("a", (record) => record.messages(5)), 5)
    assert.sameDeepMembers(messages[0]!.nodes.map(({ calls, node }) => [node, calls]), [["a", 10], ["b", 3]])
  }, TIMEOUT_MS)

  it("groups similar events, and reports a node's death once", async () => {
    const { events, formed, cluster: simulated } = clusterOf("a", "b", "c")
    await formed
    await simulated.get("a", (things) =>
      Effect.gen(function* () {
        for (let i = 0; i < 20; i++) yield* things.register(`${i}@b`, Thing, { start: 0 })
        yield* Effect.exit(things.client(Thing, "7@b").Crash({ bytes: 1 }))
      }))
    simulated.world.crash("c")
    await simulated.until("it is dead", () => ["a", "b"].every((id) => simulated.status(id, "c") === "dead"))
    const all = await events("a")
    const texts = all.map(({ text }) => text)
    assert.include(texts, `20 processes of "Things" started`)
    assert.strictEqual(texts.filter((text) => text === `"c" died`).length, 1)
    const crash = all.find(({ kind }) => kind === "Crashed")!
    assert.deepStrictEqual([crash.node, crash.level, crash.count, crash.names], ["b", "error", 1, ["7@b"]])
    assert.match(crash.text, /^"7@b" of "Things" crashed: /)
    const first = pageOf(all, { before: Infinity, limit: 1 })
    const second = pageOf(all, { before: first.next!, limit: 500 })
    assert.deepStrictEqual([...first.events, ...second.events], all)
    assert.deepStrictEqual(
      pageOf(all, { kinds: new Set(["Crashed", "Unheard"]), before: Infinity, limit: 9 }).events,
      [crash]
    )
  }, TIMEOUT_MS)

  it("has series of at most 180 points for any number of minutes, and loses no call", () => {
    const slot = 359_590_000
    const points = Array.from({ length: 720 }, (_, n): MetricsPoint => ({
      slot: slot - 720 + n,
      calls: 5,
      errors: 0,
      latencies: [20, 5],
      processes: 7,
      arrived: 0,
      departed: 0,
      memoryBytes: 1,
      lagMs: 0
    }))
    const nodes = ["a", "b"].map((node) => ({ node, isSilent: false, isGone: false, points, events: [] }))
    for (let minutes = 1; minutes <= 60; minutes++) {
      const { cluster, everyMs, fromMs } = chartsOf(nodes, minutes, slot)
      assert.isAtMost(cluster.calls.length, 180)
      assert.strictEqual(cluster.calls.length * everyMs, minutes * 60_000)
      assert.isAtMost(Math.abs(fromMs + minutes * 60_000 - slot * SAMPLE_INTERVAL_MS), everyMs)
      assert.isTrue(cluster.calls.every((calls) => calls === 2), `${minutes} minutes`)
      assert.isTrue(cluster.processes.every((processes) => processes === 14), `${minutes} minutes`)
    }
  })
})

// Nightly only.
// Single connections between living nodes that become silent or are cut, in one or both directions, as by a firewall.
// Calls between any two nodes succeed again soon, over a new connection or a relay.
import { afterAll, assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { needing, onNode } from "../support/needs.ts"
import { type NodeOptions, seeEachOther, start, survivors, type TestNode, three, waitUntil } from "./harness.ts"
import { named } from "./load.ts"
import { makeNetwork } from "./proxy.ts"

const timeout_ms = 180_000
const AFTER_FAULT_MS = 10_000
const AFTER_END_MS = 2000
const LASTING_MS = 20_000

/** Starts this many nodes, connected through proxies, each with a process of its own. */
const prepare = Effect.fnUntraced(function* (count: number, options: Pick<NodeOptions, "placement"> = {}) {
  const ids = Array.from({ length: count }, (_, index) => `links-${count}-${index + 1}`)
  const network = yield* makeNetwork(ids)
  const startAt = (index: number, join: ReadonlyArray<string>) =>
    start(three[index % 3]!, { id: ids[index]!, ...network.optionsOf(ids[index]!), join, ...options })
  const first = yield* startAt(0, [])
  const join = [network.optionsOf(first.id).advertise]
  const rest = yield* Effect.all(ids.slice(1).map((_, index) => startAt(index + 1, join)), { concurrency: "unbounded" })
  const nodes = [first, ...rest]
  yield* seeEachOther(nodes)
  const refs = yield* first.ask("register", { names: named("name", 12 * count), start: 0 })
  const nameOn = (node: TestNode): string => refs.find((ref) => ref.node === node.id)!.name
  return { network, nodes, nameOn }
})
type Prepared = Effect.Success<ReturnType<typeof prepare>>

/** Waits until every node gets responses from every other; returns the time in ms. */
const allAnswer = ({ nameOn, nodes }: Prepared, when: string) =>
  Effect.gen(function* () {
    const since = performance.now()
    const pairs = nodes.flatMap((from) => nodes.filter((to) => to !== from).map((to) => ({ from, to })))
    yield* Effect.forEach(pairs, ({ from, to }) =>
      waitUntil(
        `${from.id} has an answer from ${to.id} (${when})`,
        Effect.map(
          from.ask("attempt", { names: [nameOn(to)], by: 1 }),
          ([outcome]) => outcome !== undefined && "ok" in outcome
        ),
        "60 seconds"
      ), { concurrency: "unbounded" })
    return performance.now() - since
  })

type Pair = readonly [from: string, to: string]
const ways: ReadonlyArray<readonly [title: string, of: (a: string, b: string) => ReadonlyArray<Pair>]> = [
  ["in one direction", (a, b) => [[a, b]]],
  ["in the other direction", (a, b) => [[b, a]]],
  ["in both directions", (a, b) => [[a, b], [b, a]]]
]

const forgets = (prepared: Prepared, [a, b]: readonly [TestNode, TestNode]) =>
  Effect.forEach(ways, ([title, of]) =>
    Effect.gen(function* () {
      yield* seeEachOther(prepared.nodes)
      for (const [from, to] of of(a.id, b.id)) {
        yield* waitUntil("there is a connection to forget", () => prepared.network.forget(from, to) > 0)
      }
      const when = `a connection is forgotten ${title}`
      assert.isBelow(yield* allAnswer(prepared, when), AFTER_FAULT_MS, when)
    }))

const cuts = (
  prepared: Prepared,
  pairs: ReadonlyArray<readonly [TestNode, TestNode]>,
  flow: "drop" | "hold",
  which = ways
) =>
  Effect.forEach(which, ([title, of]) =>
    Effect.gen(function* () {
      const { network, nodes } = prepared
      for (const [a, b] of pairs) for (const [from, to] of of(a.id, b.id)) network.set(from, to, flow)
      const when = `cut ${title}, ${flow}`
      assert.isBelow(yield* allAnswer(prepared, when), AFTER_FAULT_MS, when)
      network.heal()
      assert.isBelow(yield* allAnswer(prepared, `healed: ${when}`), AFTER_END_MS, `healed: ${when}`)
      yield* seeEachOther(nodes)
    }))

/** Minimum duration of a call that has waited until a silent connection was noticed. */
const SLOW_MS = 1000

/**
 * Lets two nodes call each other for a while; returns how many calls were as slow as if their connection had fallen
 * silent.
 */
const slowCalls = ({ nameOn }: Prepared, [a, b]: readonly [TestNode, TestNode], forMs: number) =>
  Effect.gen(function* () {
    const end = performance.now() + forMs
    let count = 0
    const call = Effect.fnUntraced(function* (from: TestNode, to: TestNode) {
      while (performance.now() < end) {
        const [outcome] = yield* from.ask("attempt", { names: [nameOn(to)], by: 1 })
        if (!("ok" in outcome!) || outcome.tookMs >= SLOW_MS) count++
        yield* Effect.sleep(20)
      }
    })
    yield* Effect.all([call(a, b), call(b, a)], { concurrency: "unbounded" })
    return count
  })

/** Members that any node has declared dead. */
const deaths = (nodes: ReadonlyArray<TestNode>) =>
  Effect.map(
    Effect.all(nodes.map((node) => node.ask("changes", {}))),
    (changes) => changes.flat().filter(({ status }) => status === "dead")
  )

needing(onNode).describe(
  "a connection that silently drops all data",
  () => {
    it.live("between two nodes is replaced by a new connection", () =>
      Effect.gen(function* () {
        const prepared = yield* prepare(2, { placement: "keepAll" })
        const [a, b] = prepared.nodes as [TestNode, TestNode]
        yield* forgets(prepared, [a, b])
        // each side declares the other dead and runs all names, until the network heals
        yield* cuts(prepared, [[a, b]], "hold", ways.slice(2))
      }), timeout_ms)

    it.live(
      "between two nodes of three is replaced by a relay, and no node is declared dead",
      () =>
        Effect.gen(function* () {
          const prepared = yield* prepare(3)
          const [a, b] = prepared.nodes as [TestNode, TestNode]
          yield* forgets(prepared, [a, b])
          for (const flow of ["drop", "hold"] as const) {
            yield* cuts(prepared, [[a, b]], flow)
          }
          assert.deepStrictEqual(yield* deaths(prepared.nodes), [])
        }),
      timeout_ms
    )

    it.live(
      "between two nodes of three, after each handshake, is replaced by a relay until a connection lasts",
      () =>
        Effect.gen(function* () {
          const prepared = yield* prepare(3)
          const { network, nodes } = prepared
          const pair = nodes.slice(0, 2) as [TestNode, TestNode]
          for (const [from, to] of [pair, pair.toReversed()]) network.set(from!.id, to!.id, { bytes: 1500 })
          const when = "connections fall silent after the greeting"
          assert.isBelow(yield* allAnswer(prepared, when), AFTER_FAULT_MS, when)
          yield* slowCalls(prepared, pair, AFTER_FAULT_MS)
          // each new connection would cost both of them a call that waits
          assert.isBelow(yield* slowCalls(prepared, pair, LASTING_MS), 4, when)
          network.heal()
          assert.isBelow(yield* allAnswer(prepared, `healed: ${when}`), AFTER_END_MS, `healed: ${when}`)
          assert.deepStrictEqual(yield* deaths(nodes), [])
        }),
      timeout_ms
    )

    it.live("between each of five nodes and two others leaves all connected", () =>
      Effect.gen(function* () {
        const prepared = yield* prepare(5)
        const { nodes } = prepared
        const ring = nodes.map((node, index) => [node, nodes[(index + 1) % nodes.length]!] as const)
        yield* cuts(prepared, ring, "drop")
        assert.deepStrictEqual(yield* deaths(nodes), [])
      }), timeout_ms)
  }
)

afterAll(() => assert.deepStrictEqual(survivors(), [], "processes left behind"))

// Nightly only.
// Networks that lose frames in one or both directions, cut connections, or never answer, made by TCP proxies between the
// nodes. After healing, each name has one copy, and nothing acknowledged is lost.
import { afterAll, assert, describe, it } from "@effect/vitest"
import { Effect, Semaphore } from "effect"
import { needing, onNode } from "../support/needs.ts"
import { settle } from "./checkers.ts"
import { seeEachOther, start, survivors, type TestNode, three, timeout_ms, waitUntil } from "./harness.ts"
import { History } from "./history.ts"
import { load, moreCalls, named, populate } from "./load.ts"
import { isolate, makeNetwork, type Network, silentAddress } from "./proxy.ts"

const still = named("still", 40)
const busy = named("busy", 20)

/** Three nodes that reach each other through proxies, called all the while. */
const prepare = Effect.fnUntraced(function* (prefix: string, preset: "lan" | "wan" = "lan") {
  const ids = three.map(({ name }, index) => `${prefix}-${index + 1}-${name}`)
  const network = yield* makeNetwork(ids)
  const startAt = (index: number, join: ReadonlyArray<string>) =>
    start(three[index]!, { id: ids[index]!, ...network.optionsOf(ids[index]!), join, handshakeMs: 1000, preset })
  const first = yield* startAt(0, [])
  const join = [network.optionsOf(first.id).advertise]
  const nodes = [first, ...yield* Effect.all([startAt(1, join), startAt(2, join)], { concurrency: "unbounded" })]
  yield* seeEachOther(nodes)
  const history = new History()
  yield* populate(first, history, [...still, ...busy])
  const before = yield* settle(nodes, history)
  const { stop } = yield* load(history, { nodes: () => nodes, names: busy, registers: "new" })
  yield* waitUntil("calls are answered", moreCalls(history, 100))
  return { network, nodes, history, before, stop }
})

/** Waits until a node thinks so of another. */
const thinks = (node: TestNode, other: TestNode, status: "alive" | "dead") =>
  waitUntil(
    `${node.id} thinks that ${other.id} is ${status}`,
    Effect.map(
      node.ask("membership", {}),
      (members) => members.some((member) => member.id === other.id && member.status === status)
    )
  )

/** A cut around the last of three nodes, and the nodes that must notice that it is gone. */
interface Split {
  readonly title: string
  readonly cut: (network: Network, id: string, others: ReadonlyArray<string>) => void
  readonly until: (victim: TestNode, others: ReadonlyArray<TestNode>) => ReturnType<typeof thinks>
}

const splits: ReadonlyArray<Split> = [
  {
    title: "a node that can't send",
    cut: (network, id, others) => isolate(network, id, others, { says: "drop" }),
    until: (victim, others) => Effect.as(Effect.all(others.map((other) => thinks(other, victim, "dead"))), true)
  },
  {
    title: "a node that can't receive",
    cut: (network, id, others) => isolate(network, id, others, { hears: "drop" }),
    until: (victim, others) => Effect.as(Effect.all(others.map((other) => thinks(other, victim, "dead"))), true)
  },
  {
    title: "a node that can neither send nor receive",
    cut: (network, id, others) => isolate(network, id, others, { says: "drop", hears: "drop" }),
    until: (victim, others) =>
      Effect.as(
        Effect.all(others.flatMap((other) => [thinks(other, victim, "dead"), thinks(victim, other, "dead")])),
        true
      )
  },
  {
    title: "an isolated node whose frames arrive late",
    cut: (network, id, others) => isolate(network, id, others, { says: "hold", hears: "hold" }),
    until: (victim, others) =>
      Effect.as(
        Effect.all(others.flatMap((other) => [thinks(other, victim, "dead"), thinks(victim, other, "dead")])),
        true
      )
  }
]

/** Runs two tests at a time: they wait most of the time. */
const room = Semaphore.makeUnsafe(2)

describe.concurrent("a network partition that heals", () => {
  for (const { cut, title, until } of splits) {
    needing(onNode).live(
      `${title}: one instance of each process is left, with every acknowledged change`,
      () =>
        Effect.gen(function* () {
          const { history, network, nodes, stop } = yield* prepare("split")
          const victim = nodes[2]!
          const others = nodes.slice(0, 2)
          cut(network, victim.id, others.map(({ id }) => id))
          yield* until(victim, others)
          yield* waitUntil("calls are answered", moreCalls(history, 100))
          network.heal()
          yield* seeEachOther(nodes)
          yield* stop
          yield* settle(nodes, history)
        }).pipe(room.withPermits(1)),
      timeout_ms
    )
  }
})

describe("a network of proxies", () => {
  needing(onNode).live(
    "that separates two nodes, while a third reaches both: no node is declared dead, nothing moves",
    () =>
      Effect.gen(function* () {
        const { before, history, network, nodes, stop } = yield* prepare("pair")
        const [a, b, c] = nodes as [TestNode, TestNode, TestNode]
        isolate(network, a.id, [b.id], { says: "drop", hears: "drop" })
        const died = (node: TestNode) =>
          Effect.map(node.ask("changes", {}), (changes) => changes.filter(({ status }) => status === "dead"))
        // calls are answered again once a and b use the third node as relay, which takes longer than a suspicion
        const theirs = before.find(({ node }) => node === b.id)!.name
        yield* waitUntil(
          "calls over the cut are answered again",
          Effect.map(a.ask("attempt", { names: [theirs], by: 0 }), ([outcome]) => "ok" in outcome!)
        )
        network.heal()
        yield* stop
        const after = yield* settle(nodes, history)
        assert.deepStrictEqual((yield* Effect.all([died(a), died(b), died(c)])).flat(), [])
        assert.deepStrictEqual(
          after.filter(({ name }) => still.includes(name)),
          before.filter(({ name }) => still.includes(name))
        )
      }),
    timeout_ms
  )

  it.live(
    "that resets connections again and again, with the `wan` preset: no node is declared dead, nothing moves",
    () =>
      Effect.gen(function* () {
        const { before, history, network, nodes, stop } = yield* prepare("reset", "wan")
        for (let round = 0; round < 5; round++) {
          const more = moreCalls(history, 50)
          assert.isAbove(network.reset(), 0)
          yield* waitUntil("calls are answered again", more)
        }
        yield* stop
        const after = yield* settle(nodes, history)
        assert.deepStrictEqual(
          after.filter(({ name }) => still.includes(name)),
          before.filter(({ name }) => still.includes(name))
        )
        const changes = yield* Effect.all(nodes.map((node) => node.ask("changes", {})))
        assert.deepStrictEqual(changes.flat().filter(({ status }) => status === "dead"), [])
      }),
    timeout_ms
  )
})

describe("a node that joins", () => {
  it.live(
    "reaches the others though one seed accepts connections and never answers",
    () =>
      Effect.gen(function* () {
        const silent = yield* silentAddress
        const history = new History()
        const first = yield* start(three[2], { id: "seed" })
        yield* populate(first, history, still)
        const join = [silent, first.address(), silent]
        const nodes = [
          first,
          ...yield* Effect.all([
            start(three[0], { id: "joiner-1", join }),
            start(three[1], { id: "joiner-2", join })
          ], { concurrency: "unbounded" })
        ]
        yield* seeEachOther(nodes)
        yield* settle(nodes, history)
      }),
    timeout_ms
  )

  needing(onNode).live(
    "reaches the others though one seed is a member that has stopped answering new connections",
    () =>
      Effect.gen(function* () {
        const { history, network, nodes, stop } = yield* prepare("held")
        yield* stop
        network.silence(nodes[0]!.id)
        const join = nodes.map(({ id }) => network.optionsOf(id).advertise)
        const late = yield* start(three[0], { id: "late", join })
        yield* waitUntil(
          "it is in the cluster of the others",
          Effect.map(
            nodes[1]!.ask("membership", {}),
            (members) => members.some(({ id, synced }) => id === late.id && synced)
          )
        )
        network.heal()
        yield* settle([...nodes, late], history)
      }),
    timeout_ms
  )
})

afterAll(() => assert.deepStrictEqual(survivors(), [], "processes left behind"))

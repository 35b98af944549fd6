/** Cases about moves when nodes join and leave, or on request, also under load. */
import { Effect, Fiber, Option, Random, Stream } from "effect"
import { check, collect, equal, eventually, eventuallyEqual, eventuallyThat, fails, forkNow, show } from "./check.ts"
import {
  assertRunsOn,
  awaitSeenBy,
  childrenOf,
  group,
  memberNames,
  names,
  namesIn,
  numbered,
  type TestCluster,
  type TestNode,
  whereis
} from "./cluster.ts"
import type { ConformanceCase } from "./Harness.ts"
import { Counter, Journal, Stateless } from "./sworms.ts"

const define = group("moves")

/** Starts counters with different states, half of them in a group. */
const populate = (node: TestNode, count: number, nameOf: (i: number) => string) =>
  Effect.forEach(
    Array.from({ length: count }, (_, i) => ({ name: nameOf(i), state: 1000 + i })),
    ({ name, state }, i) =>
      Effect.gen(function* () {
        const ref = yield* node.workers.register(name, Counter, { start: -1 })
        yield* node.counter(name).Set({ to: state })
        if (i % 2 === 0) yield* node.workers.join("even", name)
        return { name, state, epoch: ref.epoch, node: ref.node }
      }),
    { concurrency: 16 }
  )

type Populated = Effect.Success<ReturnType<typeof populate>>

/** Waits until each counter runs once with its state and groups, and no node shows a lower epoch. */
const awaitAllIntact = Effect.fnUntraced(function* (nodes: ReadonlyArray<TestNode>, before: Populated) {
  const allNames = before.map(({ name }) => name).sort()
  const even = before.filter((_, i) => i % 2 === 0).map(({ name }) => name).sort()
  const ids = nodes.map(({ id }) => id)
  for (const node of nodes) {
    yield* eventuallyThat(
      node.workers.registered,
      (refs) => refs.length === allNames.length && refs.every((ref) => ids.includes(ref.node)),
      `"${node.id}" finds every name on one of ${ids.join(", ")}`
    )
    yield* equal(yield* names(node), allNames, `names on ${node.id}`)
    yield* eventuallyEqual(memberNames(node, "even"), even, `the group on ${node.id}`)
    for (const { name, state } of before) {
      yield* equal(yield* node.counter(name).Get(), state, `the state of "${name}" asked from ${node.id}`)
    }
  }
  yield* eventually(runsOnce(nodes, allNames.length), "each runs once")
})

/** Checks whether the nodes together run exactly `count` processes, each under a different name. */
const runsOnce = (nodes: ReadonlyArray<TestNode>, count: number) =>
  Effect.map(
    Effect.forEach(nodes, childrenOf),
    (children) => {
      const running = children.flat().filter(({ status }) => status === "running").map(({ ref }) => ref.name)
      return running.length === count && new Set(running).size === count
    }
  )

/** Waits until this many processes run on a node that has joined. */
const awaitShare = (node: TestNode, count: number) =>
  eventuallyThat(
    childrenOf(node),
    (children) => children.filter(({ status }) => status === "running").length === count,
    `${node.id} runs the ${count} processes whose home it is`
  )

interface Load {
  /** Stops the load. Returns the acknowledged increments of each counter, and the total with an unknown outcome. */
  readonly stop: Effect.Effect<
    { readonly acknowledged: ReadonlyMap<string, number>; readonly unknownOutcomes: number },
    unknown
  >
  readonly acknowledged: () => number
}

/** Increments counters from all nodes until it is stopped. On a reliable network, every call must succeed. */
const load = (cluster: TestCluster, nodes: ReadonlyArray<TestNode>, counterNames: ReadonlyArray<string>) =>
  Effect.gen(function* () {
    const acknowledged = new Map<string, number>(counterNames.map((name) => [name, 0]))
    let unknownOutcomes = 0
    let isStopping = false
    let total = 0
    const worker = Effect.fnUntraced(function* (node: TestNode) {
      while (!isStopping) {
        const name = counterNames[yield* Random.nextIntBetween(0, counterNames.length - 1)]!
        const timeout = cluster.reliable ? "20 seconds" : "1 second"
        const exit = yield* Effect.exit(node.workers.client(Counter, name, { timeout }).Increment({ by: 1 }))
        if (exit._tag === "Success") {
          acknowledged.set(name, acknowledged.get(name)! + 1)
          total++
        } else if (cluster.reliable) {
          return yield* Effect.failCause(exit.cause)
        } else {
          unknownOutcomes++
        }
        yield* Effect.yieldNow
      }
    })
    const fiber = yield* Effect.forkScoped(
      Effect.forEach([...nodes, ...nodes, ...nodes, ...nodes], worker, { concurrency: "unbounded", discard: true })
    )
    const stop: Load["stop"] = Effect.suspend(() => {
      isStopping = true
      return Effect.map(Fiber.join(fiber), () => ({ acknowledged, unknownOutcomes }))
    })
    return { stop, acknowledged: () => total } satisfies Load
  })

/** Compares the counters with the acknowledged increments. No increment may be lost or executed twice. */
const assertIncrementsMatch = Effect.fnUntraced(function* (cluster: TestCluster, node: TestNode, load: Load) {
  const { acknowledged, unknownOutcomes } = yield* load.stop
  let sum = 0
  let acknowledgedTotal = 0
  for (const [name, count] of acknowledged) {
    const actual = yield* node.counter(name).Get()
    sum += actual
    acknowledgedTotal += count
    if (cluster.reliable) yield* equal(actual, count, `increments of "${name}"`)
    else yield* check(actual >= count, `"${name}" has ${actual} increments, ${count} were acknowledged`)
  }
  yield* check(
    sum <= acknowledgedTotal + unknownOutcomes,
    `${sum} increments counted, ${acknowledgedTotal} acknowledged and ${unknownOutcomes} in doubt`
  )
  yield* check(acknowledgedTotal > 100, `there was load: ${acknowledgedTotal} increments`)
})

const awaitMoreCalls = (running: Load, callCount: number) =>
  Effect.suspend(() => {
    const goal = running.acknowledged() + callCount
    return eventually(Effect.sync(() => running.acknowledged() >= goal), `${callCount} more acknowledged calls`)
  })

export const cases: ReadonlyArray<ConformanceCase> = [
  define(
    3,
    "[T9] [P107] [P112] a node that leaves hands its processes over with state and groups, at higher epochs",
    function* ([a, b, c]) {
      const before = yield* populate(a, 60, (i) => `p${i}@${"abc"[i % 3]}`)
      for (const { name, node } of before) yield* check(name.endsWith(`@${node}`), `"${name}" is on ${node}`)
      yield* c.stop
      yield* awaitAllIntact([a, b], before)
      for (const { epoch, name } of before) {
        const ref = yield* whereis(a, name)
        if (name.endsWith("@c")) yield* check(ref!.epoch > epoch, `"${name}" has a higher epoch after its move`)
        else yield* equal(ref!.epoch, epoch, `"${name}" did not move: its epoch`)
      }
    }
  ),

  define(
    3,
    "the last node has every process with its state after two others have left one after the other",
    function* ([a, b, c]) {
      const before = yield* populate(b, 30, (i) => `p${i}`)
      yield* c.stop
      yield* b.stop
      yield* awaitAllIntact([a], before)
    }
  ),

  define(3, "the last node has every process with its state after two others have left at once", function* ([a, b, c]) {
    const before = yield* populate(b, 30, (i) => `p${i}@${"abc"[i % 3]}`)
    yield* Effect.all([c.stop, b.stop], { concurrency: "unbounded" })
    yield* awaitAllIntact([a], before)
  }),

  define(
    2,
    "[P100] [D17] a node that joins gets the processes whose home it has become, with their state, and no others",
    function* ([a, b], cluster) {
      const before = yield* populate(a, 60, (i) => `p${i}@${"abc"[i % 3]}`)
      const homes = new Map(before.map(({ name, node }) => [name, node]))
      const c = yield* cluster.start("c")
      yield* awaitShare(c, 20)
      yield* awaitAllIntact([a, b, c], before)
      for (const { epoch, name } of before) {
        const ref = yield* whereis(c, name)
        const home = name.endsWith("@c") ? "c" : homes.get(name)
        yield* equal(ref?.node, home, `the node of "${name}"`)
        yield* check(home === "c" ? ref!.epoch > epoch : ref!.epoch === epoch, `the epoch of "${name}": ${ref?.epoch}`)
      }
    }
  ),

  define(
    2,
    "[P100] [D17] a node that joins gets no existing processes with passive redistribution, but new ones",
    function* ([a, b], cluster) {
      const names = numbered(20, (i) => `s${i}@c`)
      const refs = yield* Effect.forEach(names, (name) => a.settled.register(name, Counter, { start: 1 }))
      yield* a.workers.register("active@c", Counter, { start: 0 })
      const c = yield* cluster.start("c")
      yield* eventuallyThat(whereis(a, "active@c"), (ref) => ref?.node === "c", "an active one has moved")
      for (const node of [a, b, c]) yield* eventuallyEqual(node.settled.registered, [...refs].sort(byName), node.id)
      yield* assertRunsOn(yield* a.settled.register("new@c", Counter, { start: 1 }), c)
    }
  ),

  define(3, "Handoff.move sends a process to a chosen node, with its state, from any node", function* (nodes) {
    const [a, b] = nodes
    const ref = yield* a.settled.register("sent@a", Counter, { start: 0 })
    yield* a.settled.client(Counter, "sent@a").Set({ to: 31 })
    yield* a.settled.join("movers", "sent@a")
    const moves = yield* collect(a.handoff.moves)
    let latest = ref.epoch
    for (const [from, target] of [[b, "c"], [a, "b"], [a, "a"], [b, "c"]] as const) {
      const moved = yield* from.handoff.move("conformance/Settled", "sent@a", target)
      yield* equal(moved.node, target, "where it is")
      yield* check(moved.epoch > latest, `epoch ${moved.epoch} follows ${latest}`)
      latest = moved.epoch
      for (const node of nodes) {
        const counter = node.settled.client(Counter, "sent@a")
        yield* equal(yield* counter.Where(), target, `where it is, asked from ${node.id}`)
        yield* equal(yield* counter.Get(), 31, "its state")
        yield* equal(yield* counter.Epoch(), moved.epoch, "its epoch")
        yield* eventuallyEqual(namesIn(node.settled.members("movers")), ["sent@a"], "its group")
      }
    }
    const seen = yield* moves
    yield* equal(
      seen.map(({ from, to, withState }) => `${from}${to}${withState}`),
      ["actrue", "actrue"],
      "moves told on a"
    )
  }, { needs: ["reliable"] }),

  define(2, "a move of an unknown name, or to an unknown node, fails and changes nothing", function* ([a, b]) {
    yield* fails(a.handoff.move("conformance/Workers", "nobody", "b"), { _tag: "NotRegistered" }, "an unknown name")
    const ref = yield* a.workers.register("stays@a", Counter, { start: 4 })
    yield* awaitSeenBy([b], "stays@a", ref)
    for (const node of [a, b]) {
      yield* fails(node.handoff.move("conformance/Workers", "stays@a", "nowhere"), { _tag: "HandoffError" }, node.id)
      yield* equal(yield* node.counter("stays@a").Get(), 4, "it goes on")
    }
    yield* Effect.scoped(Effect.gen(function* () {
      yield* a.workers.adopt("by hand")
      yield* fails(a.handoff.move("conformance/Workers", "by hand", "b"), { _tag: "HandoffError" }, "adopted").pipe(
        Effect.catch(() =>
          fails(a.handoff.move("conformance/Workers", "by hand", "b"), { _tag: "NotRegistered" }, "adopted")
        )
      )
      yield* equal((yield* whereis(a, "by hand"))?.node, "a", "what is adopted stays")
    }))
  }),

  define(2, "a process type without handoff starts from its args on the target of a move", function* ([a, b]) {
    yield* a.workers.register("anew@b", Stateless, { start: 7 })
    const client = a.workers.client(Stateless, "anew@b")
    yield* client.Set({ to: 70 })
    yield* b.stop
    yield* eventuallyThat(client.Where(), (node) => node === "a", "it runs on a")
    yield* equal(yield* client.Get(), 7, "its state")
  }, { needs: ["reliable"] }),

  define(2, "messages that wait while a process moves are answered in order on its new node", function* ([a, b]) {
    yield* a.workers.register("waited@a", Journal, {})
    yield* awaitSeenBy([b], "waited@a", yield* whereis(a, "waited@a"))
    const clients = [a, b].map(({ workers }) => workers.client(Journal, "waited@a", { timeout: "20 seconds" }))
    const pause = yield* forkNow(clients[0]!.Pause({ millis: 150 }))
    const move = yield* forkNow(a.handoff.move("conformance/Workers", "waited@a", "b"))
    const writes = yield* forkNow(Effect.forEach([0, 1], (n) =>
      Effect.forEach(
        numbered(50, (i) => `${n}-${String(i).padStart(2, "0")}`),
        (line) => clients[n]!.Write({ line }),
        { concurrency: "unbounded", discard: true }
      ), { concurrency: "unbounded" }))
    yield* Fiber.join(pause)
    yield* Fiber.join(writes)
    yield* Fiber.join(move)
    const lines = yield* clients[0]!.Read()
    for (const n of ["0", "1"]) {
      const ownLines = lines.filter((line) => line.startsWith(n))
      yield* equal(ownLines, [...ownLines].sort(), `the calls of client ${n}, in order`)
      yield* equal(ownLines.length, 50, `the calls of client ${n}`)
    }
  }, { needs: ["reliable"] }),

  define(
    2,
    "calls under constant load while a node joins are each answered and counted once",
    function* ([a, b], cluster) {
      const all = numbered(30, (i) => `load${i}@${"abc"[i % 3]}`)
      yield* Effect.forEach(all, (name) => a.workers.register(name, Counter, { start: 0 }), { concurrency: 10 })
      const running = yield* load(cluster, [a, b], all)
      yield* awaitMoreCalls(running, 200)
      const c = yield* cluster.start("c")
      yield* awaitShare(c, 10)
      yield* awaitMoreCalls(running, 200)
      yield* assertIncrementsMatch(cluster, c, running)
    }
  ),

  define(
    3,
    "calls under constant load while a node leaves are each answered and counted once",
    function* ([a, b, c], cluster) {
      const all = numbered(30, (i) => `load${i}@${"abc"[i % 3]}`)
      yield* Effect.forEach(all, (name) => a.workers.register(name, Counter, { start: 0 }), { concurrency: 10 })
      const running = yield* load(cluster, [a, b], all)
      yield* awaitMoreCalls(running, 200)
      yield* c.stop
      yield* awaitMoreCalls(running, 200)
      yield* assertIncrementsMatch(cluster, b, running)
      yield* equal((yield* names(a)).length, 30, "names")
    }
  ),

  define(
    3,
    "[P109] calls are each answered and counted once while processes move back and forth",
    function* ([a, b, c], cluster) {
      const all = ["tofro0@a", "tofro1@b", "tofro2@c"]
      yield* Effect.forEach(all, (name) => a.workers.register(name, Counter, { start: 0 }))
      const running = yield* load(cluster, [a, b, c], all)
      for (let round = 0; round < 6; round++) {
        yield* awaitMoreCalls(running, 30)
        yield* Effect.forEach(all, (name, i) => {
          const target = "abc"[(i + round + 1) % 3]!
          return Effect.exit([a, b, c][round % 3]!.handoff.move("conformance/Workers", name, target))
        }, { concurrency: "unbounded" })
      }
      yield* assertIncrementsMatch(cluster, b, running)
    }
  ),

  define(3, "drain moves every process of a node away with its state, and the node stays empty", function* ([a, b, c]) {
    const before = yield* populate(a, 30, (i) => `p${i}@${"abc"[i % 3]}`)
    const latest = Option.getOrThrow(yield* Stream.runLast(c.handoff.drain()))
    yield* equal(
      [latest.moved, latest.left, latest.failed, latest.isFinal],
      [10, 0, 0, true],
      "moved, left, failed, final"
    )
    yield* equal((yield* childrenOf(c)).length, 0, "processes of c")
    yield* awaitAllIntact([a, b], before)
    for (let i = 0; i < 5; i++) {
      const ref = yield* c.workers.register(`later${i}@c`, Counter, { start: 0 })
      yield* check(ref.node !== "c", `"${ref.name}" was started on the drained node`)
    }
    yield* equal(yield* c.counter("later0@c").Get(), 0, "a drained node still calls")
  }),

  define(1, "[D11] a single node with processes stops, and at once", function* ([a]) {
    yield* populate(a, 20, (i) => `p${i}`)
    const stopped = yield* Effect.timeoutOption(a.stop, "4 seconds")
    yield* check(stopped._tag === "Some", "it took longer than 4 s to stop")
  }),

  define(3, "a registration while a node leaves ends up on a node that stays", function* ([a, b, c]) {
    const stopping = yield* forkNow(c.stop)
    const refs = yield* Effect.forEach(
      numbered(40, (i) => `late${i}@c`),
      (name, i) => [a, b][i % 2]!.workers.register(name, Counter, { start: i }),
      { concurrency: 8 }
    )
    yield* Fiber.join(stopping)
    for (const [i, { name }] of refs.entries()) {
      for (const node of [a, b]) {
        yield* eventuallyThat(whereis(node, name), (ref) => ref !== undefined && ref.node !== "c", `${name} stays`)
        yield* equal(yield* node.counter(name).Get(), i, `the state of ${name}: ${show(yield* whereis(node, name))}`)
      }
    }
  })
]

const byName = (left: { readonly name: string }, right: { readonly name: string }): number =>
  left.name < right.name ? -1 : 1

/** Cases about moves when nodes join and leave, or on request, also under load. */
import { Effect, Fiber, Option, Random, Stream } from "effect"
import {
  check,
  collect,
  equal,
  eventually,
  eventuallyEqual,
  eventuallyThat,
  fails,
  forkNow,
  show
} from "./assertions.ts"
import {
  assertRunsOnNode,
  awaitResolvedOnAllNodes,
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

/** Registers `count` counter processes, gives each a different state, and adds every second one to the group "even". */
const registerCounters = (node: TestNode, count: number, nameOf: (i: number) => string) =>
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

type RegisteredCounters = Effect.Success<ReturnType<typeof registerCounters>>

/**
 * Waits until each counter in `before` has exactly one running instance on `nodes`, and asserts that the counters have
 * kept their states and groups.
 */
const awaitAllIntact = Effect.fnUntraced(function* (nodes: ReadonlyArray<TestNode>, before: RegisteredCounters) {
  const allNames = before.map(({ name }) => name).sort()
  const evenNames = before.filter((_, i) => i % 2 === 0).map(({ name }) => name).sort()
  const ids = nodes.map(({ id }) => id)
  for (const node of nodes) {
    yield* eventuallyThat(
      node.workers.running().registered,
      (refs) => refs.length === allNames.length && refs.every((ref) => ids.includes(ref.node)),
      `"${node.id}" finds every name on one of ${ids.join(", ")}`
    )
    yield* equal(yield* names(node), allNames, `names on ${node.id}`)
    yield* eventuallyEqual(memberNames(node, "even"), evenNames, `the group on ${node.id}`)
    for (const { name, state } of before) {
      yield* equal(yield* node.counter(name).Get(), state, `the state of "${name}" asked from ${node.id}`)
    }
  }
  yield* eventually(runEachNameOnce(nodes, allNames.length), "each runs once")
})

/** Checks whether the nodes together run exactly `count` processes, each under a different name. */
const runEachNameOnce = (nodes: ReadonlyArray<TestNode>, count: number) =>
  Effect.map(
    Effect.forEach(nodes, childrenOf),
    (children) => {
      const runningNames = children.flat().filter(({ status }) => status === "running").map(({ ref }) => ref.name)
      return runningNames.length === count && new Set(runningNames).size === count
    }
  )

/** Waits until exactly `count` processes run on `node`, which has just joined and receives them through rebalancing. */
const awaitProcessCount = (node: TestNode, count: number) =>
  eventuallyThat(
    childrenOf(node),
    (children) => children.filter(({ status }) => status === "running").length === count,
    `${node.id} runs the ${count} processes whose home it is`
  )

/** A handle for the background fibers that keep calling `Increment` on counters. */
interface Load {
  /**
   * Stops the calls. Returns the number of acknowledged increments for each counter, and the total number of calls
   * whose outcome is unknown.
   */
  readonly stop: Effect.Effect<
    { readonly acknowledged: ReadonlyMap<string, number>; readonly unknownOutcomes: number },
    unknown
  >
  readonly acknowledged: () => number
}

/**
 * Starts fibers on all `nodes` that increment random counters until `stop` runs. On a reliable network, every call must
 * succeed.
 */
const startLoad = (cluster: TestCluster, nodes: ReadonlyArray<TestNode>, counterNames: ReadonlyArray<string>) =>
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

/**
 * Stops the background calls, and compares each counter's value with the number of its acknowledged increments. No
 * increment may be lost or executed twice.
 */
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

const awaitMoreCalls = (callLoad: Load, callCount: number) =>
  Effect.suspend(() => {
    const targetCount = callLoad.acknowledged() + callCount
    return eventually(Effect.sync(() => callLoad.acknowledged() >= targetCount), `${callCount} more acknowledged calls`)
  })

export const cases: ReadonlyArray<ConformanceCase> = [
  define(
    3,
    "[T9] [P107] [P112] a node that leaves hands its processes over with state and groups, at higher epochs",
    function* ([a, b, c]) {
      const before = yield* registerCounters(a, 60, (i) => `p${i}@${"abc"[i % 3]}`)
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
      const before = yield* registerCounters(b, 30, (i) => `p${i}`)
      yield* c.stop
      yield* b.stop
      yield* awaitAllIntact([a], before)
    }
  ),

  define(3, "the last node has every process with its state after two others have left at once", function* ([a, b, c]) {
    const before = yield* registerCounters(b, 30, (i) => `p${i}@${"abc"[i % 3]}`)
    yield* Effect.all([c.stop, b.stop], { concurrency: "unbounded" })
    yield* awaitAllIntact([a], before)
  }),

  define(
    2,
    "[P100] [D17] a node that joins gets the processes whose home it has become, with their state, and no others",
    function* ([a, b], cluster) {
      const before = yield* registerCounters(a, 60, (i) => `p${i}@${"abc"[i % 3]}`)
      const homes = new Map(before.map(({ name, node }) => [name, node]))
      const c = yield* cluster.start("c")
      yield* awaitProcessCount(c, 20)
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
      for (const node of [a, b, c]) {
        yield* eventuallyEqual(node.settled.running().registered, [...refs].sort(byName), node.id)
      }
      yield* assertRunsOnNode(yield* a.settled.register("new@c", Counter, { start: 1 }), c)
    }
  ),

  define(3, "Handoff.move sends a process to a chosen node, with its state, from any node", function* (nodes) {
    const [a, b] = nodes
    const ref = yield* a.settled.register("sent@a", Counter, { start: 0 })
    yield* a.settled.client(Counter, "sent@a").Set({ to: 31 })
    yield* a.settled.join("movers", "sent@a")
    const moves = yield* collect(a.handoff.moves)
    let latestEpoch = ref.epoch
    for (const [from, target] of [[b, "c"], [a, "b"], [a, "a"], [b, "c"]] as const) {
      const movedRef = yield* from.handoff.move("conformance/Settled", "sent@a", target)
      yield* equal(movedRef.node, target, "where it is")
      yield* check(movedRef.epoch > latestEpoch, `epoch ${movedRef.epoch} follows ${latestEpoch}`)
      latestEpoch = movedRef.epoch
      for (const node of nodes) {
        const counter = node.settled.client(Counter, "sent@a")
        yield* equal(yield* counter.Where(), target, `where it is, asked from ${node.id}`)
        yield* equal(yield* counter.Get(), 31, "its state")
        yield* equal(yield* counter.Epoch(), movedRef.epoch, "its epoch")
        yield* eventuallyEqual(namesIn(node.settled.running().members("movers")), ["sent@a"], "its group")
      }
    }
    const moveEvents = yield* moves
    yield* equal(
      moveEvents.map(({ from, to, withState }) => `${from}${to}${withState}`),
      ["actrue", "actrue"],
      "moves told on a"
    )
  }, { needs: ["reliable"] }),

  define(2, "a move of an unknown name, or to an unknown node, fails and changes nothing", function* ([a, b]) {
    yield* fails(a.handoff.move("conformance/Workers", "nobody", "b"), { _tag: "NotRegistered" }, "an unknown name")
    const ref = yield* a.workers.register("stays@a", Counter, { start: 4 })
    yield* awaitResolvedOnAllNodes([b], "stays@a", ref)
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
    yield* awaitResolvedOnAllNodes([b], "waited@a", yield* whereis(a, "waited@a"))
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
      const allNames = numbered(30, (i) => `load${i}@${"abc"[i % 3]}`)
      yield* Effect.forEach(allNames, (name) => a.workers.register(name, Counter, { start: 0 }), { concurrency: 10 })
      const callLoad = yield* startLoad(cluster, [a, b], allNames)
      yield* awaitMoreCalls(callLoad, 200)
      const c = yield* cluster.start("c")
      yield* awaitProcessCount(c, 10)
      yield* awaitMoreCalls(callLoad, 200)
      yield* assertIncrementsMatch(cluster, c, callLoad)
    }
  ),

  define(
    3,
    "calls under constant load while a node leaves are each answered and counted once",
    function* ([a, b, c], cluster) {
      const allNames = numbered(30, (i) => `load${i}@${"abc"[i % 3]}`)
      yield* Effect.forEach(allNames, (name) => a.workers.register(name, Counter, { start: 0 }), { concurrency: 10 })
      const callLoad = yield* startLoad(cluster, [a, b], allNames)
      yield* awaitMoreCalls(callLoad, 200)
      yield* c.stop
      yield* awaitMoreCalls(callLoad, 200)
      yield* assertIncrementsMatch(cluster, b, callLoad)
      yield* equal((yield* names(a)).length, 30, "names")
    }
  ),

  define(
    3,
    "[P109] calls are each answered and counted once while processes move back and forth",
    function* ([a, b, c], cluster) {
      const allNames = ["tofro0@a", "tofro1@b", "tofro2@c"]
      yield* Effect.forEach(allNames, (name) => a.workers.register(name, Counter, { start: 0 }))
      const callLoad = yield* startLoad(cluster, [a, b, c], allNames)
      for (let round = 0; round < 6; round++) {
        yield* awaitMoreCalls(callLoad, 30)
        yield* Effect.forEach(allNames, (name, i) => {
          const target = "abc"[(i + round + 1) % 3]!
          return Effect.exit([a, b, c][round % 3]!.handoff.move("conformance/Workers", name, target))
        }, { concurrency: "unbounded" })
      }
      yield* assertIncrementsMatch(cluster, b, callLoad)
    }
  ),

  define(3, "drain moves every process of a node away with its state, and the node stays empty", function* ([a, b, c]) {
    const before = yield* registerCounters(a, 30, (i) => `p${i}@${"abc"[i % 3]}`)
    const progress = Option.getOrThrow(yield* Stream.runLast(c.handoff.drain()))
    yield* equal(
      [progress.moved, progress.left, progress.failed, progress.isFinal],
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
    yield* registerCounters(a, 20, (i) => `p${i}`)
    const stopResult = yield* Effect.timeoutOption(a.stop, "4 seconds")
    yield* check(stopResult._tag === "Some", "it took longer than 4 s to stop")
  }),

  define(3, "a registration while a node leaves ends up on a node that stays", function* ([a, b, c]) {
    const stopFiber = yield* forkNow(c.stop)
    const refs = yield* Effect.forEach(
      numbered(40, (i) => `late${i}@c`),
      (name, i) => [a, b][i % 2]!.workers.register(name, Counter, { start: i }),
      { concurrency: 8 }
    )
    yield* Fiber.join(stopFiber)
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

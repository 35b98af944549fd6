/** Cases about nodes that die, and whose processes continue on other nodes. */
import { Effect, Fiber } from "effect"
import * as Placement from "../../Placement.ts"
import { callFails, check, equal, eventuallyEqual, eventuallyThat, fails, forkNow } from "./assertions.ts"
import {
  awaitResolvedOnAllNodes,
  childrenOf,
  type CounterType,
  group,
  memberNames,
  names,
  numbered,
  type TestNode,
  whereis
} from "./cluster.ts"
import type { ConformanceCase } from "./Harness.ts"
import {
  awaitFoundOnNode,
  group as groupWithProbes,
  makeProbeSworm,
  preferredNodesPlacement,
  Probe
} from "./probeFixture.ts"
import { Counter, Temporary, Volatile } from "./sworms.ts"

const define = group("failures")
const defineWithProbes = groupWithProbes("failures")

const AllSidesSworm = makeProbeSworm("AllSides", {
  placement: Placement.keepAll(preferredNodesPlacement),
  snapshot: false
})

const needs = ["kill"] as const

/**
 * Waits until every process in `before` runs on one of `nodes`. Asserts that each process has the expected `count`, that
 * the processes of dead nodes have a higher epoch, and that the other processes have kept their epoch.
 */
const awaitRecovery = (
  nodes: ReadonlyArray<TestNode>,
  before: ReadonlyArray<
    { readonly name: string; readonly epoch: number; readonly count: number; readonly dead: boolean }
  >,
  type: CounterType = Counter
) =>
  Effect.gen(function* () {
    const ids = nodes.map(({ id }) => id)
    const allNames = before.map(({ name }) => name).sort()
    for (const node of nodes) {
      yield* eventuallyThat(
        node.workers.running().registered,
        (refs) => refs.length === allNames.length && refs.every((ref) => ids.includes(ref.node)),
        `"${node.id}" finds every name on ${ids.join(" or ")}`
      )
      yield* equal(yield* names(node), allNames, `names on ${node.id}`)
      for (const { count, dead, epoch, name } of before) {
        yield* equal(
          yield* node.counter(name, type).Get(),
          count,
          `the state of "${name}" from ${node.id}`
        )
        const current = (yield* whereis(node, name))!.epoch
        yield* check(dead ? current > epoch : current === epoch, `"${name}" had epoch ${epoch}, has ${current}`)
      }
    }
    const children = yield* Effect.forEach(nodes, childrenOf)
    const runningNames = children.flat().map(({ ref }) => ref.name)
    yield* equal([...runningNames].sort(), allNames, "each runs once")
  })

/**
 * Registers `count` counters on the nodes a, b and c, and adds 500 to each. Marks a counter as `dead` if its node is
 * among `deadNodeIds`, which the case is going to kill. A dead `Volatile` counter is expected to restart from its args.
 */
const registerCounters = (
  node: TestNode,
  count: number,
  deadNodeIds: string,
  type: CounterType = Counter
) =>
  Effect.forEach(
    numbered(count, (i) => `p${i}@${"abc"[i % 3]}`),
    (name, i) =>
      Effect.gen(function* () {
        const { epoch } = yield* node.workers.register(name, type as typeof Counter, { start: i })
        yield* node.counter(name, type).Set({ to: i + 500 })
        yield* node.workers.join("all", name)
        const dead = deadNodeIds.includes(name.at(-1)!)
        return { name, epoch, count: dead && type === Volatile ? i : i + 500, dead }
      }),
    { concurrency: 16 }
  )

export const cases: ReadonlyArray<ConformanceCase> = [
  define(
    3,
    "[P103] the processes of a killed node run again on the survivors, with their states and groups",
    function* ([a, b, c]) {
      const before = yield* registerCounters(a, 60, "c")
      yield* c.kill
      yield* awaitRecovery([a, b], before)
      const all = before.map(({ name }) => name).sort()
      for (const node of [a, b]) yield* eventuallyEqual(memberNames(node, "all"), all, `the group on ${node.id}`)
    },
    { needs }
  ),

  defineWithProbes(
    3,
    "[D2] with keepAll, all processes run on the last of three nodes when the other two are killed at once",
    function* ([a, b, c], fixture) {
      const [onA, , onC] = yield* fixture.hostAll([a, b, c], AllSidesSworm)
      const before = yield* Effect.forEach(
        numbered(30, (i) => `p${i}@${"abc"[i % 3]}`),
        (name, i) => Effect.tap(onC.register(name, Probe, { start: i }), onC.client(Probe, name).Add({ by: 500 })),
        { concurrency: 16 }
      )
      for (const { name, node } of before) yield* awaitFoundOnNode([onA], name, node)
      yield* b.kill
      yield* c.kill
      for (const [i, { epoch, name, node }] of before.entries()) {
        yield* awaitFoundOnNode([onA], name, "a")
        const [probe, isDead] = [onA.client(Probe, name), node !== "a"]
        yield* equal(yield* probe.Get(), isDead ? i : i + 500, `the state of "${name}"`)
        const current = yield* probe.Epoch()
        yield* check(isDead ? current > epoch : current === epoch, `"${name}" had epoch ${epoch}, has ${current}`)
        yield* equal(fixture.eventLog.count("acquired", name), isDead ? 2 : 1, `the starts of "${name}"`)
      }
    },
    { needs }
  ),

  define(3, "a name resolves on both survivors after its holder was killed", function* ([a, b, c]) {
    const ref = yield* c.workers.register("only@c", Counter, { start: 6 })
    yield* c.kill
    for (const node of [a, b]) {
      yield* eventuallyThat(
        whereis(node, "only@c"),
        (current) => current !== undefined && current.node !== "c" && current.epoch > ref.epoch,
        `"${node.id}" finds it`
      )
      yield* equal(yield* node.counter("only@c").Get(), 6, "its state")
    }
    const foundRefs = yield* Effect.forEach([a, b], (node) => whereis(node, "only@c"))
    yield* equal(foundRefs[0], foundRefs[1], "the same holder on both")
  }, { needs }),

  define(
    3,
    "an acknowledged registration survives the death of the requesting node, of the holder, or of any other",
    function* ([a, b, c]) {
      const survivingNames = yield* Effect.forEach(
        numbered(30, (i) => `kept${i}@${"bc"[i % 2]}`),
        (name) => Effect.as(c.workers.register(name, Counter, { start: 1 }), name),
        { concurrency: 10 }
      )
      yield* c.kill
      for (const node of [a, b]) yield* eventuallyEqual(names(node), [...survivingNames].sort(), `names on ${node.id}`)
      for (const name of survivingNames) {
        yield* eventuallyThat(a.counter(name).Get(), (n) => n === 1, `"${name}" runs`)
      }
    },
    { needs }
  ),

  define(3, "an acknowledged unregister holds after the death of the node that had the name", function* ([a, b, c]) {
    const all = numbered(10, (i) => `gone${i}@c`)
    yield* Effect.forEach(all, (name) => a.workers.register(name, Counter, { start: 1 }))
    yield* a.workers.register("stays@c", Counter, { start: 1 })
    yield* Effect.forEach(all, (name) => a.workers.unregister(name), { concurrency: "unbounded" })
    yield* c.kill
    for (const node of [a, b]) {
      yield* eventuallyThat(whereis(node, "stays@c"), (ref) => ref?.node === "a" || ref?.node === "b", "taken over")
      yield* eventuallyEqual(names(node), ["stays@c"], `names on ${node.id}`)
    }
  }, { needs }),

  define(3, "names can be registered and unregistered right after a node was killed", function* ([a, b, c]) {
    const firstRef = yield* a.workers.register("held@c", Counter, { start: 1 })
    yield* c.kill
    yield* Effect.forEach(
      Array.from({ length: 30 }, (_, i) => i),
      (i) => [a, b][i % 2]!.workers.register(`after${i}`, Counter, { start: i }),
      { concurrency: "unbounded" }
    )
    for (let i = 0; i < 30; i++) yield* equal(yield* b.counter(`after${i}`).Get(), i, `after${i}`)
    yield* fails(b.workers.register("held@c", Counter, { start: 2 }), { _tag: "NameTaken" }, "the dead node's name")
    yield* a.workers.unregister("held@c")
    yield* awaitResolvedOnAllNodes([a, b], "held@c", undefined)
    const secondRef = yield* b.workers.register("held@c", Counter, { start: 3 })
    yield* check(secondRef.epoch > firstRef.epoch, "a higher epoch")
  }, { needs }),

  define(
    3,
    "a call in flight to a killed node fails with a typed error if its process has no snapshots",
    function* ([a, , c]) {
      const { epoch } = yield* a.workers.register("working@c", Volatile, { start: 2 })
      const client = a.workers.client(Volatile, "working@c", { timeout: "15 seconds" })
      const call = yield* forkNow(Effect.exit(client.Slow({ millis: 60_000 })))
      yield* eventuallyThat(
        Effect.exit(a.workers.client(Volatile, "working@c", { timeout: "40 millis" }).Get()),
        (exit) => exit._tag === "Failure",
        "it works"
      )
      yield* c.kill
      yield* callFails(yield* Fiber.join(call), "OutcomeUnknown", "the call under way")
      yield* eventuallyThat(client.Epoch(), (current) => current > epoch, "it runs again")
      yield* equal(yield* client.Get(), 2, "from its args")
    },
    { needs: ["kill", "reliable"] }
  ),

  define(3, "a name that a killed node had adopted is free", function* ([a, b, c]) {
    const ref = yield* c.workers.adopt("by hand")
    yield* awaitResolvedOnAllNodes([a, b], "by hand", ref)
    yield* c.kill
    yield* awaitResolvedOnAllNodes([a, b], "by hand", undefined)
    yield* a.workers.register("by hand", Counter, { start: 0 })
  }, { needs }),

  define(
    3,
    "a temporary process runs again after the loss of its node, which doesn't count as its end",
    function* ([a, b, c]) {
      yield* a.workers.register("temporary@c", Temporary, { start: 8 })
      yield* c.kill
      yield* eventuallyThat(whereis(b, "temporary@c"), (ref) => ref?.node === "a" || ref?.node === "b", "taken over")
      yield* equal(yield* b.workers.client(Temporary, "temporary@c", { timeout: "15 seconds" }).Get(), 8, "its state")
    },
    { needs: ["kill", "reliable"] }
  ),

  define(3, "a node that joins after a death gets its share, and every name runs once", function* ([a, b, c], cluster) {
    const before = yield* registerCounters(a, 30, "c")
    yield* c.kill
    yield* awaitRecovery([a, b], before)
    const d = yield* cluster.start("d")
    yield* a.workers.register("new@d", Counter, { start: 3 })
    yield* eventuallyThat(whereis(d, "new@d"), (ref) => ref?.node === "d", "d runs what is placed there")
    for (const { count, name } of before) {
      yield* equal(yield* d.counter(name).Get(), count, `"${name}" asked from d`)
    }
  }, { needs })
]

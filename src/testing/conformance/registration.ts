/** Cases about registration, look-ups and unregistration. */
import { Effect, Option, Schema } from "effect"
import { Rpc } from "effect/rpc"
import * as Process from "../../Process.ts"
import { callFails, check, equal, eventuallyEqual, fails } from "./assertions.ts"
import { assertRunsOnNode, awaitResolvedOnAllNodes, childrenOf, group, names, whereis } from "./cluster.ts"
import type { ConformanceCase } from "./Harness.ts"
import { Counter } from "./sworms.ts"

const define = group("registration")

const UndeclaredType = Process.make("Unknown", { protocol: [Rpc.make("Get", { success: Schema.Int })] })

export const cases: ReadonlyArray<ConformanceCase> = [
  define(1, "[P1] [P6] a registered name is found and listed, and is gone after unregister", function* ([a]) {
    yield* equal(yield* a.workers.running().registered, [], "names before")
    const ref = yield* a.workers.register("one", Counter, { start: 1 })
    yield* equal(ref.name, "one", "the ref's name")
    yield* equal(ref.sworm, "conformance/Workers", "the ref's sworm")
    yield* equal(ref.node, "a", "the ref's node")
    yield* equal(yield* whereis(a, "one"), ref, "whereis")
    yield* equal(yield* a.workers.running().registered, [ref], "registered")
    yield* a.workers.unregister("one")
    yield* equal(yield* whereis(a, "one"), undefined, "whereis after unregister")
    yield* equal(yield* a.workers.running().registered, [], "registered after unregister")
  }),

  define(1, "registered lists every name in order", function* ([a]) {
    for (const name of ["b", "c", "a", "é", "aa"]) yield* a.workers.register(name, Counter, { start: 0 })
    yield* equal(yield* names(a), ["a", "aa", "b", "c", "é"], "names")
  }),

  define(3, "[P8] [D13] a node sees its own registrations and unregistrations at once", function* (nodes) {
    for (const node of nodes) {
      for (const home of nodes) {
        const name = `${node.id}@${home.id}`
        const ref = yield* node.workers.register(name, Counter, { start: 0 })
        yield* equal(yield* whereis(node, name), ref, `whereis of "${name}" right after register`)
        yield* assertRunsOnNode(ref, home)
        yield* node.workers.unregister(name)
        yield* equal(yield* whereis(node, name), undefined, `whereis of "${name}" right after unregister`)
      }
    }
  }),

  define(3, "[T8] [P18] [P19] [P37] a taken name is refused with the ref of its holder", function* ([a, b, c]) {
    const ref = yield* a.workers.register("taken@b", Counter, { start: 0 })
    for (const node of [a, b, c]) {
      yield* fails(node.workers.register("taken@b", Counter, { start: 9 }), { _tag: "NameTaken", ref }, node.id)
    }
    yield* equal(yield* a.counter("taken@b").Get(), 0, "the state is untouched")
  }),

  define(
    3,
    "[P3] [P7] whereisOrRegister starts a process once, and returns the same ref afterwards",
    function* ([a, b, c]) {
      const ref = yield* a.workers.whereisOrRegister("shared@c", Counter, { start: 3 })
      for (const node of [a, b, c]) {
        yield* equal(yield* node.workers.whereisOrRegister("shared@c", Counter, { start: 4 }), ref, node.id)
      }
      yield* equal(yield* b.counter("shared@c").Get(), 3, "the state")
    }
  ),

  define(3, "[P5] [P14] a registration becomes visible on every other node, and so does its end", function* (nodes) {
    const ref = yield* nodes[0].workers.register("seen@b", Counter, { start: 0 })
    yield* awaitResolvedOnAllNodes(nodes, "seen@b", ref)
    yield* nodes[0].workers.unregister("seen@b")
    yield* awaitResolvedOnAllNodes(nodes, "seen@b", undefined)
  }),

  define(3, "[P5] [P6] a name can be unregistered from any node, and its process stops", function* ([a, b, c]) {
    yield* a.workers.register("remote@b", Counter, { start: 0 })
    yield* awaitResolvedOnAllNodes([c], "remote@b", yield* whereis(a, "remote@b"))
    yield* c.workers.unregister("remote@b")
    yield* eventuallyEqual(Effect.map(childrenOf(b), (children) => children.length), 0, "processes of b")
    yield* callFails(a.counter("remote@b").Get(), "NotRegistered", "a call after")
  }),

  define(
    3,
    "[P6] [P37] unregister fails with NotRegistered for an unknown name, and when it is repeated",
    function* ([a, b]) {
      yield* fails(a.workers.unregister("nobody"), { _tag: "NotRegistered", name: "nobody" }, "an unknown name")
      yield* a.workers.register("somebody", Counter, { start: 0 })
      yield* a.workers.unregister("somebody")
      yield* fails(a.workers.unregister("somebody"), { _tag: "NotRegistered" }, "again on the same node")
      yield* awaitResolvedOnAllNodes([b], "somebody", undefined)
      yield* fails(b.workers.unregister("somebody"), { _tag: "NotRegistered" }, "again on another node")
    }
  ),

  define(3, "[P36] a name that is registered again has a higher epoch, 30 times in a row", function* (nodes) {
    let lastEpoch = 0
    for (let i = 0; i < 30; i++) {
      const node = nodes[i % 3]!
      const ref = yield* node.workers.register("again", Counter, { start: i })
      yield* check(ref.epoch > lastEpoch, `epoch ${ref.epoch} follows ${lastEpoch}`)
      yield* equal(yield* node.counter("again").Epoch(), ref.epoch, "the epoch that the process sees")
      lastEpoch = ref.epoch
      yield* node.workers.unregister("again")
    }
  }),

  define(2, "[P37] invalid input is refused with a typed error, and the node continues", function* ([a, b]) {
    const { workers } = a
    const start = { start: 0 }
    yield* fails(workers.register("", Counter, start), { _tag: "InvalidInput" }, "an empty name")
    yield* fails(workers.register("x".repeat(513), Counter, start), { _tag: "InvalidInput" }, "513 bytes")
    yield* fails(
      workers.register("é".repeat(257), Counter, start),
      { _tag: "InvalidInput" },
      "514 bytes in 257 letters"
    )
    yield* fails(workers.whereisOrRegister("", Counter, start), { _tag: "InvalidInput" }, "whereisOrRegister")
    yield* fails(Effect.scoped(workers.adopt("")), { _tag: "InvalidInput" }, "adopt")
    yield* workers.register("x".repeat(512), Counter, start)
    yield* workers.register("é".repeat(256), Counter, start)
    yield* fails(workers.register("half", Counter, { start: 0.5 }), { _tag: "InvalidInput" }, "args that don't fit")
    yield* fails(
      workers.register("stranger", UndeclaredType as unknown as typeof Counter, start),
      { _tag: "InvalidInput" },
      "a process type of no sworm"
    )
    yield* workers.register("known@b", Counter, start)
    yield* fails(workers.join("", "known@b"), { _tag: "InvalidInput" }, "an empty group")
    yield* fails(workers.join("g".repeat(513), "known@b"), { _tag: "InvalidInput" }, "a long group")
    for (const node of [a, b]) yield* equal(yield* node.counter("known@b").Get(), 0, `a call from ${node.id}`)
    yield* equal(yield* whereis(b, "half"), undefined, "what was refused is not registered")
  }),

  define(
    1,
    "[P28] [P37] a registration fails with Unavailable or InvalidInput if no node hosts the sworm",
    function* ([a]) {
      yield* fails(
        a.supervisor.start({ sworm: "conformance/Nowhere", name: "x", type: "Counter", args: { start: 0 } }),
        { _tag: "Unavailable" },
        "a start"
      )
      yield* equal(yield* a.registry.running!("conformance/Nowhere").whereis("x"), Option.none(), "whereis")
    }
  ),

  define(2, "[P37] two sworms on one node have separate names", function* ([a, b]) {
    const workersRef = yield* a.workers.register("same@b", Counter, { start: 1 })
    const settledRef = yield* a.settled.register("same@b", Counter, { start: 2 })
    yield* check(workersRef.sworm !== settledRef.sworm, "the refs name their sworms")
    for (const node of [a, b]) {
      yield* equal(yield* node.counter("same@b").Get(), 1, "the one in Workers")
      yield* equal(yield* node.settled.client(Counter, "same@b").Get(), 2, "the one in Settled")
    }
    yield* a.workers.join("group", "same@b")
    yield* equal(yield* a.settled.running().members("group"), [], "groups are separate too")
    yield* a.workers.unregister("same@b")
    yield* equal(yield* whereis(a, "same@b"), undefined, "Workers after unregister")
    yield* equal(yield* a.settled.client(Counter, "same@b").Get(), 2, "Settled after unregister in Workers")
  }),

  define(
    2,
    "[P37] [D27] a node that doesn't host the sworm gets no process, and can register and call",
    function* ([a, b], cluster) {
      const c = yield* cluster.start("c", { hosts: false })
      for (let i = 0; i < 40; i++) {
        const ref = yield* c.workers.register(`affine-${i}`, Counter, { start: i })
        yield* check(ref.node !== "c", `"${ref.name}" was started on c, which does not host the sworm`)
        yield* equal(yield* c.counter(`affine-${i}`).Get(), i, "a call from c")
      }
      yield* equal((yield* childrenOf(c)).length, 0, "processes of c")
      yield* equal((yield* Effect.forEach([a, b], childrenOf)).flat().length, 40, "processes of a and b")
      const refPreferringC = yield* c.workers.register("wants@c", Counter, { start: 0 })
      yield* check(refPreferringC.node !== "c", "even a name that wants to")
    }
  ),

  define(
    2,
    "the sworm's placement is applied also if the registrar doesn't host the sworm",
    function* ([a, b], cluster) {
      const c = yield* cluster.start("c", { hosts: false })
      for (let i = 0; i < 30; i++) {
        const home = i % 2 === 0 ? a : b
        yield* assertRunsOnNode(yield* c.workers.register(`placed-${i}@${home.id}`, Counter, { start: 0 }), home)
      }
    }
  ),

  define(2, "countChildren and which show what runs where", function* ([a, b]) {
    for (let i = 0; i < 6; i++) yield* a.workers.register(`n${i}@${i < 4 ? "a" : "b"}`, Counter, { start: 0 })
    for (const node of [a, b]) {
      yield* eventuallyEqual(
        Effect.map(
          node.supervisor.countChildren("conformance/Workers"),
          (counts) => [counts.get("a"), counts.get("b")]
        ),
        [4, 2],
        `countChildren on ${node.id}`
      )
    }
    const children = yield* childrenOf(b)
    yield* equal(children.map(({ ref }) => ref.name).sort(), ["n4@b", "n5@b"], "which on b")
    yield* equal(
      children.map(({ status, type }) => `${type} ${status}`),
      ["Counter running", "Counter running"],
      "status"
    )
    yield* a.supervisor.terminate("conformance/Workers", "n4@b")
    yield* equal(yield* whereis(a, "n4@b"), undefined, "a terminated process")
    yield* eventuallyEqual(Effect.map(childrenOf(b), (remaining) => remaining.length), 1, "processes of b")
  })
]

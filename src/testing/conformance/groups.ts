/** Cases about groups, publish, multicall, and adopted names. */
import { Effect, Exit, Scope } from "effect"
import {
  callFails,
  check,
  equal,
  eventuallyEqual,
  eventuallySucceeds,
  eventuallyThat,
  fails,
  forkNow,
  show
} from "./assertions.ts"
import { assertOneWinner, awaitResolvedOnAllNodes, group, memberNames, numbered, whereis } from "./cluster.ts"
import type { ConformanceCase } from "./Harness.ts"
import { Counter, Echo, Journal } from "./sworms.ts"

const define = group("groups")

export const cases: ReadonlyArray<ConformanceCase> = [
  define(
    3,
    "[P114] [P115] join, leave and members work from any node for a process on any node, and can be repeated",
    function* (nodes) {
      for (const home of nodes) {
        for (const node of nodes) {
          const name = `${node.id}@${home.id}`
          const { join, leave, register } = node.workers
          yield* register(name, Counter, { start: 0 })
          yield* leave("group", name)
          yield* join("group", name)
          yield* join("group", name)
          for (const other of nodes) {
            yield* eventuallyEqual(memberNames(other, "group"), [name], `members on ${other.id} after join of ${name}`)
          }
          yield* leave("group", name)
          yield* leave("group", name)
          for (const other of nodes) {
            yield* eventuallyEqual(memberNames(other, "group"), [], `members on ${other.id} after leave of ${name}`)
          }
        }
      }
    }
  ),

  define(
    2,
    "[P114] [P118] join fails with NotRegistered for a name that nobody has, and an unknown group is empty",
    function* ([a, b]) {
      yield* fails(a.workers.join("group", "nobody"), { _tag: "NotRegistered", name: "nobody" }, "join")
      yield* fails(a.workers.leave("group", "nobody"), { _tag: "NotRegistered", name: "nobody" }, "leave")
      yield* equal(yield* memberNames(b, "group"), [], "members")
      yield* equal(yield* a.workers.publish(Counter, "group", "Increment", { by: 1 }), 0, "publish to nobody")
      yield* equal((yield* a.workers.multicall(Counter, "group", "Get", undefined)).length, 0, "multicall of nobody")
    }
  ),

  define(
    2,
    "[P116] members are listed in order of name, with their refs, and one process can be in several groups",
    function* ([a, b]) {
      for (const name of ["m3@a", "m1@b", "m2@a"]) {
        yield* b.workers.register(name, Counter, { start: 0 })
        yield* a.workers.join("one", name)
        yield* b.workers.join("two", name)
      }
      for (const node of [a, b]) {
        for (const name of ["one", "two"]) {
          yield* eventuallyEqual(memberNames(node, name), ["m1@b", "m2@a", "m3@a"], `${name} on ${node.id}`)
        }
        const refs = yield* node.workers.running().members("one")
        for (const ref of refs) yield* equal(yield* whereis(node, ref.name), ref, "the ref")
      }
    }
  ),

  define(3, "[P120] concurrent joins of one process to many groups are all kept", function* (nodes) {
    yield* nodes[0].workers.register("social@b", Counter, { start: 0 })
    const groups = numbered(30, (i) => `g${i}`)
    yield* Effect.forEach(groups, (name, i) => nodes[i % 3]!.workers.join(name, "social@b"), {
      concurrency: "unbounded",
      discard: true
    })
    for (const node of nodes) {
      for (const name of groups) {
        yield* eventuallyEqual(memberNames(node, name), ["social@b"], `${name} on ${node.id}`)
      }
    }
  }),

  define(2, "[P116] a process that is unregistered leaves its groups on every node", function* ([a, b]) {
    yield* a.workers.register("member@b", Counter, { start: 0 })
    yield* a.workers.join("group", "member@b")
    yield* a.workers.unregister("member@b")
    for (const node of [a, b]) yield* eventuallyEqual(memberNames(node, "group"), [], `members on ${node.id}`)
    yield* a.workers.register("member@b", Counter, { start: 0 })
    yield* equal(yield* memberNames(a, "group"), [], "a new registration has no groups")
  }),

  define(
    3,
    "[P117] [P119] publish reaches each member once, and returns how many it was sent to",
    function* (nodes, cluster) {
      const names = ["j1@a", "j2@b", "j3@c", "j4@a"]
      for (const name of names) {
        yield* nodes[0].workers.register(name, Journal, {})
        yield* nodes[0].workers.join("readers", name)
      }
      yield* nodes[0].workers.register("outsider", Journal, {})
      for (const node of nodes) {
        yield* eventuallyEqual(memberNames(node, "readers"), names, `members on ${node.id}`)
        yield* equal(yield* node.workers.publish(Journal, "readers", "Write", { line: node.id }), 4, "sent to")
      }
      for (const name of names) {
        const { client } = nodes[1].workers
        const readLines = cluster.retry(client(Journal, name, { timeout: "2 seconds" }).Read())
        if (cluster.reliable) {
          yield* eventuallyEqual(
            Effect.map(readLines, (lines) => [...lines].sort()),
            ["a", "b", "c"],
            `what ${name} got`
          )
        } else {
          const lines = yield* readLines
          yield* equal(new Set(lines).size, lines.length, `what ${name} got, each once: ${show(lines)}`)
        }
      }
      const outsiderClient = nodes[0].workers.client(Journal, "outsider", { timeout: "2 seconds" })
      yield* equal(yield* cluster.retry(outsiderClient.Read()), [], "outside the group")
    }
  ),

  define(
    2,
    "[P118] multicall returns one result for each member: a crash, a slow member and a refusal are a failure each",
    function* ([a, b]) {
      const names = ["m1@a", "m2@b", "m3@a", "m4@b"]
      for (const [i, name] of names.entries()) {
        yield* a.workers.register(name, Counter, { start: i })
        yield* a.workers.join("asked", name)
      }
      for (const node of [a, b]) {
        yield* eventuallyEqual(memberNames(node, "asked"), names, `members on ${node.id}`)
        const all = yield* node.workers.multicall(Counter, "asked", "Get", undefined)
        yield* equal(all.map(({ ref }) => ref.name), names, "who was asked")
        yield* equal(all.map(({ exit }) => exit._tag === "Success" ? exit.value : -1), [0, 1, 2, 3], "the answers")
        const rejections = yield* node.workers.multicall(Counter, "asked", "Refuse", { code: 3 })
        for (const { exit } of rejections) yield* fails(exit, { _tag: "Refused", code: 3 }, "a refusal")
        const slowCall = yield* forkNow(
          Effect.exit(node.workers.client(Counter, "m2@b", { timeout: "1 minute" }).Slow({ millis: 60_000 }))
        )
        yield* eventuallyThat(
          Effect.exit(node.workers.client(Counter, "m2@b", { timeout: "30 millis" }).Get()),
          Exit.isFailure,
          "m2 is busy"
        )
        const partialResults = yield* node.workers.multicall(Counter, "asked", "Get", undefined, {
          timeout: "3 seconds"
        })
        const tags = partialResults.map(({ exit }) => exit._tag)
        yield* equal(
          tags,
          ["Success", "Failure", "Success", "Success"],
          `answers with one slow member: ${show(partialResults)}`
        )
        yield* callFails(partialResults[1]!.exit, "Timeout", "the slow member")
        yield* check(slowCall.pollUnsafe() === undefined, "the slow member was slow until here")
        slowCall.interruptUnsafe()
        yield* eventuallySucceeds(node.workers.client(Counter, "m2@b").Get(), "m2 is free again")
      }
      const crashResults = yield* a.workers.multicall(Counter, "asked", "Crash", undefined)
      for (const { exit } of crashResults) {
        yield* callFails(exit, "Crashed", "a crash")
      }
      for (const name of names) yield* eventuallySucceeds(a.counter(name).Get(), `"${name}" is back`)
    },
    { needs: ["reliable"] }
  ),

  define(
    3,
    "[P4] [P8] [P9] an adopted name is visible everywhere, refused if taken, and free when its scope closes",
    function* (nodes) {
      const [a, b, c] = nodes
      const scope = yield* Scope.make()
      const ref = yield* Scope.provide(b.workers.adopt("by hand", { metadata: { port: 1 } }), scope)
      yield* equal(ref.node, "b", "its node")
      yield* equal(yield* whereis(b, "by hand"), ref, "whereis right after")
      yield* awaitResolvedOnAllNodes(nodes, "by hand", ref)
      for (const node of nodes) {
        yield* fails(Effect.scoped(node.workers.adopt("by hand")), { _tag: "NameTaken", ref }, `adopt on ${node.id}`)
      }
      yield* fails(c.workers.register("by hand", Counter, { start: 0 }), { _tag: "NameTaken", ref }, "register")
      yield* awaitResolvedOnAllNodes(nodes, "by hand", ref)
      yield* a.workers.join("hands", "by hand")
      for (const node of nodes) yield* eventuallyEqual(memberNames(node, "hands"), ["by hand"], `group on ${node.id}`)
      yield* Scope.close(scope, Exit.void)
      yield* equal(yield* whereis(b, "by hand"), undefined, "whereis right after its end")
      yield* awaitResolvedOnAllNodes(nodes, "by hand", undefined)
      for (const node of nodes) yield* eventuallyEqual(memberNames(node, "hands"), [], `group on ${node.id}`)
      yield* a.workers.register("by hand", Counter, { start: 0 })
    }
  ),

  define(2, "an adopted name with handlers answers calls from every node, and ends with its scope", function* ([a, b]) {
    const scope = yield* Scope.make()
    const receivedTexts: Array<string> = []
    const handlers = {
      Say: ({ text }: { readonly text: string }) => Effect.sync(() => `heard ${receivedTexts.push(text)}`)
    }
    const ref = yield* Scope.provide(a.workers.adopt("ear", Echo, handlers), scope)
    yield* awaitResolvedOnAllNodes([a, b], "ear", ref)
    yield* equal(yield* a.workers.client(Echo, "ear").Say({ text: "here" }), "heard 1", "a call of its own node")
    yield* equal(yield* b.workers.client(Echo, "ear").Say({ text: "there" }), "heard 2", "a call of another")
    yield* Scope.close(scope, Exit.void)
    yield* awaitResolvedOnAllNodes([a, b], "ear", undefined)
    yield* fails(b.workers.client(Echo, "ear").Say({ text: "late" }), { _tag: "CallError" }, "a call after its end")
  }, { needs: ["reliable"] }),

  define(2, "an adopted name goes to its next scope, on any node, while the last one closes", function* ([a, b]) {
    let scope = yield* Scope.make()
    for (const [round, node] of [a, a, b, b, a].entries()) {
      yield* Effect.forkChild(Scope.close(scope, Exit.void), { startImmediately: true })
      scope = yield* Scope.make()
      const ref = yield* Scope.provide(
        node.workers.adopt("ear", Echo, { Say: () => Effect.succeed(`${round}`) }),
        scope
      )
      yield* awaitResolvedOnAllNodes([a, b], "ear", ref)
      for (const { id, workers } of [a, b]) {
        yield* equal(yield* workers.client(Echo, "ear").Say({ text: "who" }), `${round}`, `a call of ${id}`)
      }
    }
    yield* Scope.close(scope, Exit.void)
    yield* awaitResolvedOnAllNodes([a, b], "ear", undefined)
  }, { needs: ["reliable"] }),

  define(2, "an adopt with replace takes the name on any node, and the earlier holder is told", function* ([a, b]) {
    const replacedRounds: Array<number> = []
    for (const [round, node] of [a, a, b, a].entries()) {
      const ref = yield* node.workers.adopt("ear", {
        replace: true,
        onLost: Effect.sync(() => replacedRounds.push(round))
      })
      yield* awaitResolvedOnAllNodes([a, b], "ear", ref)
    }
    yield* eventuallyEqual(Effect.succeed(replacedRounds), [0, 1, 2], "the holders that were told")
  }, { needs: ["reliable"] }),

  define(3, "[P10] [P19] one of several concurrent adopts of a name succeeds", function* (nodes) {
    const exits = yield* Effect.forEach(
      Array.from({ length: 30 }, (_, i) => nodes[i % 3]!),
      ({ workers }) => Effect.exit(workers.adopt("contended")),
      { concurrency: "unbounded" }
    )
    yield* awaitResolvedOnAllNodes(nodes, "contended", yield* assertOneWinner("contended", exits))
  }),

  define(2, "an adopted name stays where it is when nodes join", function* ([a, b], cluster) {
    const names = numbered(20, (i) => `fixed-${i}@c`)
    const refs = yield* Effect.forEach(names, (name, i) => [a, b][i % 2]!.workers.adopt(name))
    yield* a.workers.register("moves@c", Counter, { start: 0 })
    const c = yield* cluster.start("c")
    yield* eventuallyThat(whereis(c, "moves@c"), (ref) => ref?.node === "c", "a process has moved to c")
    for (const ref of refs) yield* awaitResolvedOnAllNodes([a, b, c], ref.name, ref)
  }),

  define(
    2,
    "[P41] an adopted name can be unregistered by another node, and closing its scope then has no effect",
    function* ([a, b]) {
      const scope = yield* Scope.make()
      const ref = yield* Scope.provide(b.workers.adopt("borrowed"), scope)
      yield* awaitResolvedOnAllNodes([a], "borrowed", ref)
      yield* a.workers.unregister("borrowed")
      yield* awaitResolvedOnAllNodes([a, b], "borrowed", undefined)
      const nextRef = yield* a.workers.register("borrowed", Counter, { start: 1 })
      yield* awaitResolvedOnAllNodes([b], "borrowed", nextRef)
      yield* Scope.close(scope, Exit.void)
      yield* equal(yield* whereis(a, "borrowed"), nextRef, "the next holder of the name")
      yield* equal(yield* a.counter("borrowed").Get(), 1, "the next holder's state")
    }
  )
]

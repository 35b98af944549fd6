/** Cases about aliases and metadata in the registry, and about the queries `select`, `count` and `whereis`. */
import { Effect, Exit, Option } from "effect"
import type { ProcessRef } from "../../SwormError.ts"
import {
  callFails,
  check,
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
  metadataOf,
  names,
  type TestNode,
  whereis
} from "./cluster.ts"
import type { ConformanceCase } from "./Harness.ts"
import { Counter, Echo, Sleeper, Temporary } from "./sworms.ts"

const define = group("names")

const selectNames = (node: TestNode, query: Parameters<TestNode["workers"]["select"]>[0]) =>
  Effect.map(node.workers.select(query), (entries) => entries.map(({ ref }) => ref.name))

export const cases: ReadonlyArray<ConformanceCase> = [
  define(
    3,
    "[P1] [P20] [P34] a process is found by its name, by its ref and by its metadata, from every node",
    function* (nodes) {
      const sampleMetadata = { role: "printer", floors: [1, 2] }
      const ref = yield* nodes[0].workers.register("known@b", Counter, { start: 1 }, { metadata: sampleMetadata })
      yield* nodes[0].workers.register("other@b", Counter, { start: 1 })
      yield* awaitResolvedOnAllNodes(nodes, "known@b", ref)
      for (const node of nodes) {
        const entry = { ref, type: "Counter", metadata: sampleMetadata, groups: [], names: ["known@b"] }
        yield* equal<unknown>(Option.getOrUndefined(yield* node.workers.entry("known@b")), entry, "the entry")
        yield* equal(yield* node.workers.keys(ref), ["known@b"], "the names of its ref")
        const isPrinter = (entry: { readonly metadata: unknown }): boolean =>
          (entry.metadata as { readonly role?: string } | undefined)?.role === "printer"
        yield* equal(yield* selectNames(node, { where: isPrinter }), ["known@b"], `printers, as ${node.id} knows them`)
      }
    }
  ),

  define(3, "[P9] [P21] a process can have several names, and is found and called by each of them", function* (nodes) {
    const [a] = nodes
    const ref = yield* a.workers.register("main@b", Counter, { start: 5 })
    yield* equal(yield* a.workers.keys(ref), ["main@b"], "its names before")
    for (const node of nodes) yield* equal(yield* node.workers.alias(`by-${node.id}`, "main@b"), ref, "the alias")
    yield* equal(yield* a.workers.alias("by-a", "main@b"), ref, "the same alias again")
    yield* equal(yield* a.workers.alias("indirect", "by-b"), ref, "an alias of an alias")
    const all = ["main@b", "by-a", "by-b", "by-c", "indirect"]
    for (const node of nodes) {
      yield* eventuallyEqual(node.workers.keys(ref), all, `its names on ${node.id}`)
      for (const name of all) {
        yield* equal(yield* whereis(node, name), ref, `whereis "${name}"`)
        yield* equal(yield* node.counter(name).Get(), 5, `a call of "${name}"`)
      }
      yield* equal(yield* names(node), ["main@b"], "what is listed: each process once")
    }
  }),

  define(
    2,
    "[P18] [P19] a name belongs to one process: an alias can't be a taken name, nor a name a taken alias",
    function* ([a, b]) {
      const one = yield* a.workers.register("one@a", Counter, { start: 1 })
      const two = yield* a.workers.register("two@b", Counter, { start: 2 })
      yield* a.workers.alias("shared", "one@a")
      for (const node of [a, b]) {
        yield* fails(
          node.workers.register("shared", Counter, { start: 9 }),
          { _tag: "NameTaken", ref: one },
          "register"
        )
        yield* fails(node.workers.alias("shared", "two@b"), { _tag: "NameTaken", ref: one }, "another's alias")
        yield* fails(node.workers.alias("one@a", "two@b"), { _tag: "NameTaken", ref: one }, "another's name")
        yield* fails(node.workers.alias("fresh", "nobody"), { _tag: "NotRegistered", name: "nobody" }, "of nobody")
        yield* fails(node.workers.alias("two@b", "two@b"), { _tag: "InvalidInput" }, "its own name")
        yield* fails(node.workers.alias("", "two@b"), { _tag: "InvalidInput" }, "an empty name")
        yield* fails(Effect.scoped(node.workers.adopt("shared")), { _tag: "NameTaken", ref: one }, "adopt")
        yield* eventuallyEqual(node.workers.keys(two), ["two@b"], "what was refused is not there")
        yield* equal(yield* whereis(node, "fresh"), undefined, "what was refused is not found")
      }
    }
  ),

  define(
    3,
    "[P23] unregister frees an alias alone, and with the process's name all its aliases, on every node",
    function* (nodes) {
      const [a, b, c] = nodes
      const ref = yield* a.workers.register("main@b", Counter, { start: 5 })
      for (const alias of ["x", "y", "z"]) yield* a.workers.alias(alias, "main@b")
      yield* c.workers.unregister("x")
      yield* equal(yield* whereis(c, "x"), undefined, "the freed alias")
      for (const node of nodes) {
        yield* eventuallyEqual(node.workers.keys(ref), ["main@b", "y", "z"], `the names that stay, on ${node.id}`)
        yield* equal(yield* node.counter("y").Get(), 5, "a call by one that stays")
      }
      const nextRef = yield* b.workers.register("x", Counter, { start: 6 })
      yield* awaitResolvedOnAllNodes(nodes, "x", nextRef)
      yield* a.workers.unregister("main@b")
      for (const name of ["main@b", "y", "z"]) {
        yield* awaitResolvedOnAllNodes(nodes, name, undefined)
        yield* callFails(c.counter(name).Get(), "NotRegistered", `a call of "${name}"`)
      }
      for (const node of nodes) yield* equal(yield* node.workers.keys(ref), [], "the names of what is gone")
      yield* b.workers.register("y", Counter, { start: 7 })
      yield* equal(yield* c.counter("x").Get(), 6, "the alias's next process")
    }
  ),

  define(2, "[P30] [P40] a process that ends frees all its names on every node", function* ([a, b]) {
    for (const home of ["a", "b"]) {
      const stoppingName = `stopping@${home}`
      const crashingName = `crashing@${home}`
      yield* a.workers.register(stoppingName, Counter, { start: 0 })
      yield* b.workers.register(crashingName, Temporary, { start: 0 })
      yield* b.workers.alias(`s-${home}`, stoppingName)
      yield* a.workers.alias(`c-${home}`, crashingName)
      yield* Effect.ignore(a.workers.client(Counter, `s-${home}`).StopNormally())
      yield* Effect.ignore(a.workers.client(Temporary, `c-${home}`).Crash())
      for (const name of [stoppingName, crashingName, `s-${home}`, `c-${home}`]) {
        yield* awaitResolvedOnAllNodes([a, b], name, undefined)
      }
      for (const node of [a, b]) yield* eventuallyEqual(names(node), [], `names on ${node.id}`)
    }
  }, { needs: ["reliable"] }),

  define(
    2,
    "[T10] [P9] names and metadata stay with a process through a crash and a move",
    function* ([a, b], cluster) {
      const firstRef = yield* a.workers.register("main@b", Counter, { start: 5 }, { metadata: "kept" })
      yield* a.workers.alias("alias", "main@b")
      const isIntact = Effect.fnUntraced(function* (node: TestNode, after: ProcessRef) {
        const ref = yield* whereis(node, "alias")
        return ref !== undefined && ref.epoch > after.epoch && (yield* node.workers.keys(ref)).length === 2 &&
          (yield* metadataOf(node, "alias")) === "kept"
      })
      yield* Effect.ignore(a.workers.client(Counter, "alias").Crash())
      for (const node of [a, b]) yield* eventually(isIntact(node, firstRef), `it is back on ${node.id} with all it had`)
      const secondRef = (yield* whereis(a, "alias"))!
      yield* cluster.retry(a.handoff.move("conformance/Workers", "main@b", "a"))
      for (const node of [a, b]) yield* eventually(isIntact(node, secondRef), `it has moved, seen by ${node.id}`)
      yield* equal(yield* b.counter("alias").Get(), 5, "a call by its alias")
    },
    { needs: ["reliable"] }
  ),

  define(
    3,
    "[P22] [P23] [P25] select filters by prefix, node, type, group and predicate, and by all of them together",
    function* (nodes) {
      const [a] = nodes
      yield* equal(yield* selectNames(a, {}), [], "in an empty sworm")
      for (const [i, name] of ["x/1@a", "x/2@b", "x/3@b", "y/1@b", "y/2@c"].entries()) {
        yield* a.workers.register(name, Counter, { start: i }, { metadata: i })
      }
      yield* a.workers.register("x/echo@b", Echo, {})
      for (const name of ["x/2@b", "y/1@b", "y/2@c"]) yield* a.workers.join("even", name)
      yield* nodes[2].workers.adopt("x/by hand")
      for (const node of nodes) {
        yield* eventuallyThat(node.workers.count(), (count) => count === 7, `"${node.id}" knows them all`)
        yield* eventuallyThat(node.workers.members("even"), (all) => all.length === 3, "and the group")
        const isOdd = ({ metadata }: { readonly metadata: unknown }): boolean => Number(metadata) % 2 === 1
        const expected: ReadonlyArray<readonly [Parameters<typeof selectNames>[1], ReadonlyArray<string>]> = [
          [undefined, ["x/1@a", "x/2@b", "x/3@b", "x/by hand", "x/echo@b", "y/1@b", "y/2@c"]],
          [{ prefix: "x/" }, ["x/1@a", "x/2@b", "x/3@b", "x/by hand", "x/echo@b"]],
          [{ prefix: "z" }, []],
          [{ node: "b" }, ["x/2@b", "x/3@b", "x/echo@b", "y/1@b"]],
          [{ type: "Echo" }, ["x/echo@b"]],
          [{ group: "even" }, ["x/2@b", "y/1@b", "y/2@c"]],
          [{ where: isOdd }, ["x/2@b", "y/1@b"]],
          [{ prefix: "x", node: "b", type: "Counter", group: "even", where: isOdd }, ["x/2@b"]],
          [{ prefix: "x", node: "c", type: "Counter" }, []]
        ]
        for (const [query, names] of expected) {
          yield* equal(yield* selectNames(node, query), names, `${show(query ?? "all")} on ${node.id}`)
        }
      }
      const failedSelect = yield* Effect.exit(a.workers.select({
        where: () => {
          throw new Error("no predicate")
        }
      }))
      yield* check(
        Exit.hasDies(failedSelect),
        `a predicate that throws is a defect of its caller: ${show(failedSelect)}`
      )
      const matchingEntries = yield* nodes[1].workers.select({ prefix: "x/", type: "Counter" })
      yield* Effect.forEach(matchingEntries, ({ ref }) => nodes[1].workers.unregister(ref.name), { discard: true })
      for (const node of nodes) {
        yield* eventuallyEqual(names(node), ["x/by hand", "x/echo@b", "y/1@b", "y/2@c"], `what is left, ${node.id}`)
      }
    }
  ),

  define(
    3,
    "[P25] [P38] the numbers of names, in total and per node, are right after every operation",
    function* (nodes) {
      const [a, b, c] = nodes
      const counts = (node: TestNode) =>
        Effect.forEach([undefined, "a", "b", "c", "nowhere"], (id) => node.workers.count(id))
      const expectCounts = Effect.fnUntraced(function* (expected: ReadonlyArray<number>, after: string) {
        yield* equal(yield* counts(a), expected, `on the node that did it, right after ${after}`)
        for (const node of [b, c]) yield* eventuallyEqual(counts(node), expected, `on ${node.id} after ${after}`)
      })
      yield* expectCounts([0, 0, 0, 0, 0], "the start")
      yield* a.workers.register("one@a", Counter, { start: 0 })
      yield* expectCounts([1, 1, 0, 0, 0], "a registration here")
      yield* a.workers.register("two@b", Counter, { start: 0 })
      yield* a.workers.register("three@b", Counter, { start: 0 })
      yield* expectCounts([3, 1, 2, 0, 0], "registrations elsewhere")
      yield* a.workers.alias("deux", "two@b")
      yield* expectCounts([3, 1, 2, 0, 0], "an alias, which is no process")
      yield* fails(a.workers.register("two@b", Counter, { start: 0 }), { _tag: "NameTaken" }, "a refused one")
      yield* expectCounts([3, 1, 2, 0, 0], "a refused registration")
      yield* Effect.scoped(Effect.andThen(a.workers.adopt("by hand"), expectCounts([4, 2, 2, 0, 0], "an adoption")))
      yield* expectCounts([3, 1, 2, 0, 0], "its end")
      yield* a.workers.unregister("two@b")
      yield* expectCounts([2, 1, 1, 0, 0], "unregister")
      for (const node of nodes) {
        const runningCount = (yield* childrenOf(node)).length
        yield* equal(yield* node.workers.count(node.id), runningCount, `what ${node.id} counts of itself, and runs`)
      }
    }
  ),

  define(
    3,
    '[P27] whereis with "owner" is right immediately after a change on any node, and "cached" may be behind',
    function* (nodes) {
      for (let i = 0; i < 20; i++) {
        const name = `owned-${i}@${nodes[i % 3]!.id}`
        const [writer, reader] = [nodes[(i + 1) % 3]!, nodes[(i + 2) % 3]!]
        const ref = yield* writer.workers.register(name, Counter, { start: i })
        const ownerResult = yield* reader.workers.whereis(name, "owner")
        yield* equal(
          ownerResult,
          { ref: Option.some(ref), guarantee: "owner" as const },
          `"${name}" right after register`
        )
        const cachedResult = yield* writer.workers.whereis(name, "cached")
        yield* equal(
          cachedResult,
          { ref: Option.some(ref), guarantee: "cached" as const },
          "the copy of who registered it"
        )
        yield* writer.workers.unregister(name)
        const resultAfterEnd = yield* reader.workers.whereis(name, "owner")
        yield* equal(
          resultAfterEnd,
          { ref: Option.none(), guarantee: "owner" as const },
          `"${name}" right after unregister`
        )
      }
    }
  ),

  define(3, "[P16] whereis returns nothing while a process starts, and then its ref", function* (nodes) {
    for (const home of nodes) {
      const name = `starting@${home.id}`
      const registerFiber = yield* forkNow(nodes[0].workers.register(name, Sleeper, { millis: 200 }))
      const foundRefs: Array<ProcessRef> = []
      yield* eventually(
        Effect.gen(function* () {
          for (const node of nodes) {
            const ref = yield* whereis(node, name)
            if (ref !== undefined) foundRefs.push(ref)
          }
          return registerFiber.pollUnsafe() !== undefined && foundRefs.length > 0
        }),
        `"${name}" is found`
      )
      for (const ref of foundRefs) {
        yield* check(ref.name === name && ref.node === home.id && ref.epoch === foundRefs[0]!.epoch, show(ref))
      }
      yield* assertRunsOnNode(foundRefs[0]!, home)
    }
  })
]

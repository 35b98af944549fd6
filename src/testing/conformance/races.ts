/** Cases about concurrent registrations of the same names. */
import { Array as Arr, Effect, Exit } from "effect"
import type { ProcessRef } from "../../SwormError.ts"
import { equal, eventuallyEqual } from "./assertions.ts"
import { assertOneWinner, type CaseBody, childrenOf, group, names, numbered, type TestNode } from "./cluster.ts"
import type { ConformanceCase } from "./Harness.ts"
import { Counter } from "./sworms.ts"

const define = group("races")

/**
 * The maximum number of concurrent registrations. Nodes in one program share an event loop, and more registrations
 * could block that loop for longer than a lease lasts.
 */
const MAX_CONCURRENT_REGISTRATIONS = 4000

/**
 * Makes `attemptsPerName` concurrent attempts to register each name, spread over the nodes. Returns the results by
 * name.
 */
const raceToRegister = (
  nodes: ReadonlyArray<TestNode>,
  names: ReadonlyArray<string>,
  attemptsPerName: number
): Effect.Effect<ReadonlyMap<string, ReadonlyArray<Exit.Exit<ProcessRef, unknown>>>> =>
  Effect.gen(function* () {
    const outcomes = new Map<string, Array<Exit.Exit<ProcessRef, unknown>>>(names.map((name) => [name, []]))
    for (const batch of Arr.chunksOf(names, Math.floor(MAX_CONCURRENT_REGISTRATIONS / attemptsPerName))) {
      const attempts = batch.flatMap((name) =>
        Array.from({ length: attemptsPerName }, (_, i) => ({ name, node: nodes[i % nodes.length]! }))
      )
      yield* Effect.forEach(attempts, ({ name, node }) =>
        Effect.map(Effect.exit(node.workers.register(name, Counter, { start: 0 })), (exit) => {
          outcomes.get(name)!.push(exit)
        }), { concurrency: "unbounded", discard: true })
    }
    return outcomes
  })

const makeRaceCase = (count: number, attemptsPerName: number): CaseBody =>
  function* (nodes, cluster) {
    const racedNames = numbered(count, (i) => `raced-${i}`)
    const outcomes = yield* raceToRegister(nodes, racedNames, attemptsPerName)
    for (const [name, exits] of outcomes) {
      yield* equal(exits.length, attemptsPerName, `answers for "${name}"`)
      yield* assertOneWinner(name, exits)
    }
    const sortedNames = [...racedNames].sort()
    for (const node of cluster.nodes()) {
      yield* eventuallyEqual(names(node), sortedNames, `"${node.id}" knows each name once`)
    }
    const processesByNode = yield* Effect.forEach(nodes, (node) =>
      Effect.map(childrenOf(node), (children) => children.filter(({ ref }) => ref.node === node.id)))
    yield* equal(processesByNode.flat().length, count, "processes that run")
  }

export const cases: ReadonlyArray<ConformanceCase> = [
  define(3, "[P3] [P7] concurrent whereisOrRegister calls from all nodes return one ref", function* (nodes) {
    const refs = yield* Effect.forEach(
      Array.from({ length: 60 }, (_, i) => nodes[i % 3]!),
      ({ workers }) => workers.whereisOrRegister("shared", Counter, { start: 0 }),
      { concurrency: "unbounded" }
    )
    for (const ref of refs) {
      yield* equal(ref, refs[0]!, "the refs")
    }
  }),

  define(
    3,
    "[P10] one of 100 concurrent registrations of a name succeeds, and 99 fail with its ref",
    makeRaceCase(1, 100)
  ),

  define(3, "[P15] one of 20 concurrent registrations succeeds for each of 200 names", makeRaceCase(200, 20)),

  define(
    3,
    "[P15] one of 100 concurrent registrations succeeds for each of 200 names",
    makeRaceCase(200, 100),
    { slow: true }
  ),

  define(
    3,
    "[P41] [P45] all nodes agree in the end on names that all register and unregister at once",
    function* (nodes) {
      yield* Effect.forEach(Array.from({ length: 90 }, (_, i) => i), (i) => {
        const { workers } = nodes[i % 3]!
        const name = `busy-${i % 10}`
        return Effect.andThen(
          Effect.exit(workers.register(name, Counter, { start: 0 })),
          Effect.exit(workers.unregister(name))
        )
      }, { concurrency: "unbounded", discard: true })
      for (let i = 0; i < 10; i++) yield* Effect.exit(nodes[2].workers.unregister(`busy-${i}`))
      // The case waits until every node has seen all unregistrations. Otherwise `whereisOrRegister` could return the
      // ref of a process that has already been deleted.
      for (const node of nodes) yield* eventuallyEqual(names(node), [], `names on ${node.id}`)
      yield* nodes[1].workers.whereisOrRegister("busy-0", Counter, { start: 0 })
      for (const node of nodes) yield* eventuallyEqual(names(node), ["busy-0"], `names on ${node.id}`)
    }
  )
]

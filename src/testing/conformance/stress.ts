/** Cases with many concurrent operations: races for names, restarts, changes from all nodes, and random sequences. */
import { Effect, Exit, Fiber } from "effect"
import { seededRandom } from "../../protocol/rules/random.ts"
import { callFails, check, equal, eventually, eventuallyEqual, fails, forkNow, show } from "./assertions.ts"
import {
  aliveIds,
  assertOneWinner,
  childrenOf,
  group,
  memberNames,
  names,
  numbered,
  type TestCluster,
  type TestNode,
  whereis
} from "./cluster.ts"
import type { ConformanceCase } from "./Harness.ts"
import { Counter, Permanent, Temporary, Workers } from "./sworms.ts"

const define = group("storms")

/** The tags of the errors that the public API documents. Any other error or defect fails a case in this file. */
const documentedErrors = new Set([
  "NameTaken",
  "NotRegistered",
  "Unregistered",
  "Unavailable",
  "StartFailed",
  "NotOwner",
  "InvalidInput",
  "HandoffError",
  "CallError"
])

/** Asserts that an operation finishes in time, with a result or a documented error. */
const assertTerminates = <A, E>(
  description: string,
  effect: Effect.Effect<A, E>
): Effect.Effect<Exit.Exit<A, unknown>, unknown> =>
  Effect.gen(function* () {
    const exit = yield* Effect.exit(Effect.timeout(effect, "25 seconds"))
    if (exit._tag === "Success") return exit
    const reason = exit.cause.reasons[0]
    const tag = reason?._tag === "Fail" ? (reason.error as { readonly _tag?: string })._tag : undefined
    yield* check(documentedErrors.has(tag ?? ""), `${description} ended with ${show(exit)}`)
    return exit
  })

/**
 * Reads a node's view of the registry: its entries, groups and process counts. All nodes must eventually have the same
 * view.
 */
const registryViewOf = (node: TestNode, nodes: ReadonlyArray<TestNode>): Effect.Effect<unknown> =>
  Effect.gen(function* () {
    const { count, entry, groups, members, registered } = node.workers.running()
    const refs = yield* registered
    const entries = yield* Effect.forEach(refs, ({ name }) => entry(name))
    const groupNames = yield* groups
    return {
      entries: entries.map((found) => found._tag === "Some" ? found.value : undefined),
      groups: yield* Effect.forEach(groupNames, (group) => Effect.map(members(group), (all) => [group, all])),
      counts: yield* Effect.forEach(nodes, ({ id }) => count(id)),
      total: yield* count()
    }
  })

/**
 * Waits until all nodes have the same view of the registry, and each process runs exactly once, on the node that the
 * registry lists for it.
 */
const awaitAgreement = (cluster: TestCluster): Effect.Effect<void, unknown> =>
  Effect.gen(function* () {
    const nodes = cluster.nodes()
    const runningNamesOn = (node: TestNode) =>
      Effect.map(childrenOf(node), (children) => children.map(({ ref }) => ref.name).sort())
    const doNodesAgree = Effect.gen(function* () {
      const views = yield* Effect.forEach(nodes, (node) => registryViewOf(node, nodes))
      if (new Set(views.map((view) => JSON.stringify(view))).size > 1) return false
      for (const node of nodes) {
        const localRefs = (yield* nodes[0]!.workers.running().registered).filter((ref) => ref.node === node.id)
        if (
          JSON.stringify(localRefs.map(({ name }) => name)) !== JSON.stringify(yield* runningNamesOn(node))
        ) return false
        if (localRefs.length !== (yield* node.workers.running().count(node.id))) return false
      }
      const allRefs = yield* nodes[0]!.workers.running().registered
      return allRefs.every((ref) => nodes.some(({ id }) => id === ref.node))
    })
    yield* Effect.catch(eventually(doNodesAgree, "all nodes agree"), (error) =>
      Effect.gen(function* () {
        const views = yield* Effect.forEach(
          nodes,
          (node) => Effect.all([registryViewOf(node, nodes), runningNamesOn(node), aliveIds(node)])
        )
        for (const view of views) yield* Effect.logError(JSON.stringify(view))
        return yield* Effect.fail(error)
      }))
    for (const ref of yield* nodes[0]!.workers.running().registered) {
      for (const node of nodes) {
        // The check is repeated until the responding node matches the registry. The process may still be moving,
        // because nodes have joined or left.
        const respondsFromListedNode = Effect.gen(function* () {
          return (yield* node.counter(ref.name).Where()) === (yield* whereis(node, ref.name))?.node
        })
        yield* eventually(
          respondsFromListedNode,
          `"${ref.name}", called from ${node.id}, answers where it is known to be`
        )
      }
    }
  })

/**
 * The state of a case that runs a seeded random sequence of operations. `started` counts the nodes that it has added.
 */
interface RandomWalk {
  readonly cluster: TestCluster
  readonly random: () => number
  readonly pick: <A>(all: ReadonlyArray<A>) => A
  started: number
}

const NAMES = Array.from({ length: 12 }, (_, i) => i < 8 ? `walk-${i}` : `walk-${i}@${"abcd"[i % 4]!}`)
const ALIASES = ["also-0", "also-1", "also-2"]
const GROUPS = ["g0", "g1"]

/** Picks a random operation on a random name for `node`. */
const pickOperation = (
  { cluster, pick, random }: RandomWalk,
  node: TestNode
): readonly [what: string, Effect.Effect<unknown, unknown>] => {
  const { workers } = node
  const name = pick(random() < 0.8 ? NAMES : ALIASES)
  const counter = workers.client(Counter, name, { timeout: "2 seconds" })
  const operations: ReadonlyArray<readonly [weight: number, what: string, Effect.Effect<unknown, unknown>]> = [
    [6, "register", workers.register(name, Counter, { start: 0 })],
    [3, "whereisOrRegister", workers.whereisOrRegister(name, Counter, { start: 0 })],
    [3, "unregister", workers.unregister(name)],
    [2, "alias", workers.alias(pick(ALIASES), name)],
    [2, "join", workers.join(pick(GROUPS), name)],
    [2, "leave", workers.leave(pick(GROUPS), name)],
    [2, "setMetadata", workers.setMetadata(name, Math.floor(random() * 100))],
    [1, "updateMetadata", workers.updateMetadata(name, () => node.id)],
    [3, "Increment", counter.Increment({ by: 1 })],
    [1, "Crash", counter.Crash()],
    [1, "StopNormally", counter.StopNormally()],
    [2, "move", node.handoff.move(Workers.key, name, pick(cluster.nodes()).id)],
    [1, "owner", workers.whereis(name, "owner")]
  ]
  let remainingWeight = random() * operations.reduce((sum, [weight]) => sum + weight, 0)
  const [, description, effect] = operations.find(([weight]) => (remainingWeight -= weight) < 0) ?? operations[0]!
  return [`${description} of "${name}" on ${node.id}`, effect]
}

/** Executes a random operation on a random node. The result is ignored if that node stops or is killed meanwhile. */
const runRandomOperation = (walk: RandomWalk): Effect.Effect<void, unknown> =>
  Effect.suspend(() => {
    const { cluster, pick } = walk
    const node = pick(cluster.nodes())
    const [description, effect] = pickOperation(walk, node)
    const awaitNodeGone = Effect.repeat(
      Effect.andThen(Effect.sleep(20), Effect.sync(() => cluster.nodes().includes(node))),
      {
        while: (isNodeRunning) => isNodeRunning
      }
    )
    return Effect.asVoid(Effect.raceFirst(assertTerminates(description, effect), awaitNodeGone))
  })

/** Starts, stops or kills a node. */
const changeMembership = (walk: RandomWalk): Effect.Effect<void, unknown> => {
  const { cluster, pick, random } = walk
  const nodes = cluster.nodes()
  if (nodes.length < 3 || (nodes.length < 4 && random() < 0.5)) {
    return Effect.asVoid(cluster.start(`w${walk.started++}`))
  }
  const victim = pick(nodes)
  return random() < 0.5 ? victim.stop : victim.kill
}

export const cases: ReadonlyArray<ConformanceCase> = [
  define(5, "[P15] one of 10 concurrent registrations succeeds for each of 200 names on five nodes", function* (nodes) {
    const racedNames = numbered(200, (i) => `raced-${i}`)
    const all = yield* Effect.forEach(racedNames, (name) =>
      Effect.forEach(
        Array.from({ length: 10 }, (_, i) => nodes[i % 5]!),
        ({ workers }) => Effect.exit(workers.register(name, Counter, { start: 0 })),
        { concurrency: "unbounded" }
      ), { concurrency: "unbounded" })
    for (const [i, exits] of all.entries()) yield* assertOneWinner(racedNames[i]!, exits)
    for (const node of nodes) yield* eventuallyEqual(names(node), [...racedNames].sort(), `names on ${node.id}`)
  }),

  define(2, "[P36] a name can be registered again after each of 100 crashes that ended it", function* ([a, b]) {
    let epoch = 0
    for (let i = 0; i < 100; i++) {
      const node = i % 2 === 0 ? a : b
      // The registration is retried while it fails. The previous iteration's caller may see the crash before the
      // registry has freed the name.
      yield* eventually(
        Effect.map(assertTerminates("register", node.workers.register("again@b", Temporary, { start: i })), (exit) => {
          if (exit._tag === "Failure") return false
          const hasHigherEpoch = exit.value.epoch > epoch
          epoch = exit.value.epoch
          return hasHigherEpoch
        }),
        `registration ${i}, above epoch ${epoch}`
      )
      yield* fails(node.workers.client(Temporary, "again@b").Crash(), { code: "Crashed" }, "a crash")
    }
  }, { needs: ["reliable"] }),

  define(2, "[P36] a process keeps its name on every node while it crashes and restarts 100 times", function* ([a, b]) {
    const options = { restartLimit: { max: 1000, within: "1 minute" } } as const
    const ref = yield* a.workers.register("restless@b", Permanent, { start: 1 }, options)
    const crashes = Effect.forEach(
      Array.from({ length: 100 }),
      () => callFails(a.workers.client(Permanent, "restless@b").Crash(), "Crashed", "a crash"),
      { discard: true }
    )
    const crashFiber = yield* forkNow(crashes)
    while (crashFiber.pollUnsafe() === undefined) {
      for (const node of [a, b]) {
        yield* fails(node.workers.register("restless@b", Permanent, { start: 2 }), { _tag: "NameTaken" }, node.id)
        yield* equal((yield* whereis(node, "restless@b"))?.node, "b", `whereis on ${node.id}`)
      }
    }
    yield* Fiber.join(crashFiber)
    const client = b.workers.client(Permanent, "restless@b")
    yield* equal(yield* client.Get(), 1, "its state, from its args")
    yield* check((yield* client.Epoch()) >= ref.epoch + 100, "each restart has an epoch of its own")
  }, { needs: ["reliable"] }),

  define(
    4,
    "[P45] [P120] four nodes that register, unregister and group the same names at once agree in the end",
    function* (nodes, cluster) {
      yield* Effect.forEach(Array.from({ length: 240 }, (_, i) => i), (i) => {
        const { workers } = nodes[i % 4]!
        const name = `h-${i % 8}`
        const operations: ReadonlyArray<Effect.Effect<unknown, unknown>> = [
          workers.register(name, Counter, { start: 0 }),
          workers.join("hammered", name),
          workers.unregister(name),
          workers.whereisOrRegister(name, Counter, { start: 0 }),
          workers.join("hammered", name),
          workers.leave("hammered", name)
        ]
        return assertTerminates(`operation ${i}`, operations[(i >>> 2) % operations.length]!)
      }, { concurrency: "unbounded", discard: true })
      yield* awaitAgreement(cluster)
      for (const node of nodes) {
        const all = yield* names(node)
        yield* check(
          (yield* memberNames(node, "hammered")).every((name) => all.includes(name)),
          "members are registered"
        )
      }
    }
  ),

  ...[1, 2].map((seed) =>
    define(
      3,
      `[P46] [P47] [P119] random operations with seed ${seed} all end, and then all nodes agree`,
      function* (_, cluster) {
        const random = seededRandom(seed)
        const pick = <A>(all: ReadonlyArray<A>): A => all[Math.floor(random() * all.length)]!
        const walk: RandomWalk = { cluster, random, pick, started: 0 }
        for (let round = 0; round < 8; round++) {
          const operations = Array.from({ length: 20 }, () => runRandomOperation(walk))
          const runningOperations = yield* forkNow(Effect.all(operations, { concurrency: 5, discard: true }))
          if (round % 2 === 1) yield* changeMembership(walk)
          yield* Fiber.join(runningOperations)
        }
        yield* awaitAgreement(cluster)
      },
      { needs: ["kill"] }
    )
  ),

  define(
    3,
    "[D4] every request to a node that dies meanwhile ends, with a result or a documented error",
    function* ([a, b, c]) {
      const heldNames = ["held-0@c", "held-1@c", "held-2@c", "held-3@c", "held-4@c"] as const
      for (const name of heldNames) {
        yield* a.workers.register(name, Counter, { start: 0 })
        yield* a.workers.join("held", name)
      }
      const requestsOf = (
        { handoff, id, workers }: TestNode
      ): ReadonlyArray<readonly [string, Effect.Effect<unknown, unknown>]> => {
        const [name, nameToUnregister, nameToMove, nameToAlias, slowName] = heldNames
        return [
          ["register", workers.register(`fresh-${id}@c`, Counter, { start: 0 })],
          ["whereisOrRegister", workers.whereisOrRegister("both@c", Counter, { start: 0 })],
          ["whereis", workers.whereis(name, "owner")],
          ["call", workers.client(Counter, name).Get()],
          ["slow call", workers.client(Counter, slowName).Slow({ millis: 60_000 })],
          ["cast", workers.cast(Counter, name, "Increment", { by: 1 })],
          ["ensure", workers.ensure(Counter, `ensured-${id}@c`, { start: 0 }).Get()],
          ["multicall", workers.multicall(Counter, "held", "Get", undefined)],
          ["publish", workers.publish(Counter, "held", "Increment", { by: 1 })],
          ["join", workers.join("late", name)],
          ["leave", workers.leave("held", name)],
          ["setMetadata", workers.setMetadata(name, 1)],
          ["updateMetadata", workers.updateMetadata(name, () => 1)],
          ["alias", workers.alias(`alias-${id}`, nameToAlias)],
          ["renew", workers.renew(name)],
          ["unregister", workers.unregister(nameToUnregister)],
          ["move there", handoff.move(Workers.key, name, "c")],
          ["move from there", handoff.move(Workers.key, nameToMove, id)],
          ["putMeta", workers.putMeta("key", 1)],
          ["explain", workers.explain(name)]
        ]
      }
      const runAllRequests = Effect.forEach(
        [...requestsOf(a), ...requestsOf(b)],
        ([description, effect]) => assertTerminates(description, effect),
        {
          concurrency: "unbounded",
          discard: true
        }
      )
      const requestsBeforeKill = yield* forkNow(runAllRequests)
      yield* c.kill
      const requestsAfterKill = yield* forkNow(runAllRequests)
      yield* Fiber.join(requestsBeforeKill)
      yield* Fiber.join(requestsAfterKill)
    },
    { needs: ["kill"] }
  )
]

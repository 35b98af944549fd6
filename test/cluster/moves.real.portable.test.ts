// Nightly only.
// Processes move while every node calls them, and nodes join, leave, restart or die. Each call is answered once or fails
// with a typed error, is executed at most once and in its caller's order, and nothing acknowledged is lost.
import { afterAll, assert, describe, it } from "@effect/vitest"
import { Deferred, Effect, Exit, Fiber, type Scope } from "effect"
import { currentRuntimeName } from "../../scripts/runtimes.ts"
import { seededRandom } from "../../src/protocol/rules/random.ts"
import { needing, onNode } from "../support/needs.ts"
import {
  type NeverCame,
  type NodeGone,
  same,
  seeEachOther,
  start,
  startMany,
  survivors,
  type TestNode,
  three,
  timeout_ms,
  waitUntil
} from "./harness.ts"
import { named } from "./load.ts"
import { keepWriting, moreLines, settleJournals, Written } from "./writers.ts"

/** All nodes are of one runtime. Node's test lasts longest. */
const ROUNDS = currentRuntimeName === "node" ? 2 : 1
const MOVES = 20 * ROUNDS

describe("[D12] moves, joins, leaves and a rolling restart under constant load", () => {
  it.live("answer each call once, run calls in order and at most once, and lose no acknowledged call", () => {
    const random = seededRandom(1)
    const pick = <A>(all: ReadonlyArray<A>): A => all[Math.floor(random() * all.length)]!
    const written = new Written([...named("plain", 12), ...named("kept", 4)])
    let nodes: ReadonlyArray<TestNode> = []
    let moved = 0

    const startOne = (id: string): Effect.Effect<TestNode, NodeGone | NeverCame, Scope.Scope> =>
      start(same, { id, join: nodes.slice(0, 2).map((node) => node.address()) })
    const join = (...ids: ReadonlyArray<string>) =>
      Effect.gen(function* () {
        const more = yield* Effect.forEach(ids, startOne, { concurrency: "unbounded" })
        nodes = [...nodes, ...more]
        yield* seeEachOther(nodes)
      })
    const leave = (...leaving: ReadonlyArray<TestNode>) =>
      Effect.gen(function* () {
        const ends = yield* Effect.forEach(leaving, ({ terminate }) => terminate, { concurrency: "unbounded" })
        nodes = nodes.filter((node) => !leaving.includes(node))
        for (const end of ends) assert.deepStrictEqual(end, { code: 0, signal: null })
        for (const node of leaving) assert.strictEqual(node.stderr(), "")
        yield* seeEachOther(nodes)
      })
    const move = Effect.suspend(() => {
      const moving = pick(nodes).ask("move", { name: pick(written.names), to: pick(nodes).id })
      return Effect.map(Effect.exit(moving), (exit) => void (moved += Exit.isSuccess(exit) ? 1 : 0))
    })
    const moves = (count: number) =>
      Effect.all(Array.from({ length: count }, () => move), { concurrency: 4, discard: true })
    return Effect.gen(function* () {
      yield* join("first")
      yield* join("second", "third")
      yield* nodes[0]!.ask("open", { names: written.names })
      const { stop } = yield* keepWriting(written, () => nodes)
      const both = { concurrency: "unbounded", discard: true } as const
      for (let round = 1; round <= ROUNDS; round++) {
        yield* Effect.all([join(`left-${round}`, `right-${round}`), moves(MOVES / ROUNDS / 2)], both)
        const [one, other] = shuffled(nodes, random) as [TestNode, TestNode]
        yield* Effect.all([leave(one, other), moves(MOVES / ROUNDS / 2)], both)
      }
      for (const node of nodes) {
        yield* moreLines(written, 50)
        yield* leave(node)
        yield* join(node.id)
      }
      yield* moreLines(written, 50)
      yield* stop
      assert.deepStrictEqual(yield* settleJournals(nodes, written), [])
      assert.isAbove(moved, MOVES / 3)
    })
  }, timeout_ms)
})

const MANY = 150
/** Enough processes that leaving takes a while. */
const LEAVING = 1000

describe("[D6] a node that is killed during moves, with callers on all other nodes", () => {
  const cases = [["as the source", ["source"]], ["as the target", ["target"]], [
    "as both source and target (two nodes)",
    ["source", "target"]
  ]] as const
  for (const [what, lost] of cases) {
    needing(onNode).live(
      `${what}: leaves one instance of each process, and loses nothing acknowledged`,
      () =>
        Effect.gen(function* () {
          const written = new Written(named("kept", MANY))
          const nodes = yield* startMany(lost.join("-"), 5)
          const [source, target, ...others] = nodes as [TestNode, TestNode, ...Array<TestNode>]
          yield* source.ask("open", { names: written.names })
          yield* settleJournals(nodes, written)
          const { stop } = yield* keepWriting(written, () => others)
          yield* moreLines(written, 2 * MANY)
          const own = (yield* source.ask("journals", {})).map(({ name }) => name)
          const quarter = Math.ceil(own.length / 4)
          const middle = yield* Deferred.make<void>()
          let moved = 0
          const moving = yield* Effect.forkScoped(Effect.forEach(own, (name) =>
            Effect.map(Effect.exit(source.ask("move", { name, to: target.id })), (exit) => {
              if (Exit.isSuccess(exit) && ++moved === quarter) Deferred.doneUnsafe(middle, Effect.void)
            }), { concurrency: 8 }))
          yield* Deferred.await(middle)
          const victims = nodes.filter((node) =>
            lost.some((one) => node === { source, target }[one])
          )
          yield* Effect.all(victims.map(({ kill }) => kill), { concurrency: "unbounded" })
          assert.isBelow(moved, own.length, "moves were under way")
          const rest = nodes.filter((node) => !victims.includes(node))
          yield* seeEachOther(rest)
          yield* Fiber.interrupt(moving)
          yield* moreLines(written, 2 * MANY)
          yield* stop
          assert.deepStrictEqual(yield* settleJournals(rest, written), [])
        }),
      timeout_ms
    )
  }
})

describe("[D6] a node that is killed while it leaves, with groups of processes in transfer", () => {
  needing(onNode).live(
    "leaves one instance of each process, and loses nothing acknowledged",
    () =>
      Effect.gen(function* () {
        const written = new Written(named("kept", LEAVING))
        const others = yield* startMany("stays", 3)
        yield* others[0]!.ask("open", { names: written.names })
        const { stop } = yield* keepWriting(written, () => others)
        // leaving is quick: if the node had left before it was frozen, the test tries again
        let isCaught = false
        for (let attempt = 1; attempt <= 5 && !isCaught; attempt++) {
          const leaver = yield* start(three[attempt % 3]!, { id: `leaves-${attempt}`, join: [others[0]!.address()] })
          yield* seeEachOther([...others, leaver])
          const isThere = ({ length }: ReadonlyArray<unknown>): boolean => length > LEAVING / 8
          yield* waitUntil("it has its share", Effect.map(leaver.ask("journals", {}), isThere))
          yield* moreLines(written, LEAVING)
          const own = new Set((yield* leaver.ask("journals", {})).map(({ name }) => name))
          const leaving = yield* Effect.forkScoped(leaver.terminate)
          yield* waitUntil(
            "some have moved",
            Effect.map(
              others[0]!.ask("listed", {}),
              (refs) => refs.some(({ name, node }) => own.has(name) && node !== leaver.id)
            )
          )
          isCaught = (yield* leaver.kill).signal === "SIGKILL"
          yield* Fiber.await(leaving)
          yield* seeEachOther(others)
          yield* moreLines(written, LEAVING)
        }
        yield* stop
        assert.isTrue(isCaught, "moves were under way")
        assert.deepStrictEqual(yield* settleJournals(others, written), [])
      }),
    timeout_ms
  )
})

/** All of them, in an order of chance. */
const shuffled = <A>(all: ReadonlyArray<A>, random: () => number): ReadonlyArray<A> =>
  all.map((one) => [random(), one] as const).sort(([a], [b]) => a - b).map(([, one]) => one)

afterAll(() => assert.deepStrictEqual(survivors(), [], "processes left behind"))

// The example of Swarm's README: each of its functions, and each message that its worker handles.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Option } from "effect"
import { TestCluster } from "@sworm/sworm/testing"
import { withNodeNames } from "../../examples/workers/demo.ts"
import {
  callFoos,
  callWorker,
  castWorker,
  getFoos,
  getWorker,
  publishFoos,
  startWorker
} from "../../examples/workers/listener.ts"
import { DELAY, Worker, WorkerLayer, Workers } from "../../examples/workers/worker.ts"

const App = Workers.layer.pipe(Layer.provide(WorkerLayer))
const names = ["worker-1", "worker-2", "worker-3", "worker-4", "worker-5", "worker-6"]

type Cluster = TestCluster.Cluster<Workers>

/** Runs a test on these nodes. `lines` has the output of the workers so far. */
const withWorkers = (
  nodes: ReadonlyArray<string>,
  test: (cluster: Cluster, lines: ReadonlyArray<string>) => Generator<Effect.Effect<unknown, unknown>, void, never>
): Promise<void> => {
  const lines: Array<string> = []
  const program = withNodeNames(App, (line) => lines.push(line.trim()))
  return TestCluster.run(program, { nodes }, (cluster) => test(cluster, lines))
}

const untilSaid = (cluster: Cluster, node: string, name: string, text: string) =>
  cluster.eventually(cluster.on(node, callWorker(name)), ({ said }) => said.includes(text))

const namesOf = (refs: ReadonlyArray<{ readonly name: string }>) => refs.map(({ name }) => name)

describe("examples/workers", () => {
  it("start_worker, get_worker, get_foos: a worker can be found from every node, and its name is taken once", () =>
    withWorkers(["a", "b", "c"], function* (cluster) {
      const refs = yield* cluster.on("a", Effect.forEach(names, startWorker))
      for (const node of cluster.nodes) {
        for (const ref of refs) assert.deepStrictEqual(yield* cluster.on(node, getWorker(ref.name)), Option.some(ref))
        assert.deepStrictEqual(namesOf(yield* cluster.on(node, getFoos)), names)
        assert.isTrue(Option.isNone(yield* cluster.on(node, getWorker("nobody"))))
        const taken = yield* Effect.flip(cluster.on(node, startWorker("worker-1")))
        assert.strictEqual(taken._tag, "NameTaken")
      }
      assert.isAbove(new Set(refs.map(({ node }) => node)).size, 1, "they are on several nodes")
    }))

  it("call_worker and cast_worker reach a worker from every node", () =>
    withWorkers(["a", "b"], function* (cluster, lines) {
      yield* cluster.on("a", startWorker("worker-1"))
      for (const node of cluster.nodes) {
        const { delay, name } = yield* cluster.on(node, callWorker("worker-1"))
        assert.strictEqual(name, "worker-1")
        assert.isAtLeast(delay, DELAY.min)
        assert.isAtMost(delay, DELAY.max)
        assert.isTrue(yield* cluster.on(node, castWorker("worker-1", `cast from ${node}`)))
        yield* untilSaid(cluster, node, "worker-1", `cast from ${node}`)
        assert.isFalse(yield* cluster.on(node, castWorker("nobody", "nothing")))
        const missing = yield* Effect.flip(cluster.on(node, callWorker("nobody")))
        assert.strictEqual(missing._tag === "CallError" && missing.reason, "NotRegistered")
      }
      yield* cluster.eventually(cluster.on("a", callWorker("worker-1")), (now) => now.hellos > 1)
      assert.isAbove(lines.filter((line) => line.endsWith("worker-1 says hi!")).length, 1)
    }))

  it("publish_foos reaches every member, and call_foos filters failures", () =>
    withWorkers(["a", "b"], function* (cluster) {
      yield* cluster.on("a", Effect.forEach(names, startWorker))
      assert.strictEqual(yield* cluster.on("b", publishFoos("the news")), names.length)
      for (const name of names) yield* untilSaid(cluster, "a", name, "the news")
      assert.deepStrictEqual(namesOf(yield* cluster.on("b", callFoos)), names)

      yield* cluster.client(Workers, "b").client(Worker, "worker-2").Mute()
      const muted = yield* Effect.flip(cluster.on("b", callWorker("worker-2")))
      assert.strictEqual(muted._tag, "Muted")
      for (const node of cluster.nodes) {
        assert.deepStrictEqual(namesOf(yield* cluster.on(node, callFoos)), names.filter((name) => name !== "worker-2"))
      }
    }))

  it("a crash loses no timer or group, and the `stop` hook gets the reason", () =>
    withWorkers(["a", "b"], function* (cluster, lines) {
      const { epoch } = yield* cluster.on("a", startWorker("worker-1"))
      const worker = cluster.client(Workers, "b").client(Worker, "worker-1")
      const at = (what: string) => lines.findLastIndex((line) => line.endsWith(`worker-1 ${what}`))
      yield* worker.Remind({ text: "the reminder", after: 500 })
      assert.strictEqual((yield* Effect.flip(worker.Crash())).reason, "Crashed")
      yield* untilSaid(cluster, "b", "worker-1", "the reminder")
      assert.isAbove(at("says the reminder"), at("stops here: Crashed"))
      assert.isAtLeast(at("stops here: Crashed"), 0)
      assert.isAbove(Option.getOrThrow(yield* cluster.on("b", getWorker("worker-1"))).epoch, epoch)
      for (const node of cluster.nodes) assert.deepStrictEqual(namesOf(yield* cluster.on(node, getFoos)), ["worker-1"])
      yield* cluster.eventually(cluster.on("b", callWorker("worker-1")), ({ hellos }) => hellos > 0)
    }))

  it("handoff: a leaving node's workers keep their delay, state, timers and group", () =>
    withWorkers(["a", "b", "c"], function* (cluster, lines) {
      yield* cluster.on("a", Effect.forEach(names, startWorker))
      for (const name of names) {
        yield* cluster.client(Workers, "a").client(Worker, name).Say({ text: `I am ${name}` })
        yield* cluster.eventually(cluster.on("a", callWorker(name)), ({ hellos }) => hellos > 0)
      }
      const before = yield* cluster.on("a", callFoos)
      const moving = before.filter(({ node }) => node === "c")
      assert.isAbove(moving.length, 0, "some are on c")
      for (const { name } of moving) {
        yield* cluster.client(Workers, "a").client(Worker, name).Remind({ text: "reminder", after: 100 })
      }
      yield* cluster.stop("c")
      for (const { delay, hellos, name } of before) {
        // a moved worker sets no timer: its timer has moved along
        yield* cluster.eventually(cluster.on("b", callWorker(name)), (now) => now.hellos > hellos)
        const now = yield* cluster.on("b", callWorker(name))
        assert.strictEqual(now.delay, delay, name)
        assert.strictEqual(now.said[0], `I am ${name}`)
        assert.notStrictEqual(now.node, "c")
      }
      for (const { name } of moving) {
        yield* untilSaid(cluster, "b", name, "reminder")
        assert.include(lines, `[c] ${name} stops here: Moved`)
      }
      assert.deepStrictEqual(namesOf(yield* cluster.on("b", getFoos)), names)
    }))

  it("resolve_conflict: after a partition one instance is left, with the state of both", () =>
    withWorkers(["a", "b"], function* (cluster) {
      yield* cluster.on("a", Effect.forEach(names, startWorker))
      yield* cluster.on("a", publishFoos("before"))
      for (const name of names) yield* untilSaid(cluster, "a", name, "before")

      yield* cluster.partition(["a"], ["b"])
      for (const side of cluster.nodes) {
        const foos = cluster.on(side, getFoos)
        yield* cluster.eventually(foos, (refs) => refs.filter(({ node }) => node === side).length === names.length)
        assert.strictEqual(yield* cluster.on(side, publishFoos(`on ${side}`)), names.length)
        for (const name of names) yield* untilSaid(cluster, side, name, `on ${side}`)
      }

      yield* cluster.heal
      const texts = ["before", "on a", "on b"]
      for (const name of names) {
        const both = Effect.all([cluster.on("a", callWorker(name)), cluster.on("b", callWorker(name))])
        yield* cluster.eventually(both, ([a, b]) => a.node === b.node && texts.every((text) => b.said.includes(text)))
        assert.sameMembers([...(yield* cluster.on("b", callWorker(name))).said], texts, "nothing twice")
      }
      for (const node of cluster.nodes) assert.deepStrictEqual(namesOf(yield* cluster.on(node, getFoos)), names)
      // the timer of the surviving copy continues
      for (const { hellos, name } of yield* cluster.on("a", callFoos)) {
        yield* cluster.eventually(cluster.on("a", callWorker(name)), (now) => now.hellos > hellos)
      }
    }))
})

// The example of Swarm.DynamicSupervisor's README: restarts under the same name, and in the same groups.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Option } from "effect"
import { TestCluster } from "@sworm/sworm/testing"
import { crash, getFoos, hellos, startWorker, whereis } from "../../examples/dynamic-supervisor/example-usage.ts"
import { MySupervisor, startChild, WorkerLayer } from "../../examples/dynamic-supervisor/supervisor.ts"

const App = MySupervisor.layer.pipe(Layer.provide(WorkerLayer))
const names = ["worker-1", "worker-2", "worker-3", "worker-4"]
const nodes = ["a", "b"]

describe("examples/dynamic-supervisor", () => {
  it("start_child: the name belongs to its worker on every node", () =>
    TestCluster.run(App, { nodes }, function* (cluster) {
      const ref = yield* cluster.on("a", startChild("worker-1"))
      assert.deepStrictEqual(yield* cluster.on("b", whereis("worker-1")), Option.some(ref))
      const taken = yield* Effect.flip(cluster.on("b", startChild("worker-1")))
      assert.strictEqual(taken._tag === "NameTaken" && taken.ref.epoch, ref.epoch)
      assert.deepStrictEqual(yield* cluster.on("b", getFoos), [], "in no group unless it is put there")
    }))

  it("after a crash, the worker runs again under its name, and is still in its group", () =>
    TestCluster.run(App, { nodes }, function* (cluster) {
      yield* cluster.on("a", Effect.forEach(names, startWorker))
      for (const name of names) {
        const before = Option.getOrThrow(yield* cluster.on("b", whereis(name)))
        assert.strictEqual(yield* cluster.on("b", crash(name)), "Crashed")
        yield* cluster.eventually(cluster.on("b", hellos(name)), (count) => count > 0)
        for (const node of cluster.nodes) {
          yield* cluster.eventually(cluster.on(node, whereis(name)), Option.exists(({ epoch }) => epoch > before.epoch))
          assert.deepStrictEqual(yield* cluster.on(node, getFoos), names)
        }
      }
    }))

  it("a worker that crashes too often fails permanently and leaves its name and group, without an effect on others", () =>
    TestCluster.run(App, { nodes }, function* (cluster) {
      yield* cluster.on("a", Effect.forEach(names, startWorker))
      const supervisor = cluster.client(MySupervisor, "b")
      const crashing = Effect.andThen(cluster.on("b", crash("worker-2")), supervisor.givenUp)
      yield* cluster.eventually(crashing, (all) => all.length > 0)
      yield* cluster.eventually(cluster.on("b", whereis("worker-2")), Option.isNone)
      const others = names.filter((name) => name !== "worker-2")
      assert.deepStrictEqual(yield* cluster.on("b", getFoos), others)
      assert.deepStrictEqual((yield* supervisor.running().registered).map(({ name }) => name), others)
      yield* cluster.on("b", startWorker("worker-2"))
      assert.deepStrictEqual(yield* cluster.on("b", getFoos), names)
    }))

  it("after the loss of a node, all workers run on the other, and are still in their group", () =>
    TestCluster.run(App, { nodes }, function* (cluster) {
      const refs = yield* cluster.on("a", Effect.forEach(names, startWorker))
      assert.isTrue(refs.some(({ node }) => node === "b"), "some are on b")
      yield* cluster.kill("b")
      for (const name of names) {
        assert.strictEqual(yield* cluster.nodeOf(MySupervisor, name), "a")
        yield* cluster.eventually(cluster.on("a", hellos(name)), (count) => count > 0)
      }
      assert.deepStrictEqual(yield* cluster.on("a", getFoos), names)
    }))
})

/** Tests the forms that a test on `TestCluster` can have. */
import { expect, it } from "@effect/vitest"
import { Deferred, Effect, Fiber, Layer } from "effect"
import { TestCluster } from "@sworm/sworm/testing"

const alone = { nodes: ["a"] }

it.effect("runEffect fits it.effect, whose TestClock doesn't hold up the cluster", () =>
  TestCluster.runEffect(Layer.empty, {}, function* (cluster) {
    yield* cluster.stop("b")
    expect(cluster.nodes).toEqual(["a", "c"])
  }))

it.effect("runEffect starts a cluster for each execution, and fails with the report", () =>
  Effect.gen(function* () {
    let runCount = 0
    const test = TestCluster.runEffect(Layer.empty, alone, () => Effect.fail(`run ${++runCount}`))
    const error = yield* Effect.flip(Effect.retry(test, { times: 1 }))
    expect(error.message).toMatch(/^run 2\nBackend "gossip", seed 1/)
  }))

it.effect("An interruption of runEffect ends the test, and waits for its finalizers and those of the nodes", () =>
  Effect.gen(function* () {
    const [released, started] = [[] as Array<string>, yield* Deferred.make<void>()]
    const resource = (name: string) => Effect.addFinalizer(() => Effect.sync(() => released.push(name)))
    const test = TestCluster.runEffect(Layer.effectDiscard(resource("node")), alone, function* (cluster) {
      yield* resource("test")
      yield* Deferred.succeed(started, undefined)
      yield* cluster.advance("1000 days")
    })
    const fiber = yield* Effect.forkChild(test)
    yield* Deferred.await(started)
    yield* Fiber.interrupt(fiber)
    expect(released).toEqual(["test", "node"])
  }))

it("A body may return an effect", async () => {
  const nodes = await TestCluster.run(Layer.empty, {}, (cluster) => Effect.map(cluster.kill("a"), () => cluster.nodes))
  expect(nodes).toEqual(["b", "c"])
})

it.each([
  ["function", async () => await Promise.reject(new Error("a misleading error"))],
  ["generator", async function* () {}]
])(
  "An async %s as a body gets advice",
  (_, body) =>
    expect(TestCluster.run(Layer.empty, alone, body as never)).rejects.toThrow("write yield* instead of await")
)

// [H23] A failover must not overlook a slow member that has the state, nor wait too long for one that has none.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { TIMEOUT_MS } from "../../support.ts"

const Counter = Process.make("Counter", {
  state: Schema.Int,
  protocol: [Rpc.make("Add", { success: Schema.Int })],
  snapshot: "eachCall"
})
class Counters extends Sworm.Service<Counters>()("Counters", { processes: [Counter], durable: false }) {}
const Live = Layer.provide(
  Counters.layer,
  Counters.toLayer(Counter, {
    init: () => Effect.succeed(0),
    handlers: { Add: (_, { state }) => Ref.updateAndGet(state, (n) => n + 1) }
  })
)

describe("on etcd without a database, a failover", { timeout: TIMEOUT_MS }, () => {
  const options = { backend: "etcd", database: false } as const
  const registerOnC = (counters: Counters["Service"]) =>
    Effect.map(
      Effect.forEach(Array(40).keys(), (n) => counters.register(`counter-${n}`, Counter, {})),
      (refs) => refs.flatMap(({ name, node }) => node === "c" ? [name] : [])
    )
  const addToAll = (counters: Counters["Service"], names: ReadonlyArray<string>) =>
    Effect.forEach(names, (name) => counters.client(Counter, name).Add(), { concurrency: "unbounded" })

  it("waits for a stalled replica", () =>
    TestCluster.run(Live, options, function* (cluster) {
      const counters = cluster.client(Counters, "a")
      const names = yield* registerOnC(counters)
      yield* addToAll(counters, names)
      yield* cluster.kill("c")
      const waitingCalls = yield* Effect.forkChild(addToAll(counters, names))
      // The new node takes over processes whose replica is "b". That replica stalls while the lease of "c" ends.
      yield* Effect.forkChild(cluster.add("d"))
      yield* cluster.advance("9500 millis")
      assert.isUndefined(waitingCalls.pollUnsafe())
      cluster.world.hold("b", true)
      yield* cluster.advance("2500 millis")
      cluster.world.hold("b", false)
      assert.deepStrictEqual(yield* Fiber.join(waitingCalls), names.map(() => 2))
    }))

  it("ends before the calls time out, although another host is cut off and keeps its lease", () =>
    TestCluster.run(Live, options, function* (cluster) {
      const counters = cluster.client(Counters, "a")
      yield* cluster.add("d")
      const namesOnC = yield* registerOnC(counters)
      yield* addToAll(counters, namesOnC)
      yield* cluster.advance("1 second")
      const names = yield* Effect.filter(
        namesOnC,
        (name) => Effect.map(counters.explain(name), ({ keptBy }) => !keptBy.includes("b"))
      )
      assert.isNotEmpty(names)
      yield* cluster.partition(["b"], ["a", "c", "d"])
      yield* cluster.kill("c")
      assert.deepStrictEqual(yield* addToAll(counters, names), names.map(() => 2))
      yield* cluster.heal
    }))
})

// [H23] A call is acknowledged before other nodes know its replica, so a failover must not overlook a slow member.
import { assert, it } from "@effect/vitest"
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

it(
  "a failover waits for a stalled replica that etcd doesn't list yet",
  { timeout: TIMEOUT_MS },
  () =>
    TestCluster.run(Live, { backend: "etcd", database: false }, function* (cluster) {
      const counters = cluster.client(Counters, "a")
      const refs = yield* Effect.forEach(Array(40).keys(), (n) => counters.register(`counter-${n}`, Counter, {}))
      const names = refs.flatMap(({ name, node }) => node === "c" ? [name] : [])
      const addToAll = Effect.forEach(names, (name) => counters.client(Counter, name).Add(), {
        concurrency: "unbounded"
      })
      yield* cluster.partition(["c"], ["database"])
      yield* addToAll
      yield* cluster.kill("c")
      yield* cluster.heal
      const waitingCalls = yield* Effect.forkChild(addToAll)
      // The new node takes over processes whose replica is "b". That replica stalls while the lease of "c" ends.
      yield* Effect.forkChild(cluster.add("d"))
      yield* cluster.advance("9500 millis")
      assert.isUndefined(waitingCalls.pollUnsafe())
      cluster.world.hold("b", true)
      yield* cluster.advance("2500 millis")
      cluster.world.hold("b", false)
      assert.deepStrictEqual(yield* Fiber.join(waitingCalls), names.map(() => 2))
    })
)

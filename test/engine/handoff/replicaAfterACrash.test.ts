/** Tests the graceful leave of a node that has the only replica of a process whose node has just crashed. */
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { expect, it } from "vitest"
import { Placement, Process, Sworm } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { variants } from "../../support/variants.ts"
import { steer, TIMEOUT_MS } from "../support.ts"

const protocol = [Rpc.make("Add", { success: Schema.Int })] as const
const Counter = Process.make("Counter", { state: Schema.Int, snapshot: "eachCall", protocol })

const cases = (["gossip", "etcd"] as const).flatMap((backend) =>
  [steer, Placement.keepMajority(steer)].flatMap((placement) =>
    [0, 5000].map((afterMs) => ({ backend, placement, afterMs, killed: ["d"] }))
  )
)
// The first node that the replica tries has crashed as well, a little later.
cases.push({ backend: "etcd", placement: steer, afterMs: 3000, killed: ["d", "b"] })

it.each(variants(cases))(
  "the state survives a leave $afterMs ms after the crash, on $backend with $placement.name",
  ({ afterMs, backend, killed, placement }) => {
    class Counters extends Sworm.Service<Counters>()("Counters", { processes: [Counter], durable: false, placement }) {}
    const handlers = Counters.toLayer(Counter, {
      init: () => Effect.succeed(0),
      handlers: { Add: (_, { state }) => Ref.updateAndGet(state, (count) => count + 1) }
    })
    const options = { backend, database: false, nodes: ["a", "b", "c", "d"] }
    return TestCluster.run(Layer.provide(Counters.layer, handlers), options, function* (cluster) {
      // The placement puts this process on "d", and its replica on "a".
      const counter = cluster.client(Counters, "c").ensure(Counter, "one@d", {})
      yield* counter.Add()
      for (const node of killed) yield* Effect.andThen(cluster.kill(node), cluster.advance(afterMs))
      yield* cluster.stop("a")
      expect(yield* counter.Add()).toBe(2)
    })
  },
  TIMEOUT_MS
)

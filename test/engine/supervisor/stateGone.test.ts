/** The details of a process say if a restart would erase its state, and its history says if a failover has. */
import { expect, it } from "@effect/vitest"
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Membership, Process, Sworm } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { nodeInternalsOf } from "../../../src/services/inspection/nodeInternals.ts"

it.each(
  [
    [false, 1, true],
    [{ every: "1 hour" }, 1, true],
    ["eachCall", 2, false]
  ] as const
)("with snapshot: %j, the count after a kill is %i, and the state is gone: %s", (snapshot, count, isGone) => {
  const protocol = [Rpc.make("Add", { success: Schema.Int })] as const
  const Counter = Process.make("Counter", { state: Schema.Int, snapshot, protocol })
  class Counters extends Sworm.Service<Counters>()("Counters", { processes: [Counter], durable: false }) {}
  const program = Layer.provide(
    Counters.layer,
    Counters.toLayer(Counter, {
      init: () => Effect.succeed(0),
      handlers: { Add: (_, { state }) => Ref.updateAndGet(state, (n) => n + 1) }
    })
  )
  const add = Counters.use((counters) => counters.ensure(Counter, "x", {}).Add())
  const explain = Counters.use((counters) => counters.explain("x"))
  return TestCluster.run(program, {}, function* (cluster) {
    yield* cluster.on("a", add)
    const details = Membership.Membership.use((membership) => nodeInternalsOf(membership)!.details("Counters", "x"))
    expect((yield* cluster.on("a", details))!.restart).toBe(isGone ? "erases state" : "keeps state")
    const { node } = (yield* cluster.on("a", explain)).holder!
    const survivor = node === "a" ? "b" : "a"
    yield* Effect.andThen(cluster.kill(node), cluster.advance("30 seconds"))
    expect(yield* cluster.on(survivor, add)).toBe(count)
    const { history } = yield* cluster.on(survivor, explain)
    expect(history.some(({ what }) => what.includes("its state is gone"))).toBe(isGone)
  })
})

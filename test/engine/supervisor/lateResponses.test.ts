/** A handler that ends between the failure of its process and its own interruption must not acknowledge its change. */
import { expect, it } from "@effect/vitest"
import { Process, Sworm } from "@sworm/sworm"
import { Deferred, Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { EngineCluster } from "../engineCluster.ts"

it.each([undefined, { every: 100 }, "eachCall"] as const)(
  "a handler that finishes after its process has failed doesn't acknowledge its call (snapshot: %j)",
  async (snapshot) => {
    const gate = Deferred.makeUnsafe<void>()
    const Counter = Process.make("Counter", {
      state: Schema.Int,
      protocol: [Rpc.make("Add"), Rpc.make("AddLater"), Rpc.make("Crash")],
      snapshot,
      restartLimit: { max: 0, within: "1 minute" }
    })
    class Counters extends Sworm.Service<Counters>()("Counters", { processes: [Counter] }) {}
    const CounterLive = Counters.toLayer(Counter, {
      init: () => Effect.succeed(0),
      handlers: {
        Add: (_, { state }) => Ref.update(state, (count) => count + 1),
        AddLater: (_, { state }) => Effect.andThen(Deferred.await(gate), Ref.update(state, (count) => count + 1)),
        Crash: () => Effect.die("boom")
      }
    })
    const app = { service: Counters, layer: Layer.provide(Counters.layer, CounterLive) }
    const cluster = new EngineCluster(app)
    await cluster.form("a")
    for (const name of ["x", "y"]) await cluster.get("a", (counters) => counters.register(name, Counter, {}))
    await cluster.get("a", (counters) => counters.link({ strategy: "one_for_all", names: ["x", "y"] }))
    await cluster.pass(1000)
    const call = (name: string, tag: "Add" | "AddLater" | "Crash", afterwards: Effect.Effect<unknown> = Effect.void) =>
      cluster.begin("a", (counters) =>
        counters.client(Counter, name)[tag]().pipe(
          Effect.match({ onSuccess: () => "acknowledged", onFailure: ({ reason }) => reason }),
          Effect.ensuring(afterwards)
        ))

    const running = call("x", "AddLater")
    call("x", "Add", Deferred.succeed(gate, undefined))
    await cluster.pass(50)
    call("y", "Crash")
    expect(await cluster.ended(running)).toMatchObject({ value: "OutcomeUnknown" })
  }
)

// A call that moves with its process reads the target's replies like any other call.
import { expect, it } from "@effect/vitest"
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Handoff, Process, Sworm } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { steer } from "../support.ts"

const Tab = Process.make("Tab", {
  state: Schema.Int,
  protocol: [Rpc.make("Add", { success: Schema.Int }), Rpc.make("Close")]
})

it.each([["gossip", false], ["postgres", true]] as const)(
  "on %s, ensure retries a call that has waited during a move behind a call that stops the process",
  (backend, durable) => {
    class Tabs extends Sworm.Service<Tabs>()("Tabs", { processes: [Tab], durable, placement: steer }) {}
    const TabLayer = Tabs.toLayer(Tab, {
      init: () => Effect.as(Effect.sleep(50), 0),
      handlers: { Add: (_, { state }) => Ref.updateAndGet(state, (count) => count + 1), Close: (_, self) => self.stop }
    })
    return TestCluster.run(Layer.provide(Tabs.layer, TabLayer), { backend }, function* (cluster) {
      const tab = cluster.client(Tabs, "a").ensure(Tab, "one@a", {})
      yield* Effect.andThen(tab.Add(), cluster.advance("3 seconds"))
      yield* Effect.forkScoped(cluster.on("a", Handoff.Handoff.use((handoff) => handoff.move("Tabs", "one@a", "b"))))
      yield* Effect.forkScoped(Effect.delay(tab.Close(), 20))
      expect(yield* Effect.delay(tab.Add(), 21)).toBe(1)
    })
  }
)

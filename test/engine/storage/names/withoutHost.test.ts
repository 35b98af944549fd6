// A durable name after its last host has stopped hosting it.
import { assert, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { Memory, NameStore, Process, Registry, Sworm } from "@sworm/sworm"
import { itVirtual } from "../../../support/virtualTime.ts"
import { EngineCluster, failureOf } from "../../engineCluster.ts"

const Lamp = Process.make("Lamp", { protocol: [] })
class Lamps extends Sworm.Service<Lamps>()("Lamps", { processes: [Lamp], durable: true }) {}
const host = Layer.provide(Lamps.layer, Lamps.toLayer(Lamp, { init: () => Effect.void, handlers: {} }))

itVirtual(
  "unregistering a durable name fails, and deletes nothing, until a host can store the deletion",
  () =>
    Effect.gen(function* () {
      yield* Effect.provide(Effect.flatMap(Lamps, (lamps) => lamps.register("hall", Lamp, {})), host)
      const unregister = (yield* Registry.Registry).unregister("Lamps", "hall")
      assert.include((yield* Effect.flip(unregister)).message, 'no node that hosts "Lamps" is available')
      const stored = (yield* NameStore.NameStore).list("Lamps", { limit: 1 })
      assert.lengthOf(yield* stored, 1)
      yield* Effect.provide(unregister, host)
      assert.isEmpty(yield* stored)
    }).pipe(Effect.provide(Layer.provideMerge(Memory.layer, NameStore.layerMemory)))
)

it("unregistering a durable name fails, and deletes nothing, while all hosts are dead", async () => {
  const cluster = new EngineCluster((id) => ({ service: Lamps, layer: id === "caller" ? Lamps.layerClient : host }), {
    names: NameStore.makeMemory()
  })
  cluster.start("a", "caller")
  await cluster.until("the caller knows the host", () => cluster.candidates("caller").length > 0)
  await cluster.get("caller", (lamps) => lamps.register("hall", Lamp, {}))
  cluster.world.crash("a")
  await cluster.until("the host is dead", () => cluster.status("caller", "a") === "dead")
  assert.strictEqual(failureOf(await cluster.ask("caller", (lamps) => lamps.unregister("hall"))), "Unavailable")
  cluster.start("b")
  await cluster.until("it runs again", () => cluster.whereis("caller", "hall") === "b")
})

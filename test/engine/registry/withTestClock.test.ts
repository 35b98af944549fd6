// A program's own tests with `TestClock`: nothing that needs no time waits for the clock.
import { assert, it } from "@effect/vitest"
import { Effect, Layer, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Memory, Process, Sworm } from "@sworm/sworm"

const Egg = Process.make("Egg", { protocol: [Rpc.make("Look", { success: Schema.String })] })
const implementation = { init: () => Effect.void, handlers: { Look: () => Effect.succeed("raw") } }
class Kitchen extends Sworm.Service<Kitchen>()("Kitchen", { processes: [Egg] }) {}
class Pantry extends Sworm.Service<Pantry>()("Pantry", { processes: [Egg], names: "durable" }) {}

const kitchen = Kitchen.layer.pipe(Layer.provide(Kitchen.toLayer(Egg, implementation)))
const pantry = Pantry.layer.pipe(Layer.provide(Pantry.toLayer(Egg, implementation)))
const App = Layer.merge(kitchen, pantry).pipe(Layer.provide(Memory.layerTest))

it.effect("names can be registered, called and unregistered while the test's clock stands still", () =>
  Effect.gen(function* () {
    for (const eggs of [yield* Kitchen, yield* Pantry]) {
      yield* eggs.register("one", Egg, {})
      assert.strictEqual(yield* eggs.client(Egg, "one").Look(), "raw")
      yield* eggs.unregister("one")
      assert.strictEqual((yield* Effect.flip(eggs.client(Egg, "one").Look())).reason, "NotRegistered")
    }
  }).pipe(Effect.provide(App)))

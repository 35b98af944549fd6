// A program's own tests with `TestClock`: nothing that needs no time waits for the clock.
import { assert, it } from "@effect/vitest"
import { Effect, Fiber, Latch, Layer, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Memory, Process, SnapshotStore, Sworm } from "@sworm/sworm"

const Egg = Process.make("Egg", { protocol: [Rpc.make("Look", { success: Schema.String })] })
const implementation = { init: () => Effect.void, handlers: { Look: () => Effect.succeed("raw") } }
class Kitchen extends Sworm.Service<Kitchen>()("Kitchen", { processes: [Egg], durable: false }) {}
class Pantry extends Sworm.Service<Pantry>()("Pantry", { processes: [Egg], durable: true }) {}

const kitchen = Kitchen.layer.pipe(Layer.provide(Kitchen.toLayer(Egg, implementation)))
const pantry = Pantry.layer.pipe(Layer.provide(Pantry.toLayer(Egg, implementation)))
const App = Layer.merge(kitchen, pantry).pipe(Layer.provide(Memory.layerTest), Layer.provide(SnapshotStore.layerMemory))

it.effect("names can be registered, called and unregistered while the test's clock stands still", () =>
  Effect.gen(function* () {
    for (const eggs of [yield* Kitchen, yield* Pantry]) {
      yield* eggs.register("one", Egg, {})
      assert.strictEqual(yield* eggs.client(Egg, "one").Look(), "raw")
      yield* eggs.unregister("one")
      assert.strictEqual((yield* Effect.flip(eggs.client(Egg, "one").Look())).reason, "NotRegistered")
    }
  }).pipe(Effect.provide(App)))

it.effect.each(["Stop", "Crash"] as const)(
  "`register` waits for the stop hook of the name's previous, temporary process (after a %s), even while the test's clock stands still",
  (tag) => {
    const Pan = Process.make("Pan", { restart: "temporary", protocol: [Rpc.make("Stop"), Rpc.make("Crash")] })
    class Stove extends Sworm.Service<Stove>()("Stove", { processes: [Pan] }) {}
    const hookMayEnd = Latch.makeUnsafe()
    const pans = Stove.toLayer(Pan, {
      init: () => Effect.void,
      stop: () => hookMayEnd.await,
      handlers: { Stop: (_, self) => self.stop, Crash: () => Effect.die("too hot") }
    })
    return Effect.gen(function* () {
      const stove = yield* Stove
      const first = yield* stove.register("pan", Pan, {})
      yield* Effect.ignore(stove.client(Pan, "pan")[tag]())
      const registration = yield* Effect.forkChild(stove.register("pan", Pan, {}), { startImmediately: true })
      assert.isUndefined(registration.pollUnsafe())
      yield* hookMayEnd.open
      assert.isAbove((yield* Fiber.join(registration)).epoch, first.epoch)
    }).pipe(Effect.provide(Stove.layer.pipe(Layer.provide(pans), Layer.provide(Memory.layer))))
  }
)

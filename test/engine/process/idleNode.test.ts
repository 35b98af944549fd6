// An idle node without others wakes up rarely: in a test, an hour of its time costs next to nothing.
import { assert, describe, it } from "@effect/vitest"
import { Clock, Effect, Layer, Ref, Schema } from "effect"
import { TestClock } from "effect/testing"
import { Rpc } from "effect/rpc"
import { Memory, Process, Sworm } from "@sworm/sworm"

const Egg = Process.make("Egg", {
  state: Schema.String,
  protocol: [
    Rpc.make("Boil"),
    Rpc.make("Done"),
    Rpc.make("Look", { success: Schema.String })
  ]
})
class Kitchen extends Sworm.Service<Kitchen>()("Kitchen", { processes: [Egg] }) {}
const EggLayer = Kitchen.toLayer(Egg, {
  init: () => Effect.succeed("raw"),
  handlers: {
    Boil: (_, { timers }) => timers.after("Done", "6 hours"),
    Done: (_, { state }) => Ref.set(state, "soft"),
    Look: (_, { state }) => Ref.get(state)
  }
})
const App = Kitchen.layer.pipe(Layer.provide(EggLayer), Layer.provide(Memory.layerTest))

describe("an idle node", () => {
  it.effect("wakes up less than three times a minute, and in time when something is due", () =>
    Effect.gen(function* () {
      const clock = yield* Clock.Clock
      let wakeUps = 0
      const counting: Clock.Clock = Object.assign(Object.create(clock), {
        sleep: (duration: Parameters<Clock.Clock["sleep"]>[0]) => {
          wakeUps++
          return clock.sleep(duration)
        }
      })
      yield* Effect.gen(function* () {
        const egg = (yield* Kitchen).ensure(Egg, "one", {})
        yield* egg.Boil()
        yield* TestClock.adjust("1 minute")
        wakeUps = 0
        yield* TestClock.adjust("5 hours")
        assert.isBelow(wakeUps, 5 * 60 * 3)
        assert.strictEqual(yield* egg.Look(), "raw")
        yield* TestClock.adjust("1 hour")
        assert.strictEqual(yield* egg.Look(), "soft")
      }).pipe(Effect.provide(App), Effect.provideService(Clock.Clock, counting))
    }))
})

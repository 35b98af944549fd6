// Effect ignores the months and years of a duration, such as one of Temporal or Luxon, so an option must reject them.
import { assert, it } from "@effect/vitest"
import { type Duration, Effect, Layer, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Memory, Process, Sworm } from "@sworm/sworm"
import * as Inbox from "@sworm/sworm/inbox"
import * as Room from "@sworm/sworm/room"
import * as Workflows from "@sworm/sworm/workflow"
import * as Yjs from "@sworm/sworm/yjs"

/** Like the durations of Temporal and Luxon, this class has its units as getters, and is a valid `Duration.Input`. */
class MonthAndDay {
  get months(): number {
    return 1
  }

  get days(): number {
    return 1
  }
}

const typeWith = (options: object = {}) =>
  Process.make("Counter", { state: Schema.Int, protocol: [Rpc.make("Get")], ...options })
const Counter = typeWith()
class Counters extends Sworm.Service<Counters>()("Counters", { processes: [Counter] }) {}
class Ledgers extends Sworm.Service<Ledgers>()("Ledgers", { processes: [Counter], durable: true }) {}
const CounterLayer = Counters.toLayer(Counter, { init: () => Effect.succeed(0), handlers: { Get: () => Effect.void } })
const Live = Counters.layer.pipe(Layer.provide(CounterLayer), Layer.provide(Memory.layerTest))

/** Each attempt returns an effect to run, or any other result. */
const attempts: Readonly<Record<string, (duration: Duration.Input) => unknown>> = {
  lease: (lease) => Effect.provide(Counters.use((all) => all.register("a", Counter, {}, { lease })), Live),
  rememberKeys: (rememberKeys) => void Sworm.Service()("A", { processes: [typeWith({ rememberKeys })] }),
  retryFor: (retryFor) => Inbox.of(Ledgers.receiver(Counter), { retryFor }),
  keepFor: (keepFor) => Effect.scoped(Layer.build(Layer.provide(Workflows.layer({ keepFor }), Memory.layerTest))),
  grace: (grace) => Room.from(typeWith(), { join: Rpc.make("Join"), event: Schema.Int, grace }),
  debounce: (debounce) => Yjs.implement(Yjs.room("Doc"), { debounce })
}

it.effect.each(Object.keys(attempts))(
  "the option %s doesn't take a month and a day for one day",
  (option) =>
    Effect.gen(function* () {
      const exit = yield* Effect.exit(Effect.suspend(() => {
        const result = attempts[option]!(new MonthAndDay())
        return Effect.isEffect(result) ? result as Effect.Effect<unknown, unknown> : Effect.void
      }))
      assert.match(String(exit), new RegExp(`InvalidInput.*${option}.*months`))
    })
)

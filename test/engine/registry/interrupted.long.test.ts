// A caller that is interrupted between any two steps leaves no name locked.
import { assert, describe } from "@effect/vitest"
import { Clock, Effect, Fiber, Layer, References } from "effect"
import { Rpc } from "effect/rpc"
import { Memory, Process, Sworm } from "@sworm/sworm"
import { itVirtual } from "../../support/virtualTime.ts"

const Guest = Process.make("Guest", { protocol: [Rpc.make("Go")] })
class Guests extends Sworm.Service<Guests>()("Guests", { processes: [Guest] }) {}
const GuestLayer = Guests.toLayer(Guest, {
  init: () => Effect.sleep(1),
  stop: () => Effect.sleep(1),
  handlers: { Go: () => Effect.void }
})
const App = Guests.layer.pipe(Layer.provide(GuestLayer), Layer.provide(Memory.layer))

/** Steps after which a fiber yields: with fewer, the operation's own fibers would yield before they begin. */
const budgets = Array.from({ length: 100 }, (_, i) => i + 20)

/** Runs an effect until its fiber yields after this many steps, and interrupts it there. */
const interruptedAfter = <A, E, R>(steps: number, effect: Effect.Effect<A, E, R>): Effect.Effect<void, never, R> =>
  Effect.gen(function* () {
    const fiber = yield* Effect.forkChild(Effect.provideService(effect, References.MaxOpsBeforeYield, steps))
    yield* Effect.yieldNow
    yield* Fiber.interrupt(fiber)
  })

describe("after a caller was interrupted between two steps", () => {
  itVirtual("of a registration, the name can be registered", () =>
    Effect.gen(function* () {
      const guests = yield* Guests
      for (const steps of budgets) {
        const register = guests.register(`guest-${steps}`, Guest, {})
        yield* interruptedAfter(steps, register)
        yield* register.pipe(Effect.catchTag("NameTaken", () => Effect.void), Effect.timeout("5 seconds"))
      }
      assert.strictEqual((yield* guests.running().registered).length, budgets.length)
    }).pipe(Effect.provide(App)))

  itVirtual("of an unregistration, the name can be registered again", () =>
    Effect.gen(function* () {
      const guests = yield* Guests
      for (const steps of budgets) {
        const name = `guest-${steps}`
        yield* guests.register(name, Guest, {})
        yield* interruptedAfter(steps, guests.unregister(name))
        yield* Effect.ignore(guests.unregister(name)).pipe(Effect.timeout("5 seconds"))
        yield* guests.register(name, Guest, {}).pipe(Effect.timeout("5 seconds"))
      }
    }).pipe(Effect.provide(App)))
})

describe("the cleanup of an abandoned start", () => {
  const slowToRelease = (log: Array<string>) => {
    const note = (line: string) => Effect.sync(() => log.push(line))
    const resource = Effect.acquireRelease(note("acquired"), () => Effect.delay(note("released"), 3000))
    const guests = Guests.toLayer(Guest, {
      init: () => Effect.andThen(resource, Effect.sleep(1000)),
      handlers: { Go: () => Effect.void }
    })
    return Guests.layer.pipe(Layer.provide(guests), Layer.provide(Memory.layer))
  }
  const register = Effect.flatMap(Guests, (guests) => guests.register("guest", Guest, {}))

  itVirtual("delays the next start, but not the caller", () => {
    const log: Array<string> = []
    return Effect.gen(function* () {
      const sinceMs = yield* Clock.currentTimeMillis
      yield* Effect.timeoutOption(register, 500)
      assert.closeTo((yield* Clock.currentTimeMillis) - sinceMs, 500, 1)
      yield* register
      assert.deepStrictEqual(log, ["acquired", "released", "acquired"])
    }).pipe(Effect.provide(slowToRelease(log)))
  })

  itVirtual("ends before its node has shut down", () =>
    Effect.gen(function* () {
      const log: Array<string> = []
      yield* Effect.provide(Effect.timeoutOption(register, 500), slowToRelease(log))
      assert.deepStrictEqual(log, ["acquired", "released"])
    }))
})

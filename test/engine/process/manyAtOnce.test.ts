// Starting or ending thousands of processes at once lets other fibers run in between.
import { assert, describe } from "@effect/vitest"
import { Effect, Fiber, Layer } from "effect"
import { Rpc } from "effect/rpc"
import { Memory, Process, Sworm } from "@sworm/sworm"
import { itVirtual } from "../../support/virtualTime.ts"

const Guest = Process.make("Guest", { protocol: [Rpc.make("Go")] })
class Guests extends Sworm.Service<Guests>()("Guests", { processes: [Guest] }) {}
const GuestLayer = Guests.toLayer(Guest, { init: () => Effect.void, handlers: { Go: (_, { stop }) => stop } })
const App = Guests.layer.pipe(Layer.provide(GuestLayer), Layer.provide(Memory.layer))

const names = Array.from({ length: 1000 }, (_, i) => `guest-${i}`)

/** Counts how often other fibers run while the effect does. */
const turnsDuring = <E, R>(effect: Effect.Effect<void, E, R>): Effect.Effect<number, E, R> =>
  Effect.gen(function* () {
    const fiber = yield* Effect.forkChild(effect)
    let turns = 0
    for (; fiber.pollUnsafe() === undefined; turns++) yield* Effect.yieldNow
    yield* Fiber.join(fiber)
    return turns
  })

describe("a thousand processes", () => {
  itVirtual("let other fibers run while they start and end", () =>
    Effect.gen(function* () {
      const guests = yield* Guests
      const started = yield* turnsDuring(
        Effect.forEach(names, (name) => guests.register(name, Guest, {}), { discard: true })
      )
      assert.isAbove(started, 15)
      const ended = yield* turnsDuring(
        Effect.forEach(names, (name) => guests.cast(Guest, name, "Go", undefined), { discard: true })
      )
      assert.isAbove(ended, 15)
    }).pipe(Effect.provide(App)))
})

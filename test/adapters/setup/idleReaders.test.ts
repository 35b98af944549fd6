// An idle stream, follower or link sets no timers on a lone node, so a test can skip a day quickly.
import { expect, it } from "@effect/vitest"
import { Clock, Effect, Fiber, Layer, Option, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { TestClock } from "effect/testing"
import { vi } from "vitest"
import * as Setup from "../../../adapters/setup/mod.ts"
import { Process, Sworm, View } from "../../../mod.ts"

const Room = Process.make("Room", {
  state: Schema.Int,
  protocol: [Rpc.make("Here", { success: Schema.Int, stream: true })]
})
const Count = View.of(Room, "Count", Schema.Int, (count) => count)

const HOUR_MS = 60 * 60_000
/** One task that ticks every three seconds would need 1,200. */
const MAX_SLEEPS = 1000

const settings = {
  durable: { durable: true },
  "in memory": { durable: false },
  "above maxResident": { durable: true, maxResident: 1 }
} as const

/** Each stream counts one more after two hours. */
const appOf = (setting: keyof typeof settings) => {
  class Rooms extends Sworm.Service<Rooms>()("Rooms", { processes: [Room], ...settings[setting] }) {}
  const RoomLayer = Rooms.toLayer(Room, {
    init: () => Effect.succeed(0),
    handlers: {
      Here: (_, { state }) =>
        Stream.concat(Stream.fromEffect(Effect.delay(Ref.updateAndGet(state, (n) => n + 1), 2 * HOUR_MS)), Stream.never)
    }
  })
  return {
    Rooms,
    App: Rooms.layer.pipe(Layer.provide(RoomLayer), Layer.provide(Setup.layer({ database: ":memory:" })))
  }
}

const expectQuietHour = Clock.clockWith((clock) =>
  Effect.gen(function* () {
    yield* TestClock.adjust("2 minutes")
    const sleep = vi.spyOn(clock, "sleep")
    yield* TestClock.adjust(HOUR_MS)
    expect(sleep.mock.calls.length).toBeLessThan(MAX_SLEEPS)
  })
)

for (const setting of ["durable", "in memory", "above maxResident"] as const) {
  const { App, Rooms } = appOf(setting)

  it.effect(`streams and a follower of processes ${setting} need few clock wake-ups while idle`, () =>
    Effect.gen(function* () {
      const rooms = yield* Rooms
      const seen: Array<number> = []
      for (const name of ["a", "b"]) {
        yield* rooms.register(name, Room, {})
        yield* Effect.forkChild(Stream.runDrain(rooms.client(Room, name).Here()), { startImmediately: true })
      }
      yield* Effect.forkChild(Stream.runForEach(rooms.follow(Count, "a"), (n) => Effect.succeed(seen.push(n))))
      yield* expectQuietHour
      yield* TestClock.adjust(HOUR_MS)
      expect(seen).toEqual([0, 1])
    }).pipe(Effect.provide(App)))
}

for (const reader of ["stream", "follower"] as const) {
  const { App, Rooms } = appOf("durable")

  it.effect(`an idle durable process leaves memory soon after its last ${reader} has left`, () =>
    Effect.gen(function* () {
      const rooms = yield* Rooms
      yield* rooms.register("a", Room, {})
      const read = Stream.runDrain(reader === "stream" ? rooms.client(Room, "a").Here() : rooms.follow(Count, "a"))
      const [first, last] = [yield* Effect.forkChild(read), yield* Effect.forkChild(read)]
      const isInMemory = Effect.andThen(
        TestClock.adjust("2 seconds"),
        Effect.map(rooms.running().whereis("a"), Option.isSome)
      )
      yield* expectQuietHour
      yield* Fiber.interrupt(first)
      expect(yield* isInMemory).toBe(true)
      yield* Fiber.interrupt(last)
      expect(yield* isInMemory).toBe(false)
    }).pipe(Effect.provide(App)))
}

it.effect("idle linked processes need few clock wake-ups, and one that is unlinked soon leaves memory", () => {
  const { App, Rooms } = appOf("durable")
  return Effect.gen(function* () {
    const rooms = yield* Rooms
    for (const name of ["a", "b"]) yield* rooms.register(name, Room, {})
    yield* rooms.link({ strategy: "one_for_all", names: ["a", "b"] })
    yield* expectQuietHour
    yield* rooms.unlink("a")
    yield* TestClock.adjust("2 seconds")
    expect((yield* rooms.running().registered).map(({ name }) => name)).toEqual(["b"])
  }).pipe(Effect.provide(App))
})

it.effect("a process above maxResident leaves memory when its stream ends before its idle timeout", () => {
  const { App, Rooms } = appOf("above maxResident")
  return Effect.gen(function* () {
    const rooms = yield* Rooms
    const open = (name: string) =>
      Effect.forkChild(Stream.runDrain(rooms.ensure(Room, name, {}).Here()), { startImmediately: true })
    const [first] = [yield* open("a"), yield* open("b")]
    yield* TestClock.adjust("20 seconds")
    yield* Fiber.interrupt(first)
    yield* TestClock.adjust("2 seconds")
    expect((yield* rooms.running().registered).map(({ name }) => name)).toEqual(["b"])
  }).pipe(Effect.provide(App))
})

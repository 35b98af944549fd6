// A view learns of a change when the state is replaced, so a quiet period delays nothing.
import { assert, it } from "@effect/vitest"
import { Effect, Layer, Ref, Schedule, Schema, Stream } from "effect"
import { TestClock } from "effect/testing"
import { Memory, Process, Sworm, View } from "@sworm/sworm"

const Arena = Process.make("Arena", { args: { quietMs: Schema.Int }, state: Schema.Int, protocol: [], snapshot: false })
const Ticks = View.of(Arena, "Ticks", Schema.Int, (tick) => tick)
class Arenas extends Sworm.Service<Arenas>()("Arenas", { processes: [Arena] }) {}

const TICK_MS = 60

const ArenaLayer = Arenas.toLayer(Arena, {
  init: () => Effect.succeed(0),
  handlers: {},
  run: ({ args, state }) =>
    Ref.update(state, (tick) => tick + 1).pipe(Effect.repeat(Schedule.spaced(TICK_MS)), Effect.delay(args.quietMs))
})

it.effect.each([2557, 10_100])(
  "a follower sees each change that the `run` hook makes after %i ms without activity",
  (quietMs) =>
    Effect.gen(function* () {
      const arenas = yield* Arenas
      const seen: Array<number> = []
      yield* arenas.register("arena", Arena, { quietMs })
      yield* Effect.forkChild(Stream.runForEach(arenas.follow(Ticks, "arena"), (n) => Effect.succeed(seen.push(n))))
      yield* TestClock.adjust(quietMs + 5 * TICK_MS - 1)
      assert.deepStrictEqual(seen, [0, 1, 2, 3, 4, 5])
    }).pipe(Effect.provide(Arenas.layer.pipe(Layer.provide(ArenaLayer), Layer.provide(Memory.layer))))
)

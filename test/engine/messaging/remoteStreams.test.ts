// Streams that are read on another node, and end early.
import { assert, describe } from "@effect/vitest"
import { Effect, Fiber, Layer, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { itVirtual } from "../../support/virtualTime.ts"
import { Stage, startCluster, steer, until, within } from "../support.ts"

const Feed = Process.make("Feed", {
  state: Schema.Int,
  protocol: [
    /** A stream without elements that never ends. */
    Rpc.make("Silence", { success: Schema.Int, stream: true }),
    /** Streams an element, then interrupts itself. */
    Rpc.make("Interrupted", { success: Schema.Int, stream: true }),
    Rpc.make("Pass", { payload: { door: Schema.String } }),
    Rpc.make("Get", { success: Schema.Int })
  ]
})

interface Feeds {
  readonly "~feeds": never
}

const feedsOf = (stage: Stage) => {
  // passive, so that moved processes stay
  const sworm = { placement: steer, redistribution: "passive", processes: [Feed] } as const
  class Service extends Sworm.Service<Feeds>()("Feeds", sworm) {}
  const implementation = Service.toLayer(Feed, {
    init: () => Effect.succeed(1),
    handlers: {
      Silence: () =>
        Stream.fromEffect(
          Effect.acquireUseRelease(stage.note("opened"), () => Effect.never, () => stage.note("closed"))
        ),
      Interrupted: () => Stream.concat(Stream.make(1), Stream.fromEffect(Effect.interrupt)),
      Pass: ({ door }) => stage.pass(door),
      Get: () => Effect.succeed(1)
    }
  })
  return { service: Service, layer: Layer.provide(Service.layer, implementation) }
}

const pair = (stage: Stage) => startCluster(feedsOf(stage), ["a", "b"])

/** Waits until the stream runs and the reader knows: frames keep their order, so a round trip is enough. */
const opened = <E>(stage: Stage, roundTrip: Effect.Effect<unknown, E>) =>
  Effect.andThen(stage.happened("opened"), Effect.repeat(roundTrip, { times: 5 }))

const isFreed = (stage: Stage): Effect.Effect<boolean> =>
  Effect.sync(() => stage.count("opened") === stage.count("closed"))

describe("a stream that another node reads", () => {
  itVirtual("fails if the producing node dies before the first element", () => {
    const stage = new Stage()
    const test = Effect.gen(function* () {
      const { a, b } = yield* pair(stage)
      yield* a.things.register("feed@b", Feed, {})
      const reader = yield* Effect.forkScoped(
        Effect.flip(Stream.runDrain(a.things.client(Feed, "feed@b").Silence()))
      )
      yield* opened(stage, a.things.client(Feed, "feed@b").Get())
      yield* b.kill
      const { reason } = yield* within("the reader is told", Fiber.join(reader))
      assert.strictEqual(reason, "OutcomeUnknown")
    })
    return Effect.scoped(test)
  })

  itVirtual("frees its resources if the reader stops before the first element", () => {
    const stage = new Stage()
    const test = Effect.gen(function* () {
      const { a } = yield* pair(stage)
      yield* a.things.register("feed@b", Feed, {})
      const reader = yield* Effect.forkScoped(Stream.runDrain(a.things.client(Feed, "feed@b").Silence()))
      yield* opened(stage, a.things.client(Feed, "feed@b").Get())
      yield* Fiber.interrupt(reader)
      yield* until("it is freed", isFreed(stage))
    })
    return Effect.scoped(test)
  })

  itVirtual("ends for the reader if it interrupts itself, after the elements before that", () => {
    const test = Effect.gen(function* () {
      const { a } = yield* pair(new Stage())
      yield* a.things.register("feed@b", Feed, {})
      const got: Array<number> = []
      const read = Stream.runForEach(
        a.things.client(Feed, "feed@b").Interrupted(),
        (n) => Effect.sync(() => void got.push(n))
      )
      const error = yield* within("it ends", Effect.flip(read))
      assert.deepInclude(error, { reason: "Stopped", detail: "the stream was interrupted" })
      assert.deepStrictEqual(got, [1])
    })
    return Effect.scoped(test)
  })

  itVirtual("leaves nothing open if the reader stops while the request is forwarded by a move", () => {
    const stage = new Stage()
    const test = Effect.gen(function* () {
      const { a } = yield* pair(stage)
      yield* a.things.register("feed@a", Feed, {})
      const { Pass, Silence } = a.things.client(Feed, "feed@a", { timeout: "20 seconds" })
      yield* Effect.forkScoped(Pass({ door: "first" }), { startImmediately: true })
      yield* Effect.forkScoped(Pass({ door: "second" }), { startImmediately: true })
      const reader = yield* Effect.forkScoped(Stream.runDrain(Silence()), { startImmediately: true })
      const move = yield* Effect.forkScoped(a.handoff.move("Feeds", "feed@a", "b"), { startImmediately: true })
      yield* stage.open("first")
      assert.strictEqual((yield* Fiber.join(move)).node, "b")
      yield* stage.happened("at second")
      yield* Fiber.interrupt(reader)
      yield* stage.open("second")
      // one after the other, so that the order in which they open is certain
      const second = yield* Effect.forkScoped(Stream.runDrain(Silence()))
      yield* stage.happened("opened")
      yield* Fiber.interrupt(second)
      yield* until("it is freed", isFreed(stage))
    })
    return Effect.scoped(test)
  })
})

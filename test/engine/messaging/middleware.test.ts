// Middleware that a message declares runs at its process, whichever way the message comes.
import { assert, describe } from "@effect/vitest"
import { Context, Effect, Exit, Fiber, Layer, Ref, Schema, Stream } from "effect"
import { Rpc, RpcClient, RpcMiddleware } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { lastWarnings } from "../../../src/util/log.ts"
import { itVirtual } from "../../support/virtualTime.ts"
import { Stage, startCluster, steer, until } from "../support.ts"

class Denied extends Schema.TaggedError<Denied>()("Denied", { why: Schema.String }) {}
class User extends Context.Service<User, string>()("User") {}
class Auth extends RpcMiddleware.Service<Auth, { provides: User }>()("Auth", { error: Denied }) {}

const Box = Process.make("Box", {
  state: Schema.Array(Schema.String),
  protocol: [
    Rpc.make("Put", { payload: { what: Schema.String }, success: Schema.String }).middleware(Auth),
    Rpc.make("Watch", { success: Schema.String, stream: true }).middleware(Auth),
    Rpc.make("Hold"),
    Rpc.make("Arm"),
    Rpc.make("Get", { success: Schema.Array(Schema.String) })
  ]
})
class Boxes extends Sworm.Service<Boxes>()("Boxes", {
  processes: [Box],
  placement: steer,
  redistribution: "passive"
}) {}

const boxes = (stage: Stage, isProvided = true) => {
  const AuthLayer = Layer.succeed(Auth)((effect, { headers }) => {
    const [kind, name] = (headers["authorization"] ?? "").split(" ")
    if (kind !== "Bearer") return Effect.fail(new Denied({ why: "who are you?" }))
    return Effect.andThen(
      Effect.addFinalizer(() => stage.note(`released for ${name}`)),
      Effect.provideService(effect, User, name!)
    )
  })
  const BoxLayer = Boxes.toLayer(Box, {
    init: () => Effect.succeed([]),
    handlers: {
      Put: ({ what }, { state }) =>
        Effect.gen(function* () {
          const line = `${yield* User}: ${what}`
          yield* Ref.update(state, (lines) => [...lines, line])
          return line
        }),
      Watch: () => Stream.make(1, 2, 3).pipe(Stream.mapEffect((n) => Effect.map(User, (user) => `${user} ${n}`))),
      Hold: () => stage.pass("hold"),
      Arm: (_, { timers }) => timers.after("Put", 0, { what: "by a timer" }),
      Get: (_, { state }) => Ref.get(state)
    }
  })
  const implemented = isProvided ? Layer.provide(BoxLayer, AuthLayer) : BoxLayer
  return { service: Boxes, layer: Layer.provide(Boxes.layer, implemented) }
}

const asAda = RpcClient.withHeaders({ authorization: "Bearer ada" })
const warnedOf = (text: string) => Effect.sync(() => lastWarnings().some((warning) => warning.text.includes(text)))

describe("middleware of a message", () => {
  itVirtual(
    "admits or rejects calls, casts and streams from every node, and provides services",
    () =>
      Effect.gen(function* () {
        const stage = new Stage()
        const { a, b } = yield* startCluster(boxes(stage), ["a", "b"])
        yield* a.things.register("box@a", Box, {})
        for (const { things } of [a, b]) {
          const box = things.client(Box, "box@a")
          assert.deepStrictEqual(yield* Effect.flip(box.Put({ what: "no" })), new Denied({ why: "who are you?" }))
          assert.strictEqual(yield* asAda(box.Put({ what: "yes" })), "ada: yes")
          yield* stage.happened("released for ada")
          stage.lines.length = 0
          const watched = box.Watch().pipe(
            Stream.tap(() => Effect.sync(() => assert.deepStrictEqual(stage.lines, [], "its scope is open"))),
            Stream.runCollect
          )
          assert.deepStrictEqual(yield* asAda(watched), ["ada 1", "ada 2", "ada 3"])
          yield* stage.happened("released for ada")
          assert.strictEqual((yield* Effect.flip(Stream.runCollect(box.Watch())))._tag, "Denied")
          yield* asAda(things.cast(Box, "box@a", "Put", { what: "cast" }))
        }
        const box = a.things.client(Box, "box@a")
        yield* until("both casts are there", Effect.map(box.Get(), (lines) => lines.length === 4))
        yield* b.things.cast(Box, "box@a", "Put", { what: "a refused cast" })
        yield* until("the log says so", warnedOf(`"Put" to "box@a" of "Boxes" was refused by its middleware`))
        assert.deepStrictEqual(yield* box.Get(), ["ada: yes", "ada: cast", "ada: yes", "ada: cast"])
      }).pipe(Effect.scoped)
  )

  itVirtual("can't get headers larger than a frame from another node: the call fails", () =>
    Effect.gen(function* () {
      const { a, b } = yield* startCluster(boxes(new Stage()), ["a", "b"])
      yield* a.things.register("box@a", Box, {})
      const large = RpcClient.withHeaders({ authorization: `Bearer ${"x".repeat(20_000_000)}` })
      const put = b.things.client(Box, "box@a", { timeout: "20 seconds" }).Put({ what: "" })
      const exit = yield* Effect.exit(large(put))
      assert.match(Exit.isFailure(exit) ? String(exit.cause) : "", /its headers are larger than a frame/)
    }).pipe(Effect.scoped))

  itVirtual("sees the headers of a call that has waited while its process moved", () =>
    Effect.gen(function* () {
      const stage = new Stage()
      const { a, b } = yield* startCluster(boxes(stage), ["a", "b"])
      yield* a.things.register("box@a", Box, {})
      const handoff = a.handoff
      const held = yield* Effect.forkScoped(b.things.client(Box, "box@a").Hold())
      yield* stage.happened("at hold")
      const options = { timeout: "20 seconds" } as const
      const calls = [a, b].map(({ id, things }) =>
        asAda(things.client(Box, "box@a", options).Put({ what: `from ${id}` }))
      )
      const waiting = yield* Effect.forkScoped(Effect.all(calls, { concurrency: "unbounded" }))
      yield* until("they wait", Effect.map(a.things.explain("box@a"), () => true))
      const moved = yield* Effect.forkScoped(handoff.move(Boxes.key, "box@a", "b"))
      yield* stage.open("hold")
      yield* Fiber.join(moved)
      yield* Fiber.join(held)
      assert.sameMembers([...yield* Fiber.join(waiting)], ["ada: from a", "ada: from b"])
    }).pipe(Effect.scoped))

  itVirtual(
    "logs the rejection of a message that a timer has sent, which has no headers",
    () =>
      Effect.gen(function* () {
        const { a } = yield* startCluster(boxes(new Stage()), ["a"])
        yield* a.things.register("timed", Box, {})
        yield* a.things.client(Box, "timed").Arm()
        yield* until("the log says so", warnedOf(`"Put" to "timed" of "Boxes", which a timer has sent without headers`))
      }).pipe(Effect.scoped)
  )

  itVirtual(
    "that isn't provided causes a warning at the start, and the message is rejected",
    () =>
      Effect.gen(function* () {
        const { a, b } = yield* startCluster(boxes(new Stage(), false), ["a", "b"])
        assert.isTrue(
          yield* warnedOf(
            `Message "Put" of "Box": it is refused on this node: provide the layer of its middleware "Auth"`
          )
        )
        yield* a.things.register("box@a", Box, {})
        for (const { things } of [a, b]) {
          const box = things.client(Box, "box@a")
          const exit = yield* Effect.exit(asAda(box.Put({ what: "unprotected" })))
          assert.match(Exit.isFailure(exit) ? String(exit.cause) : "", /its middleware "Auth" is not provided/)
          assert.deepStrictEqual(yield* box.Get(), [])
        }
      }).pipe(Effect.scoped)
  )

  itVirtual("also provides its services to an adopted process", () =>
    Effect.gen(function* () {
      const { a, b } = yield* startCluster(boxes(new Stage()), ["a", "b"])
      const nothing = () => Effect.void
      const handlers = {
        Put: () => Effect.map(User, (user) => `${user} is in`),
        Watch: () => Stream.empty,
        Hold: nothing,
        Arm: nothing,
        Get: () => Effect.succeed([])
      }
      const AuthLayer = Layer.succeed(Auth)((effect) => Effect.provideService(effect, User, "ada"))
      yield* Effect.provide(a.things.adopt("mine", Box, handlers), AuthLayer)
      assert.strictEqual(yield* b.things.client(Box, "mine").Put({ what: "" }), "ada is in")
    }).pipe(Effect.scoped))
})

// A program's code may throw anywhere: that affects its process or call, never the node.
import { assert, describe } from "@effect/vitest"
import { Effect, Exit, Layer, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Handoff, Memory, Placement, Process, Sworm } from "@sworm/sworm"
import { VirtualNetwork } from "@sworm/sworm/testing"
import { itVirtual } from "../../support/virtualTime.ts"

const Get = Rpc.make("Get", { success: Schema.Int })
const Thrower = Process.make("Thrower", {
  args: { where: Schema.String },
  state: Schema.Int,
  protocol: [
    Get,
    Rpc.make("Add", { success: Schema.Int }),
    Rpc.make("Throw", { success: Schema.Int }),
    Rpc.make("Reject"),
    Rpc.make("RejectLater", { success: Schema.Int, stream: true })
  ]
})
const thrown = (): never => {
  throw new Error("from the program")
}
/** As some libraries do: it is no error. */
const rejected = Effect.promise(() => Promise.reject({ code: "E42", detail: "card refused" }))

const placement = Placement.make(
  "throws-for-some/1",
  (name, candidates) => name === "placement" ? thrown() : Placement.rendezvous.pick(name, candidates)
)

class Throwers extends Sworm.Service<Throwers>()("Throwers", { processes: [Thrower], placement, snapshot: false }) {}

const ThrowerLayer = Throwers.toLayer(Thrower, {
  init: ({ args }) => args.where === "init" ? thrown() : args.where === "reject" ? rejected : Effect.succeed(7),
  handlers: {
    Get: (_, { state }) => Ref.get(state),
    Add: (_, { state }) => Ref.updateAndGet(state, (n) => n + 1),
    Throw: () => thrown(),
    Reject: () => rejected,
    RejectLater: () => Stream.fromEffect(rejected)
  },
  beginHandoff: () => thrown(),
  stop: () => thrown()
})

const node = (id: string, seeds: ReadonlyArray<string> = []) =>
  Throwers.layer.pipe(
    Layer.provide(ThrowerLayer),
    Layer.provideMerge(Memory.layerNode({ id, seeds, preset: "local", shutdownTimeout: "1 second" }))
  )

const withNodes = Effect.gen(function* () {
  const a = yield* Layer.build(node("a"))
  const b = yield* Layer.build(Layer.fresh(node("b", ["a"])))
  return { a, b }
}).pipe(Effect.provide(VirtualNetwork.layer()))

describe("if user code throws", () => {
  itVirtual(
    "in init or a handler, the caller gets an error, and in the stop hook, the name is still freed",
    () =>
      Effect.gen(function* () {
        const { a } = yield* withNodes
        const throwers = yield* Throwers.pipe(Effect.provideContext(a))
        const failed = yield* Effect.flip(throwers.register("init", Thrower, { where: "init" }))
        assert.strictEqual(failed._tag, "StartFailed")
        yield* throwers.register("handler", Thrower, { where: "handler" })
        const client = throwers.client(Thrower, "handler")
        const crash = yield* Effect.exit(client.Throw())
        assert.isTrue(Exit.isFailure(crash))
        assert.strictEqual(yield* client.Get(), 7)
        yield* throwers.unregister("handler")
        yield* throwers.register("handler", Thrower, { where: "again" })
      })
  )

  itVirtual(
    "a value that is not an Error: the caller gets its text, on any node",
    () =>
      Effect.gen(function* () {
        for (const services of Object.values(yield* withNodes)) {
          const throwers = yield* Throwers.pipe(Effect.provideContext(services))
          const client = throwers.client(Thrower, "rejects")
          yield* throwers.whereisOrRegister("rejects", Thrower, { where: "" })
          const failures = [
            yield* Effect.flip(client.Reject()),
            yield* Effect.flip(Stream.runDrain(client.RejectLater())),
            yield* Effect.flip(throwers.register("starts", Thrower, { where: "reject" }))
          ]
          for (const { message } of failures) assert.include(message, `{"code":"E42","detail":"card refused"}`)
        }
      })
  )

  itVirtual(
    "in a handler: the caller can continue immediately with the restarted process",
    () =>
      Effect.gen(function* () {
        for (const services of Object.values(yield* withNodes)) {
          const throwers = yield* Throwers.pipe(Effect.provideContext(services))
          yield* throwers.whereisOrRegister("goes on", Thrower, { where: "" })
          const client = throwers.client(Thrower, "goes on")
          yield* Effect.flip(client.Reject())
          const added = yield* client.Add()
          // lets everything else run that follows from the crash
          yield* Effect.promise(() => new Promise((resolve) => setImmediate(resolve)))
          assert.deepStrictEqual([added, yield* client.Get()], [8, 8])
        }
      })
  )

  itVirtual("in placement: that registration fails, and others continue", () =>
    Effect.gen(function* () {
      const { a } = yield* withNodes
      const throwers = yield* Throwers.pipe(Effect.provideContext(a))
      const failed = yield* Effect.flip(throwers.register("placement", Thrower, { where: "" }))
      assert.strictEqual(failed._tag, "Unavailable")
      yield* throwers.register("placed", Thrower, { where: "" })
    }))

  itVirtual("in beginHandoff: the process stays where it is, with its state", () =>
    Effect.gen(function* () {
      const { a, b } = yield* withNodes
      const throwers = yield* Throwers.pipe(Effect.provideContext(b))
      const ref = yield* throwers.register("stays", Thrower, { where: "" })
      const handoff = yield* Handoff.Handoff.pipe(Effect.provideContext(a))
      const target = ref.node === "a" ? "b" : "a"
      const error = yield* Effect.flip(handoff.move("Throwers", "stays", target))
      assert.strictEqual(error._tag, "HandoffError")
      assert.include(error.message, "from the program")
      assert.strictEqual(yield* throwers.client(Thrower, "stays").Get(), 7)
    }))
})

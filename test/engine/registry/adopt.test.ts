// Adopted names with handlers, such as an open socket or a running game.
import { assert } from "@effect/vitest"
import { Effect, Exit, Fiber, Option, Schema, Scope, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { VirtualNetwork } from "@sworm/sworm/testing"
import { itVirtual } from "../../support/virtualTime.ts"
import { type App, Stage, startNode, until } from "../support.ts"

class Unheard extends Schema.TaggedError<Unheard>()("Unheard", { text: Schema.String }) {}

const Socket = Process.make("Socket", {
  args: { port: Schema.Int },
  protocol: [
    Rpc.make("Send", { payload: { text: Schema.String }, success: Schema.Int, error: Unheard }),
    Rpc.make("Wait"),
    Rpc.make("Received", { success: Schema.String, stream: true }),
    Rpc.make("Break")
  ]
})
class Sockets extends Sworm.Service<Sockets>()("Sockets", { processes: [Socket] }) {}

/** The nodes only use the sworm: none of them could start a socket. */
const app: App<Sockets, Sworm.SwormClient<typeof Socket>> = { service: Sockets, layer: Sockets.layerClient }

const makeSocket = (stage: Stage) => {
  const sent: Array<string> = []
  const handlers = {
    Send: ({ text }: { readonly text: string }) =>
      text === "" ? Effect.fail(new Unheard({ text })) : Effect.sync(() => sent.push(text)),
    Wait: () => stage.pass("door"),
    Received: () => Stream.concat(Stream.make("a", "b"), Stream.never),
    Break: () => Effect.die("torn")
  }
  return { sent, handlers }
}

/** Two nodes, and a socket named "one" on the first. */
const begin = Effect.gen(function* () {
  const network = yield* VirtualNetwork.make()
  const a = yield* startNode(network, app, "a", [])
  const b = yield* startNode(network, app, "b", ["a"])
  const stage = new Stage()
  const { handlers, sent } = makeSocket(stage)
  const scope = yield* Scope.make()
  const ref = yield* Scope.provide(a.things.adopt("one", Socket, handlers, { metadata: { port: 7 } }), scope)
  assert.strictEqual(ref.node, "a")
  yield* until("both know it", Effect.map(b.things.running().whereis("one"), Option.isSome))
  return { a, b, stage, sent, scope }
})

itVirtual("an adopted name answers calls, casts and streams from every node", () =>
  Effect.gen(function* () {
    const { a, b, sent } = yield* begin
    for (const { things } of [a, b]) {
      const socket = things.client(Socket, "one")
      yield* socket.Send({ text: "called" })
      assert.deepStrictEqual(yield* Effect.flip(socket.Send({ text: "" })), new Unheard({ text: "" }))
      assert.isTrue(yield* things.cast(Socket, "one", "Send", { text: "cast" }))
      assert.deepStrictEqual([...yield* Stream.runCollect(Stream.take(socket.Received(), 2))], ["a", "b"])
    }
    yield* until("all has come", Effect.sync(() => sent.length === 4))
    const entry = Option.getOrThrow(yield* b.things.running().entry("one"))
    assert.deepStrictEqual([entry.type, entry.metadata], ["Socket", { port: 7 }])
  }).pipe(Effect.scoped))

itVirtual(
  "an adopted name handles one message at a time, and continues after a handler that dies",
  () =>
    Effect.gen(function* () {
      const { a, b, sent, stage } = yield* begin
      const socket = b.things.client(Socket, "one")
      const waiting = yield* Effect.forkChild(socket.Wait())
      yield* stage.happened("at door")
      // called from the same node, so that it arrives at once
      const after = yield* Effect.forkChild(a.things.client(Socket, "one").Send({ text: "after" }), {
        startImmediately: true
      })
      assert.deepStrictEqual(sent, [])
      yield* stage.open("door")
      yield* Fiber.join(waiting)
      yield* Fiber.join(after)
      assert.strictEqual((yield* Effect.flip(socket.Break())).reason, "Crashed")
      assert.strictEqual(yield* socket.Send({ text: "still here" }), 2)
    }).pipe(Effect.scoped)
)

itVirtual("an adopted name ends with its scope, and when any node unregisters it", () =>
  Effect.gen(function* () {
    const { a, b, scope } = yield* begin
    const socket = b.things.client(Socket, "one")
    const taken = yield* Effect.flip(Effect.scoped(b.things.adopt("one", Socket, makeSocket(new Stage()).handlers)))
    assert.strictEqual(taken._tag, "NameTaken")
    const again = yield* Effect.flip(Effect.scoped(a.things.adopt("one", Socket, makeSocket(new Stage()).handlers)))
    assert.strictEqual(again._tag, "NameTaken")
    yield* socket.Send({ text: "it is there" })
    yield* Scope.close(scope, Exit.void)
    assert.strictEqual((yield* Effect.flip(socket.Send({ text: "too late" })))._tag, "CallError")
    yield* until("its name is free", Effect.map(b.things.running().whereis("one"), Option.isNone))

    yield* a.things.adopt("one", Socket, makeSocket(new Stage()).handlers)
    yield* until("it is there again", Effect.map(b.things.running().whereis("one"), Option.isSome))
    yield* socket.Send({ text: "another" })
    yield* b.things.unregister("one")
    assert.strictEqual((yield* Effect.flip(socket.Send({ text: "too late" })))._tag, "CallError")
    assert.strictEqual(
      (yield* Effect.flip(a.things.client(Socket, "one").Send({ text: "here too" })))._tag,
      "CallError"
    )
  }).pipe(Effect.scoped))

itVirtual("an adopted name ends with its node", () =>
  Effect.gen(function* () {
    const { a, b } = yield* begin
    yield* a.kill
    yield* until("its name is free", Effect.map(b.things.running().whereis("one"), Option.isNone))
    yield* b.things.adopt("one", Socket, makeSocket(new Stage()).handlers)
    assert.strictEqual(yield* b.things.client(Socket, "one").Send({ text: "here now" }), 1)
  }).pipe(Effect.scoped))

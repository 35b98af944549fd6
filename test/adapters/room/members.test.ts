// `Room.Member` admits a message only from an open connection.
import { assert, it } from "@effect/vitest"
import { Effect, Layer, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import * as Remote from "@sworm/sworm/remote"
import * as Room from "@sworm/sworm/room"
import * as Web from "@sworm/sworm/web"
import { itVirtual } from "../../support/virtualTime.ts"
import { serverOf, Wire } from "../web/virtual/wire.ts"
import { allowAll, Auth, Denied, User } from "./chat.ts"
import { startNode } from "./served.ts"

const options = { join: Rpc.make("Join").middleware(Auth), owner: User, event: Schema.Int }
const Unowned = Rpc.make("React").middleware(Room.Member)
const Show = Room.from(
  Process.make("Show", {
    state: Schema.Int,
    protocol: [
      Unowned.middleware(Auth),
      Rpc.make("Read").middleware(Auth).middleware(Room.Member).annotate(Process.Reads, true),
      Rpc.make("Watch", { stream: true }).middleware(Auth).middleware(Room.Member),
      Rpc.make("Vote", { payload: { key: Schema.String }, primaryKey: ({ key }) => key })
        .middleware(Auth).middleware(Room.Member),
      Rpc.make("Spectate").middleware(Room.Connected),
      Rpc.make("Kick", { payload: { id: Schema.Int } }).middleware(Room.Connected)
    ]
  }),
  options
)
const Plain = Process.make("Plain", { protocol: [Unowned] })
class Shows extends Sworm.Service<Shows>()("Shows", { processes: [Show, Plain], durable: true }) {}
const ShowApi = Remote.expose(Show, ["React", "Read", "Watch", "Vote", "Spectate", "Kick"], { room: true })

const serveShow = Effect.gen(function* () {
  const handled: Array<string> = []
  const note = (text: string) => Effect.succeed(void handled.push(text))
  const ShowLayer = Shows.toLayer(Show, {
    init: () => Effect.succeed(0),
    handlers: {
      ...Room.handlers(Show, {
        connect: () => Effect.flatMap(User, (user) => user === "banned" ? new Denied() : Effect.succeed({})),
        snapshot: () => Effect.void
      }),
      React: () => note("React"),
      Read: () => note("Read"),
      Watch: () => Stream.fromEffect(note("Watch")),
      Vote: ({ key }) => note(key),
      Spectate: () => note("Spectate"),
      Kick: ({ id }, self) => Show.kick(self, id)
    }
  })
  const PlainLayer = Shows.toLayer(Plain, { init: () => Effect.void, handlers: { React: () => note("Plain") } })
  const auth = Layer.succeed(Auth)((handler, { headers }) =>
    Effect.provideService(handler, User, headers["authorization"]!)
  )
  const { node } = yield* startNode(
    Shows.layer.pipe(Layer.provide([ShowLayer, PlainLayer]), Layer.provide([auth, Room.layer]))
  )
  const shows = yield* Effect.provideContext(Shows, node)
  yield* shows.register("r", Show, {})
  const routes = Web.layer(Shows, ShowApi, { path: "/rooms", allow: allowAll })
  const wire = yield* Wire.make(yield* Effect.provideContext(serverOf(routes), node))
  const login = { authorization: "ada" }
  const client = yield* Remote.connect(ShowApi, { ...wire.options("websocket"), headers: Effect.succeed(login) })
  const expectRejections = Effect.fnUntraced(function* (call: ReturnType<typeof client>) {
    for (const sent of [call.React(), call.Read(), Stream.runDrain(call.Watch()), call.Vote({ key: "late" })]) {
      assert.strictEqual((yield* Effect.flip(sent))._tag, "NotConnected")
    }
  })
  return { client, expectRejections, handled, login, shows }
})

itVirtual(
  "After a kick, Room.Member rejects each kind of message, while Room.Connected still admits a call",
  () =>
    Effect.gen(function* () {
      const { client, expectRejections, handled } = yield* serveShow
      const { call, value } = yield* client.join("r")
      yield* Effect.all([call.React(), call.Read(), Stream.runDrain(call.Watch()), call.Vote({ key: "early" })])
      yield* call.Kick(yield* value)
      yield* expectRejections(call)
      yield* call.Spectate()
      assert.deepStrictEqual(handled, ["React", "Read", "Watch", "early", "Spectate"])
    })
)

itVirtual(
  "Room.Member rejects a client that `connect` has rejected, even with the connection of another user",
  () =>
    Effect.gen(function* () {
      const { client, expectRejections, handled, login } = yield* serveShow
      const { call } = yield* client.join("r")
      login.authorization = "banned"
      yield* Effect.flip(client.join("r"))
      yield* Effect.forEach([client("r"), call], expectRejections)
      assert.deepStrictEqual(handled, [])
    })
)

itVirtual(
  "A retry gets its response after a kick, and a rejected idempotency key works on the next connection",
  () =>
    Effect.gen(function* () {
      const { client, expectRejections, handled } = yield* serveShow
      const { call, value } = yield* client.join("r")
      yield* Effect.all([call.Vote({ key: "early" }), call.Kick(yield* value), call.Vote({ key: "early" })])
      yield* expectRejections(call)
      yield* (yield* client.join("r")).call.Vote({ key: "late" })
      assert.deepStrictEqual(handled, ["early", "late"])
    })
)

itVirtual("An idempotency key belongs to the room's owner, and outlives the connection", () =>
  Effect.gen(function* () {
    const { client, handled, login } = yield* serveShow
    for (const user of ["ada", "bob", "ada"]) {
      login.authorization = user
      yield* Effect.scoped(Effect.flatMap(client.join("r"), ({ call }) => call.Vote({ key: "same" })))
    }
    assert.deepStrictEqual(handled, ["same", "same"])
  }))

it("A room without an owner must say whose the keys of a message with Room.Member are", () => {
  const Vote = Rpc.make("Vote", { payload: {}, primaryKey: () => "key" }).middleware(Room.Member)
  const Poll = Room.from(Process.make("Poll", { state: Schema.Int, protocol: [Vote] }), {
    join: Rpc.make("Join"),
    event: Schema.Int
  })
  assert.throws(() => Sworm.Service()("Polls", { processes: [Poll], durable: true }), "KeyPerCaller")
})

itVirtual("Room.Member admits nobody to a process that is not a room", () =>
  Effect.gen(function* () {
    const { handled, shows } = yield* serveShow
    yield* shows.register("p", Plain, {})
    assert.include((yield* Effect.flip(shows.client(Plain, "p").React())).message, "Room.Member protects only")
    assert.deepStrictEqual(handled, [])
  }))

it("Room.from rejects a message with Room.Member that lacks the middleware of `join`", () => {
  assert.throws(() => Room.from(Process.make("Bad", { state: Schema.Int, protocol: [Unowned] }), options), 'Add "Auth"')
})

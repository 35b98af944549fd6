/** A room with open connections and their versioned data, a pending close, and events for different audiences. */
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import assert from "node:assert/strict"
import { Process, Sworm, Versions } from "@sworm/sworm"
import * as Room from "@sworm/sworm/room"
import type { JoinRequest, Welcome } from "../../../adapters/room/protocol.ts"
import { defineSample } from "../sample.ts"

const user = Schema.String
const Lines = Schema.Array(Schema.String)
const ids = Schema.optionalKey(Schema.Array(Schema.Int))
const Connection = Schema.Struct({ user })
/** A web client's memory of its connection. The room's state keeps that here, since no client outlives the writer. */
const Seats = Schema.Record(user, Schema.Struct({ id: Schema.Int, after: Schema.Int }))

const Chat = Room.from(
  Process.make("Chat", {
    state: Schema.Struct({ lines: Lines, seats: Seats }),
    protocol: [
      Rpc.make("Say", { payload: { line: Schema.String, to: ids, except: ids } }),
      Rpc.make("Kick", { payload: { id: Schema.Int } }),
      Rpc.make("Seat", { payload: { seats: Seats }, success: Seats })
    ]
  }),
  {
    join: Rpc.make("Join", { payload: { user }, success: Lines }),
    event: Schema.String,
    owner: Effect.succeed("owner"),
    connection: Connection,
    versions: Versions.from(user).to(Connection, (user) => ({ user }), ({ user }) => user),
    grace: "1 hour"
  }
)
class Chats extends Sworm.Service<Chats>()("Chats", { processes: [Chat], durable: true }) {}

/** The messages that a web server sends for its clients. */
interface Hidden {
  readonly "~Join": (request: JoinRequest) => Effect.Effect<Welcome, unknown>
  readonly "~Leave": (request: { readonly token: string }) => Effect.Effect<void, unknown>
}

const tokenOf = (user: string): string => `the secret of the user ${user}`

const openLobby = Effect.map(Chats, (chats) => {
  const lobby = chats.client(Chat, "lobby")
  const hidden = lobby as unknown as Hidden
  return {
    lobby,
    join: (user: string, seat?: typeof Seats.Type[string]) =>
      hidden["~Join"]({ token: tokenOf(user), input: { user }, ...seat }),
    leave: (user: string) => hidden["~Leave"]({ token: tokenOf(user) })
  }
})

/** Returns the events and the snapshots that a client receives when it joins. */
const receivedIn = ({ frames }: Welcome): ReadonlyArray<unknown> =>
  (JSON.parse(`[${frames}]`) as ReadonlyArray<{ readonly event?: unknown; readonly snapshot?: unknown }>)
    .map(({ event, snapshot }) => event ?? snapshot).filter((value) => value !== undefined)

const post = (self: Sworm.SelfOf<typeof Chat>, line: string, audience?: Room.Audience) =>
  Effect.andThen(
    Ref.update(self.state, (state) => ({ ...state, lines: [...state.lines, line] })),
    Chat.emit(self, line, audience)
  )

export const sample = defineSample({
  layer: (scene) =>
    Layer.provide(
      Chats.layer,
      Chats.toLayer(Chat, {
        init: () => Effect.succeed({ lines: [], seats: {} }),
        handlers: {
          ...Room.handlers(Chat, {
            connect: ({ payload }) => Effect.succeed(payload),
            snapshot: (_, self) => Effect.map(Ref.get(self.state), ({ lines }) => lines),
            close: ({ data, reason }, self) =>
              Effect.andThen(scene.step(`close of ${data.user}`), post(self, `${data.user}: ${reason}`))
          }),
          Say: ({ line, ...audience }, self) => post(self, line, audience),
          Kick: ({ id }, self) => Effect.asVoid(Chat.kick(self, id)),
          Seat: ({ seats }, self) =>
            Ref.modify(self.state, (state) => [state.seats, { ...state, seats: { ...state.seats, ...seats } }])
        }
      }).pipe(Layer.provide(Room.layer))
    ),
  *write(scene) {
    yield* (yield* Chats).register("lobby", Chat, {})
    const { join, lobby } = yield* openLobby
    const seatOf = (user: string) => Effect.map(join(user), ({ id, seq }) => ({ id, after: seq }))
    const { ada, bob, eve } = yield* Effect.all({ ada: seatOf("ada"), bob: seatOf("bob"), eve: seatOf("eve") })
    yield* lobby.Seat({ seats: { ada, bob, eve } })
    yield* lobby.Say({ line: "to all" })
    yield* lobby.Say({ line: "to bob", to: [bob.id] })
    yield* lobby.Say({ line: "not to bob", except: [bob.id] })
    scene.hold("close of eve")
    yield* lobby.Kick({ id: eve.id })
    yield* scene.haveBegun("close of eve")
  },
  *read(scene) {
    yield* scene.haveBegun("close of eve")
    const { join, leave, lobby } = yield* openLobby
    const { ada, bob, eve } = yield* lobby.Seat({ seats: {} })
    assert.deepEqual(receivedIn(yield* join("ada", ada)), ["to all", "not to bob", "eve: Kicked"])
    assert.deepEqual(receivedIn(yield* join("bob", bob)), ["to all", "to bob", "eve: Kicked"])
    yield* Effect.forEach(["ada", "bob"], leave)
    const late = yield* join("late")
    assert.deepEqual(receivedIn(late), [["to all", "to bob", "not to bob", "eve: Kicked", "ada: Left", "bob: Left"]])
    assert.ok(late.id > eve!.id)
  }
})

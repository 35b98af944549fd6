/** A room that records its hooks, served to typed clients in virtual time. */
import { Context, Effect, Layer, Ref, Schema, Stream } from "effect"
import { Rpc, RpcMiddleware } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import * as Remote from "@sworm/sworm/remote"
import * as Room from "@sworm/sworm/room"
import type * as Web from "@sworm/sworm/web"
import { until } from "../web/virtual/wire.ts"

export class Denied extends Schema.TaggedError<Denied>()("Denied", {}) {}
export class User extends Context.Service<User, string>()("User") {}
export class Auth extends RpcMiddleware.Service<Auth, { provides: User }>()("Auth", { error: Denied }) {}

const Lines = Schema.Array(Schema.String)
const Ids = Schema.optionalKey(Schema.Array(Schema.Int))
const role = Schema.optionalKey(Schema.String)

/**
 * A login is `user` or `user:anything`. The user "banned" can't connect. The hook `close` dies for the users in `buggy`,
 * or emits an oversized event if that user is "verbose", or hangs if that user is "stuck", or leaves a state that can't
 * be encoded if that user is "sloppy". The hooks `connect` and `snapshot` kick the users "kicked by connect" and
 * "kicked by snapshot".
 */
export const makeChat = (limits: Room.RoomLimits = {}) => {
  const Chat = Room.from(
    Process.make("Chat", {
      state: Schema.Struct({ said: Schema.Int, hooks: Lines }),
      protocol: [
        Rpc.make("Say", { payload: { lines: Lines, to: Ids, except: Ids, hangs: Schema.optionalKey(Schema.Boolean) } })
          .middleware(Room.Connected),
        Rpc.make("Who", { success: Schema.String }).middleware(Room.Connected).middleware(Auth),
        Rpc.make("Kick", { payload: { id: Schema.Int } }).middleware(Room.Connected),
        Rpc.make("Crash"),
        Rpc.make("Audit", { success: Schema.Struct({ hooks: Lines, open: Lines }) })
      ]
    }),
    {
      join: Rpc.make("Join", { success: Schema.Int }).middleware(Auth),
      owner: User,
      connection: Schema.Struct({ user: Schema.String, role }),
      presence: Schema.Struct({ user: Schema.String, role, mood: Schema.optionalKey(Schema.String) }),
      event: Schema.String,
      reduce: (said) => said + 1,
      ...limits
    }
  )
  class Chats extends Sworm.Service<Chats>()("Chats", { processes: [Chat], durable: true }) {}
  const [revoked, buggy] = [new Set<string>(), new Set<string>()]
  const note = (self: Sworm.SelfOf<typeof Chat>, hook: string) =>
    Ref.update(self.state, (state) => ({ ...state, hooks: [...state.hooks, hook] }))
  const implementation = Chats.toLayer(Chat, {
    init: () => Effect.succeed({ said: 0, hooks: [] }),
    handlers: {
      ...Room.handlers(Chat, {
        connect: Effect.fnUntraced(function* ({ id }, self) {
          const user = yield* User
          if (user === "banned") return yield* new Denied()
          yield* note(self, `connect ${user}`)
          if (user === "kicked by connect") yield* Chat.kick(self, id)
          return { user }
        }),
        snapshot: Effect.fnUntraced(function* ({ data, id }, self) {
          if (data.user === "kicked by snapshot") yield* Chat.kick(self, id)
          return (yield* Ref.get(self.state)).said
        }),
        close: Effect.fnUntraced(function* ({ data: { user }, reason }, self) {
          yield* note(self, `close ${user} ${reason}`)
          if (!buggy.has(user)) return
          if (user === "stuck") return yield* Effect.never
          if (user === "sloppy") return yield* Ref.update(self.state, (state) => ({ ...state, said: 0.5 }))
          yield* user === "verbose" ? Chat.emit(self, "x".repeat(200_000)) : Effect.die("a bug")
        })
      }),
      Say: Effect.fnUntraced(function* ({ except, hangs, lines, to }, self) {
        yield* Ref.update(self.state, (state) => ({ ...state, said: state.said + lines.length }))
        for (const line of lines) yield* Chat.emit(self, line, { to, except })
        if (hangs) return yield* Effect.never
      }),
      Who: (_, self) => Effect.map(Chat.caller(self), ({ data }) => data.user),
      Kick: ({ id }, self) => Chat.kick(self, id),
      Crash: (_, self) => Effect.andThen(Chat.emit(self, "never stored"), Effect.die("on purpose")),
      Audit: (_, self) =>
        Effect.zipWith(Ref.get(self.state), Chat.connections(self), ({ hooks }, open) => ({
          hooks,
          open: open.map(({ data }) => data.user)
        }))
    }
  })
  const auth = Layer.succeed(Auth)((handler, { headers: { authorization: login = "" } }) =>
    login === "" || revoked.has(login) ? new Denied() : Effect.provideService(handler, User, login.split(":")[0]!)
  )
  return {
    Chat,
    Chats,
    ChatApi: Remote.expose(Chat, ["Say", "Who", "Kick"], { room: true, create: true }),
    layer: Chats.layer.pipe(Layer.provide(implementation), Layer.provide([auth, Room.layer])),
    revoked,
    buggy
  }
}

export const allowAll: Web.Allow = () => Effect.succeed(true)

/** Collects the updates of a connection. A snapshot is shown as `snapshot N`, and the end as `ended TAG`. */
export const record = <E extends { readonly _tag: string }>(
  updates: Stream.Stream<Room.RoomUpdate<number, string>, E>
) =>
  Effect.gen(function* () {
    const seen: Array<string> = []
    yield* Stream.runForEach(
      updates,
      (update) => Effect.sync(() => seen.push(update._tag === "Event" ? update.event : `snapshot ${update.state}`))
    ).pipe(Effect.catch(({ _tag }) => Effect.sync(() => seen.push(`ended ${_tag}`))), Effect.forkScoped)
    yield* until(() => seen.length > 0)
    return seen
  })

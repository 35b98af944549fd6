/** Chat rooms behind a web server, for the tests of this folder. */
import { Context, Effect, type Exit, Layer, PubSub, Ref, Schema, Scope, Stream } from "effect"
import { HttpRouter, HttpServer, type HttpServerRequest, type HttpServerResponse } from "effect/http"
import { Rpc, RpcMiddleware } from "effect/rpc"
import { Memory, Process, Sworm, View } from "@sworm/sworm"
import * as Remote from "@sworm/sworm/remote"
import * as Web from "@sworm/sworm/web"

export class Rude extends Schema.TaggedError<Rude>()("Rude", { word: Schema.String }) {}
export class Denied extends Schema.TaggedError<Denied>()("Denied", {}) {}
export class User extends Context.Service<User, string>()("User") {}
export class Auth extends RpcMiddleware.Service<Auth, { provides: User }>()("Auth", { error: Denied }) {}

/** Text in a crash that no client may read. */
export const SECRET = "postgres://admin:hunter2@db.internal"

export const Room = Process.make("Room", {
  state: Schema.Array(Schema.String),
  protocol: [
    Rpc.make("Say", { payload: { text: Schema.String }, success: Schema.Int, error: Rude }),
    Rpc.make("Wait", { payload: { ms: Schema.Int }, success: Schema.String }),
    Rpc.make("Once", { payload: { id: Schema.String.check(Schema.isNonEmpty()) }, primaryKey: ({ id }) => id })
      .annotate(Process.KeyPerCaller, false),
    // returns how many have been executed
    Rpc.make("Pay", {
      payload: { id: Schema.String, ms: Schema.Int },
      success: Schema.Int,
      primaryKey: ({ id }) => id
    }).annotate(Process.KeyPerCaller, false),
    Rpc.make("Post", {
      payload: { id: Schema.String, text: Schema.String },
      success: Schema.Int,
      primaryKey: ({ id }) => id
    })
      .middleware(Auth)
      .annotate(Process.KeyPerCaller, User),
    Rpc.make("Lines", { success: Schema.Array(Schema.String) }).annotate(Process.Reads, true),
    Rpc.make("Listen", { payload: { from: Schema.Int }, success: Schema.String, stream: true }),
    Rpc.make("Who", { success: Schema.Struct({ user: Schema.String, address: Schema.String }) }).middleware(Auth),
    Rpc.make("Break", { success: Schema.Int }),
    Rpc.make("Misfit", { success: Schema.Int }),
    Rpc.make("Clear")
  ]
})
/** What everybody may see of a room. */
export const Latest = View.of(Room, "Latest", Schema.Struct({ count: Schema.Int, last: Schema.String }), (lines) => ({
  count: lines.length,
  last: lines.at(-1) ?? ""
}))
export const RoomApi = Remote.expose(
  Room,
  ["Say", "Wait", "Once", "Pay", "Post", "Lines", "Listen", "Who", "Break", "Misfit"],
  {
    views: [Latest]
  }
)

export class Rooms extends Sworm.Service<Rooms>()("Rooms", { processes: [Room] }) {}

class Address extends Context.Service<Address, string>()("Address") {}
const AuthLayer = Layer.succeed(Auth)((handler, { headers }) =>
  headers["authorization"] === undefined ? Effect.fail(new Denied()) : handler.pipe(
    Effect.provideService(User, headers["authorization"]),
    Effect.provideService(Address, headers["x-address"] ?? "")
  )
)

const bell = Effect.tap(PubSub.sliding<void>({ capacity: 1, replay: 1 }), (bell) => PubSub.publish(bell, undefined))

export const RoomLayer = Rooms.toLayer(Room, () => bell, {
  init: () => Effect.succeed([]),
  handlers: {
    Say: Effect.fnUntraced(function* ({ text }, { held: bell, state }) {
      if (text === "damn") return yield* new Rude({ word: text })
      const lines = yield* Ref.updateAndGet(state, (lines) => [...lines, text])
      yield* PubSub.publish(bell, undefined)
      return lines.length
    }),
    Wait: ({ ms }, { node }) => Effect.as(Effect.sleep(ms), node),
    Pay: ({ id, ms }, { state }) =>
      Effect.andThen(Effect.sleep(ms), Ref.modify(state, (lines) => [lines.length + 1, [...lines, id]])),
    Post: ({ text }, { state }) => Ref.modify(state, (lines) => [lines.length + 1, [...lines, text]]),
    Once: () => Effect.never,
    Lines: (_, { state }) => Ref.get(state),
    Listen: ({ from }, { held: bell, state }) => {
      let heard = from
      return Stream.fromPubSub(bell).pipe(
        Stream.mapEffect(() =>
          Effect.map(Ref.get(state), (lines) => {
            const news = lines.slice(heard)
            heard = lines.length
            return news
          })
        ),
        Stream.flatMap(Stream.fromIterable)
      )
    },
    Who: () =>
      Effect.gen(function* () {
        const address = yield* Effect.serviceOption(Address)
        return { user: yield* User, address: address._tag === "Some" ? address.value : "" }
      }),
    Break: () => Effect.die(new Error(SECRET)),
    Misfit: () => Effect.succeed(SECRET as unknown as number),
    Clear: (_, { state }) => Ref.set(state, [])
  }
}).pipe(Layer.provide(AuthLayer))

/** A node with the rooms "kitchen" and "private". */
export const node = Effect.gen(function* () {
  const services = yield* Layer.build(
    Layer.fresh(Rooms.layer.pipe(Layer.provide(RoomLayer), Layer.provide(Memory.layer)))
  )
  const rooms = Context.get(services, Rooms)
  for (const name of ["kitchen", "private"]) yield* rooms.register(name, Room, {})
  return rooms
})

export interface Served {
  readonly url: string
  readonly port: number
  /** Stops the server as a node that leaves does. */
  readonly leave: Effect.Effect<void>
}

type Response<E, R> = Effect.Effect<HttpServerResponse.HttpServerResponse, E, R>

/** A middleware of `HttpRouter.serve`. */
export type Middleware = <E, R>(app: Response<E, R>) => Response<E, R | HttpServerRequest.HttpServerRequest>

/** Starts a web server for the rooms, until the scope closes. */
export const serve = (
  rooms: Rooms["Service"],
  options: Partial<Web.LayerOptions> = {},
  server: Web.ServerOptions = {},
  middleware?: Middleware
): Effect.Effect<Served, unknown, Scope.Scope> =>
  Effect.gen(function* () {
    const scope = yield* Scope.fork(yield* Effect.scope)
    const routes = Web.layer(Rooms, RoomApi, {
      path: "/rooms",
      allow: ({ name }) => Effect.succeed(name !== "private"),
      ...options
    })
    const layer = HttpRouter.serve(routes, {
      disableLogger: true,
      disableListenLog: true,
      ...middleware && { middleware }
    }).pipe(
      Layer.provideMerge(Layer.fresh(Web.layerServer({ listen: "127.0.0.1:0", ...server }))),
      Layer.provide(Layer.succeed(Rooms)(rooms))
    )
    const { address } = Context.get(yield* Layer.buildWithScope(layer, scope), HttpServer.HttpServer)
    const { port } = address as unknown as { readonly port: number }
    return {
      url: `http://127.0.0.1:${port}/rooms`,
      port,
      leave: Scope.close(scope, undefined as unknown as Exit.Exit<void>)
    }
  })

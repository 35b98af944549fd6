/** A room with logins, its server and its client. */
import { Context, Effect, Layer, ManagedRuntime, Ref, Schema } from "effect"
import { HttpRouter, HttpServer } from "effect/http"
import { Rpc, RpcMiddleware } from "effect/rpc"
import { Process, Sworm, View } from "@sworm/sworm"
import * as Remote from "@sworm/sworm/remote"
import * as Room from "@sworm/sworm/room"
import * as Setup from "@sworm/sworm/setup"
import * as Web from "@sworm/sworm/web"

export const { client } = Remote
export const NAME = "show"
export const CODES = { right: 1, wrong: 2, crashing: 3 } as const

class WrongCode extends Schema.TaggedError<WrongCode>()("WrongCode", {}) {}
class User extends Context.Service<User, string>()("User") {}
class Auth extends RpcMiddleware.Service<Auth, { provides: User }>()("Auth") {}

const Show = Room.from(
  Process.make("Show", {
    state: Schema.Int,
    protocol: [
      Rpc.make("Add", { success: Schema.Int }).middleware(Room.Connected),
      Rpc.make("Role", { success: Schema.String }).middleware(Room.Connected).middleware(Auth),
      Rpc.make("User", { success: Schema.String }).middleware(Room.Connected).middleware(Auth)
    ]
  }),
  {
    join: Rpc.make("Join", { payload: { code: Schema.Int }, success: Schema.Int, error: WrongCode }).middleware(Auth),
    owner: User,
    event: Schema.Int,
    reduce: (count, added) => count + added
  }
)
export const Count = View.of(Show, "Count", Schema.Int, (count) => count)
export const ShowApi = Remote.expose(Show, ["Add", "Role", "User"], { room: true, views: [Count] })
class Shows extends Sworm.Service<Shows>()("Shows", { processes: [Show], durable: true }) {}

export interface ShowServer {
  readonly url: string
  /** The code of each run of the `connect` hook. */
  readonly connects: ReadonlyArray<number>
  readonly close: () => Promise<void>
}

export const serve = async (allow: Web.Allow): Promise<ShowServer> => {
  const connects: Array<number> = []
  const ShowLayer = Shows.toLayer(Show, {
    init: () => Effect.succeed(0),
    handlers: {
      ...Room.handlers(Show, {
        connect: Effect.fnUntraced(function* ({ payload: { code } }) {
          connects.push(code)
          if (code === CODES.crashing) return yield* Effect.die("a bug")
          return code === CODES.right ? {} : yield* new WrongCode()
        }),
        snapshot: (_, self) => Ref.get(self.state)
      }),
      Add: (_, self) => Effect.andThen(Show.emit(self, 1), Ref.updateAndGet(self.state, (count) => count + 1)),
      Role: (_, self) => Effect.match(Show.caller(self), { onSuccess: () => "player", onFailure: () => "spectator" }),
      User: () => Effect.service(User)
    }
  })
  const AuthLayer = Layer.succeed(Auth)((handler, { headers }) =>
    Effect.provideService(handler, User, headers["authorization"]!)
  )
  const Routes = Web.layer(Shows, ShowApi, {
    path: "/shows",
    allow,
    recheckEvery: "200 millis",
    timeout: "100 seconds"
  })
  const runtime = ManagedRuntime.make(
    HttpRouter.serve(Routes, { disableLogger: true, disableListenLog: true }).pipe(
      Layer.provideMerge(Web.layerServer({ listen: "127.0.0.1:0", leaveTimeout: "1 second" })),
      Layer.provideMerge(Shows.layer),
      Layer.provide(Layer.provide(ShowLayer, [Room.layer, AuthLayer])),
      Layer.provide(Setup.layer({ database: ":memory:" }))
    )
  )
  await runtime.runPromise(Effect.flatMap(Shows, (shows) => shows.register(NAME, Show, {})))
  const origin = await runtime.runPromise(HttpServer.addressFormattedWith(Effect.succeed))
  return { url: `${origin}/shows`, connects, close: () => runtime.dispose() }
}

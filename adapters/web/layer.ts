/** The layer that serves the exposed messages of a sworm over WebSocket and HTTP. */
import { Effect, Layer } from "effect"
import { type HttpRouter, HttpServerResponse } from "effect/http"
import type * as Process from "../../src/Process.ts"
import type * as Sworm from "../../src/Sworm.ts"
import { InvalidInput } from "../../src/SwormError.ts"
import type { AnyView } from "../../src/View.ts"
import type { Creatable, Exposed } from "../remote/exposed.ts"
import { makeGuard } from "./guard.ts"
import { CurrentLeaving } from "./leaving.ts"
import { openApi } from "./openapi.ts"
import { addPlainRoutes } from "./plain.ts"
import { overHttp, overWebSocket } from "./rpc.ts"
import { type NameOptionsOf, serveCalls, type Served, served, type ServedOptions } from "./served.ts"
import { knownOf } from "../../src/util/optionMistakes.ts"
import * as Known from "../../src/util/knownOptions.ts"
import { reportOptions } from "../../src/util/mistakes.ts"

/** The options of a path, for all its process types. */
export interface PathOptions {
  /** Where clients connect: `/rooms`. */
  readonly path: `/${string}`
  /**
   * Pages of these origins may call: `["https://chat.example", "https://*.chat.example", "http://localhost:*"]`. `"*"` admits
   * all others too, but without their visitors' cookies. Default: those of this server only. Clients that are no browsers
   * send no origin, and are judged by `allow`.
   */
  readonly origins?: ReadonlyArray<string> | undefined
  /**
   * Headers that a client may set for each message, since browsers can't for a WebSocket. Those of the HTTP request win.
   * Default `["authorization"]`.
   */
  readonly headers?: ReadonlyArray<string> | undefined
  /**
   * How many names a second are looked up that this node doesn't know, which may take a request to the store. Further calls
   * wait for up to 2 seconds, and are refused then. Default 1,000.
   */
  readonly lookupsPerSecond?: number | undefined
}

/** The options of `Web.layer`. */
export interface LayerOptions extends PathOptions, ServedOptions {}

/**
 * Serves the exposed messages of a sworm on the current `HttpRouter`, for `Remote.connect`, and as plain HTTP with an OpenAPI
 * document at `openapi.json` below the path. Calls reach processes on any node, and create none: only `create` does,
 * if `Remote.expose` has that option.
 *
 * @example
 * ```ts
 * import { Effect, Schema } from "effect"
 * import { Rpc } from "effect/rpc"
 * import { Process, Sworm } from "@sworm/sworm"
 * import * as Remote from "@sworm/sworm/remote"
 * import * as Web from "@sworm/sworm/web"
 *
 * const Room = Process.make("Room", {
 *   protocol: [Rpc.make("Say", { payload: { text: Schema.String } })]
 * })
 * class Rooms extends Sworm.Service<Rooms>()("Rooms", { processes: [Room] }) {}
 *
 * export const Calls = Web.layer(Rooms, Remote.expose(Room, ["Say"]), {
 *   path: "/rooms",
 *   allow: ({ name }) => Effect.succeed(name.startsWith("public/"))
 * })
 * ```
 */
export const layer = <
  Self,
  Id extends string,
  P extends Process.Any,
  Key,
  Metadata,
  Tags extends string,
  T extends P = P,
  C extends Creatable = Creatable
>(
  sworm: Sworm.ServiceClass<Self, Id, P, Key, Metadata>,
  exposed: Exposed<T, Tags, AnyView, C>,
  options: LayerOptions & NoInfer<NameOptionsOf<T, C, Metadata>>
): Layer.Layer<never, never, Self | HttpRouter.HttpRouter> =>
  routes(
    [served(sworm, exposed, knownOf(Known.served, options))],
    false,
    reportOptions("Web.layer", Known.web, options)
  )

/**
 * Serves several process types, of any sworms, at one path. A client reaches all of them over one connection. For plain HTTP
 * each has its routes below `{path}/{process type}`.
 *
 * @example
 * ```ts
 * import { Effect } from "effect"
 * import { Rpc } from "effect/rpc"
 * import { Process, Sworm } from "@sworm/sworm"
 * import * as Remote from "@sworm/sworm/remote"
 * import * as Web from "@sworm/sworm/web"
 *
 * const Door = Process.make("Door", { protocol: [Rpc.make("Open")] })
 * const Lamp = Process.make("Lamp", { protocol: [Rpc.make("Toggle")] })
 * class House extends Sworm.Service<House>()("House", {
 *   processes: [Door, Lamp]
 * }) {}
 *
 * export const Calls = Web.layerAll([
 *   Web.served(House, Remote.expose(Door, ["Open"]), {
 *     allow: ({ name }) => Effect.succeed(name !== "vault")
 *   }),
 *   Web.served(House, Remote.expose(Lamp, ["Toggle"]), {
 *     allow: () => Effect.succeed(true)
 *   })
 * ], { path: "/api" })
 * ```
 */
export const layerAll = <Types extends ReadonlyArray<Served<unknown>>>(
  types: Types,
  options: PathOptions
): Layer.Layer<never, never, Effect.Services<Types[number]["sworm"]> | HttpRouter.HttpRouter> => {
  const names = types.map(({ exposed }) => exposed.type.name)
  const twice = names.find((name, at) => names.indexOf(name) !== at)
  if (twice !== undefined) {
    const detail = `"${twice}" is among them twice: give the second one a path of its own`
    throw new InvalidInput({ what: `process types at ${options.path}`, detail })
  }
  return routes<Effect.Services<Types[number]["sworm"]>>(
    types as never,
    true,
    reportOptions("Web.layerAll", Known.webPath, options)
  )
}

const routes = <Self>(
  types: ReadonlyArray<Served<Self>>,
  isShared: boolean,
  { origins = [], path, ...options }: PathOptions
): Layer.Layer<never, never, Self | HttpRouter.HttpRouter> =>
  Layer.effectDiscard(Effect.gen(function* () {
    const leaving = yield* CurrentLeaving
    const calls = yield* serveCalls(types, isShared, options)

    const add = yield* makeGuard(path, origins)
    yield* add("GET", path, (request) => overWebSocket(calls, request, leaving))
    yield* add("POST", path, (request) => overHttp(calls, request))
    const below = types.map(({ exposed }) => {
      const own: `/${string}` = isShared ? `${path}/${exposed.type.name}` : path
      return [own, exposed] as const
    })
    const document = HttpServerResponse.jsonUnsafe(openApi(below))
    yield* add("GET", `${path}/openapi.json`, () => Effect.succeed(document))
    for (const [own, exposed] of below) yield* addPlainRoutes(add, own, calls.connections, exposed)
  }))

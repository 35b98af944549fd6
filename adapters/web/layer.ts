/** The layer that serves the exposed messages of a sworm over WebSocket and HTTP. */
import { Effect, Layer } from "effect"
import { HttpRouter, HttpServerRequest, HttpServerResponse } from "effect/http"
import { isRead } from "../../src/process/annotations.ts"
import type * as Process from "../../src/Process.ts"
import type * as Sworm from "../../src/Sworm.ts"
import { InvalidInput } from "../../src/SwormError.ts"
import type { AnyView } from "../../src/View.ts"
import { type Creatable, type Exposed, messagesOf } from "../remote/exposed.ts"
import { corsHeaders, type HttpRequest, type HttpResponse, isJson, isTrusted, preflight, refuse } from "./access.ts"
import { CurrentLeaving } from "./leaving.ts"
import { openApi } from "./openapi.ts"
import { plainRoutes } from "./plain.ts"
import { overHttp, overWebSocket } from "./rpc.ts"
import { type NameOptionsOf, serveCalls, type Served, served, type ServedOptions } from "./served.ts"

/** The options of a path, for all its process types. */
export interface PathOptions {
  /** Where clients connect: `/rooms`. */
  readonly path: `/${string}`
  /**
   * Pages of these origins may call: `["https://chat.example"]`. Default: those of this server only. Clients that are no
   * browsers send no origin, and are judged by `allow`.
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

export interface LayerOptions extends PathOptions, ServedOptions {}

const withRequest = <R>(use: (request: HttpRequest) => Effect.Effect<HttpResponse, never, R>) =>
  Effect.flatMap(HttpServerRequest.HttpServerRequest, use)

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
 * const Room = Process.make("Room", { protocol: [Rpc.make("Say", { payload: { text: Schema.String } })] })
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
): Layer.Layer<never, never, Self | HttpRouter.HttpRouter> => routes([served(sworm, exposed, options)], false, options)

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
 * class House extends Sworm.Service<House>()("House", { processes: [Door, Lamp] }) {}
 *
 * export const Calls = Web.layerAll([
 *   Web.served(House, Remote.expose(Door, ["Open"]), { allow: ({ name }) => Effect.succeed(name !== "vault") }),
 *   Web.served(House, Remote.expose(Lamp, ["Toggle"]), { allow: () => Effect.succeed(true) })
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
  return routes<Effect.Services<Types[number]["sworm"]>>(types as never, true, options)
}

const routes = <Self>(
  types: ReadonlyArray<Served<Self>>,
  isShared: boolean,
  { origins = [], path, ...options }: PathOptions
): Layer.Layer<never, never, Self | HttpRouter.HttpRouter> =>
  Layer.effectDiscard(Effect.gen(function* () {
    const router = yield* HttpRouter.HttpRouter
    const leaving = yield* CurrentLeaving
    const calls = yield* serveCalls(types, isShared, options)
    const { connections, streams } = calls
    const { exposed } = types[0]!

    /** Accepts requests of trusted pages, and lets them read the response. */
    const guarded = <R>(respond: (request: HttpRequest) => Effect.Effect<HttpResponse, never, R>) =>
      withRequest((request) => {
        if (!isTrusted(request.headers, origins)) {
          return Effect.succeed(
            refuse(403, "pages of this origin may not call: see the option origins of Web.layer")
          )
        }
        const needsJson = request.method === "POST" && !isJson(request.headers)
        const response = needsJson
          ? Effect.succeed(refuse(415, "send the content type application/json"))
          : respond(request)
        return Effect.map(response, HttpServerResponse.setHeaders(corsHeaders(request.headers, origins)))
      })

    yield* router.add("GET", path, guarded((request) => overWebSocket(connections, request, leaving)))
    yield* router.add("POST", path, guarded((request) => overHttp(connections, request, calls.maxBytes, streams)))
    for (const called of [path, `${path}/:name/:message`] as const) {
      const answer = withRequest((request) => Effect.succeed(preflight(request.headers, origins)))
      yield* router.add("OPTIONS", called, answer)
    }
    const document = openApi(path, exposed)
    yield* router.add(
      "GET",
      `${path}/openapi.json`,
      guarded(() => Effect.succeed(HttpServerResponse.jsonUnsafe(document)))
    )
    for (const rpc of messagesOf(exposed)) {
      const routes = plainRoutes(connections, rpc, {
        isRead: isRead(rpc),
        isStream: streams.has(rpc._tag),
        isView: exposed.views.some(({ name }) => name === rpc._tag),
        maxBytes: exposed.maxBytes
      })
      for (const { method, respond } of routes) {
        const respondTo = (request: HttpRequest) =>
          Effect.flatMap(HttpRouter.params, ({ name = "" }) => respond(request, name))
        yield* router.add(method, `${path}/:name/${rpc._tag}`, guarded(respondTo))
      }
    }
  }))

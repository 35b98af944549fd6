/** The layer that serves the exposed messages of a sworm over WebSocket and HTTP. */
import { Deferred, type Duration, Effect, Layer } from "effect"
import { type HttpRouter, HttpServerResponse } from "effect/http"
import { RpcServer } from "effect/rpc"
import type * as Process from "../../src/Process.ts"
import type * as Sworm from "../../src/Sworm.ts"
import { type Exposed, messagesOf, streamOf } from "../remote/exposed.ts"
import { unreachable } from "../remote/frames.ts"
import { type Allow, type CalledSworm, makeHandlers, serverGroup } from "./calls.ts"
import { makeConnections } from "./connections.ts"
import { makeGuard } from "./guard.ts"
import { CurrentLeaving } from "./leaving.ts"
import { makeLookupLimit } from "./lookups.ts"
import { openApi } from "./openapi.ts"
import { addPlainRoutes } from "./plain.ts"
import { overHttp, overWebSocket } from "./rpc.ts"

export interface LayerOptions {
  /** Where clients connect: `/rooms`. */
  readonly path: `/${string}`
  /**
   * Decides about each call before its process gets it. `headers` are those of the HTTP request, and `authorization` of the
   * message.
   */
  readonly allow: Allow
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
  /** How long a call may take, also one that waits for its turn. Default 5 seconds. */
  readonly timeout?: Duration.Input | undefined
  /**
   * How many names a second are looked up that this node doesn't know, which may take a request to the store. Further calls
   * wait for up to 2 seconds, and are refused then. Default 1,000.
   */
  readonly lookupsPerSecond?: number | undefined
}

/**
 * Serves the exposed messages of a sworm on the current `HttpRouter`, for `Remote.connect`, and as plain HTTP with an OpenAPI
 * document at `openapi.json` below the path. Calls reach processes on any node, and never create one.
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
export const layer = <Self, Id extends string, P extends Process.Any, Key, Metadata, Tags extends string>(
  sworm: Sworm.ServiceClass<Self, Id, P, Key, Metadata>,
  exposed: Exposed<P, Tags>,
  { allow, headers = ["authorization"], lookupsPerSecond = 1000, origins = [], path, timeout }: LayerOptions
): Layer.Layer<never, never, Self | HttpRouter.HttpRouter> =>
  Layer.effectDiscard(Effect.gen(function* () {
    const client = yield* sworm
    const leaving = yield* CurrentLeaving
    const left = Deferred.makeUnsafe<never, object>()
    yield* leaving?.join(
      Effect.suspend(() => Deferred.fail(left, unreachable("", true, "this server leaves")))
    ) ?? Effect.void

    const messages = messagesOf(exposed)
    const connections = yield* makeConnections(
      new Set(messages.map(({ _tag }) => _tag)),
      new Set(headers.map((name) => name.toLowerCase()))
    )
    const handlers = makeHandlers(client as unknown as CalledSworm, exposed, {
      allow,
      timeout,
      lookup: makeLookupLimit(lookupsPerSecond),
      left: Deferred.await(left)
    })
    const group = serverGroup(exposed)
    yield* RpcServer.make(group, { disableFatalDefects: true }).pipe(
      Effect.provideService(RpcServer.Protocol, connections.protocol),
      Effect.provide(group.toLayer(handlers as never)),
      Effect.forkScoped
    )

    const add = yield* makeGuard(path, origins)
    const streams = new Set(messages.filter((rpc) => streamOf(rpc) !== undefined).map(({ _tag }) => _tag))
    yield* add("GET", path, (request) => overWebSocket(connections, request, leaving, exposed.maxBytes))
    yield* add("POST", path, (request) => overHttp(connections, request, exposed.maxBytes, streams))
    const document = HttpServerResponse.jsonUnsafe(openApi(path, exposed))
    yield* add("GET", `${path}/openapi.json`, () => Effect.succeed(document))
    yield* addPlainRoutes(add, path, connections, exposed)
  }))

/**
 * The web server, which uses `ws` for WebSockets. It shuts down gracefully, in three steps:
 *
 * 1. `/ready` fails, so that a load balancer sends new clients elsewhere, and responses ask clients to reconnect.
 * 2. After the notice period, each connection is closed once its requests have their responses (`ServerShutdown`).
 * 3. The server stops. Connections that are still open after `leaveTimeout` are closed by force.
 */
import { Context, type Duration, Effect, Layer, Option } from "effect"
import { HttpServer, HttpServerResponse } from "effect/http"
import { Dispatch } from "../../src/Dispatch.ts"
import { InvalidInput, TransportError } from "../../src/SwormError.ts"
import * as Known from "../../src/util/options/knownOptions.ts"
import { checkedOptions } from "../../src/util/options/checks.ts"
import { atLeast, time } from "../../src/util/options/numericOptions.ts"
import { drainOnClose } from "../../src/util/serverDrains.ts"
import { millisOfOption } from "../../src/util/time/durations.ts"
import { IDLE_MS, openServer } from "../internal/httpServer/server.ts"
import { type Address, parseAddress } from "../websocket/address.ts"
import { type HttpRequest, type HttpResponse, notServingResponse, rejectionResponse } from "./httpHelpers.ts"
import { applyFilters, CurrentFilters, type RequestFilter } from "./requestGuard.ts"
import { CurrentNodes, ServedNodes } from "./servedNodes.ts"
import { CurrentShutdown, ServerShutdown } from "./serverShutdown.ts"
import { ServerSockets } from "./sockets.ts"
import { CurrentUnsentBudget, makeUnsentBudget } from "./unsentBudget.ts"

/** The options of `Web.layerServer`. */
export interface ServerOptions {
  /** The address to listen on, `host:port`; port 0 picks a free one. Default `127.0.0.1:8080`. */
  readonly listen?: string | undefined
  /**
   * The path of the readiness check for load balancers.
   *
   * The check fails until the node has joined its cluster, and during shutdown. Default `/ready`.
   */
  readonly readyPath?: `/${string}` | undefined
  /**
   * How long the server keeps accepting requests after shutdown begins, so that load balancers can notice. The server
   * skips this delay if `readyPath` was never requested. Default 5 seconds.
   */
  readonly notice?: Duration.Input | undefined
  /** How long the server waits for requests in flight during shutdown. Default 30 seconds. */
  readonly leaveTimeout?: Duration.Input | undefined
  /**
   * How long an idle connection stays open. Keep this above your load balancer's idle timeout. Otherwise a request
   * fails if it arrives just as the connection closes. Default 75 seconds.
   */
  readonly idleTimeout?: Duration.Input | undefined
  /**
   * The time within which the server closes the WebSocket of a client that has vanished, and ends that client's
   * streams.
   *
   * The server pings a quiet client, which has half of this time to respond. Default 20 seconds.
   *
   * The grace period of the client's connections to rooms begins when the socket closes. Sworm's clients send a sign of
   * life every 10 seconds, so a limit below 15 seconds can disconnect a client that is downloading a large message over
   * a slow link. On your own WebSocket routes, a download needs 7 KB/s by default to keep its socket.
   *
   * Over HTTP, a client sends nothing while it reads a stream. The server therefore notices a vanished client only when
   * the operating system or a proxy gives up the connection, which can take many minutes.
   */
  readonly silenceTimeout?: Duration.Input | undefined
  /**
   * The largest message over a WebSocket in bytes; a larger one closes the connection. Default 1 MiB, or the `maxBytes` of
   * the exposed messages if that is more.
   */
  readonly maxMessageBytes?: number | undefined
  /** The maximum number of connections. Additional connections are rejected. Default 10,000. */
  readonly maxConnections?: number | undefined
  /**
   * How much data may wait in memory for all clients together. Above this limit, the clients that read too slowly are
   * disconnected. Default 256 MiB, or an eighth of the limit of the heap or the container if that is less.
   *
   * The sum includes all WebSockets, the HTTP streams of `Web.layer`, and the events and signals that rooms retain for
   * slow clients. Other HTTP responses don't count.
   *
   * The server disconnects the clients that hold up the most data until the rest fits, and logs a warning. Such a
   * client sees a broken connection: its views and rooms reconnect, and its calls in flight fail, although they may
   * have run.
   */
  readonly maxUnsentBytes?: number | undefined
}

/** The limit of `node:http` for receiving a request. */
const RECEIVE_TIMEOUT_MS = 300_000

/** The default of `silenceTimeout`, which equals the time that a client waits for a silent server. */
const DEFAULT_SILENCE_TIMEOUT_MS = 20_000

/** The longest delay that `setTimeout` supports, less a margin. */
const MAX_TIMER_MS = 2 ** 31 - 10_000

/** Returns the option `silenceTimeout` of the function `caller` in milliseconds, and throws if the option is invalid. */
export const silenceMsOf = (caller: string, { silenceTimeout }: ServerOptions): number => {
  const silenceMs = millisOfOption("silenceTimeout", silenceTimeout ?? DEFAULT_SILENCE_TIMEOUT_MS)
  if (silenceMs > 0) return Math.min(MAX_TIMER_MS, silenceMs)
  throw new InvalidInput({ what: `option silenceTimeout of ${caller}`, detail: "give a duration above 0" })
}

const makeServer = Effect.fnUntraced(function* (
  { leaveTimeout = "30 seconds", maxConnections = 10_000, notice = "5 seconds", readyPath = "/ready", ...options }:
    ServerOptions,
  address: Address
) {
  const leaving = new ServerShutdown()
  const filters = new Set<RequestFilter>()
  const idleMs = Math.min(MAX_TIMER_MS, Math.ceil(millisOfOption("idleTimeout", options.idleTimeout ?? IDLE_MS)))
  const silenceMs = silenceMsOf("Web.layerServer", options)
  const budget = yield* makeUnsentBudget(options.maxUnsentBytes)
  const nodes = new ServedNodes()
  // The node in the server's own context, if any, is added to the readiness check, because routes that don't come from
  // `Web.layer` depend on that node too.
  yield* nodes.add(Option.getOrUndefined(yield* Effect.serviceOption(Dispatch)))
  let hasLoadBalancer = false

  const screenRequest = (request: HttpRequest, isServing: boolean): HttpRequest | HttpResponse => {
    if (request.url === readyPath) {
      hasLoadBalancer = true
      const isReady = isServing && !leaving.isLeaving && nodes.isEveryNodeReady
      return isReady ? HttpServerResponse.empty({ status: 200 }) : notServingResponse(request)
    }
    // A server must reject an invalid `Host` header with status 400 (RFC 9112, 3.2).
    if (!URL.canParse(`http://${request.headers["host"] ?? "localhost"}`)) {
      return rejectionResponse(400, "the header host is invalid")
    }
    return isServing ? applyFilters(filters, request) : notServingResponse(request)
  }

  const { untilAllResponded, untilResponsesBegin, server, stopAccepting } = yield* openServer({
    address,
    maxConnections,
    idleMs,
    // The timeout for headers is at least the idle timeout, because it starts with the connection, and load balancers
    // open connections in advance.
    receiveMs: { head: Math.max(IDLE_MS, idleMs), all: Math.max(RECEIVE_TIMEOUT_MS, idleMs) },
    intercept: screenRequest,
    isLeaving: () => leaving.isLeaving,
    webSockets: new ServerSockets(options.maxMessageBytes, silenceMs, budget)
  })

  const giveNotice = Effect.gen(function* () {
    if (hasLoadBalancer && millisOfOption("notice", notice) > 0) {
      leaving.announce()
      yield* Effect.sleep(notice)
    }
  })
  const finishRequests = Effect.gen(function* () {
    // Without a notice period, the port closes before the shutdown is announced. A proxy then still uses its existing
    // connections, instead of opening new connections to a port that is about to close.
    yield* stopAccepting
    leaving.announce()
    // `finish` runs a second time, because a request that was in flight may have opened a WebSocket.
    yield* Effect.timeoutOption(
      Effect.all([leaving.finish, untilAllResponded, leaving.finish]),
      millisOfOption("leaveTimeout", leaveTimeout)
    )
  })

  const serve: Parameters<typeof HttpServer.make>[0]["serve"] = (app, middleware) =>
    Effect.andThen(
      server.serve(app, middleware as never),
      drainOnClose({ giveNotice, finishRequests, awaitHeaders: untilResponsesBegin })
    )

  return Context.make(HttpServer.HttpServer, HttpServer.make({ serve, address: server.address })).pipe(
    Context.add(CurrentShutdown, leaving),
    Context.add(CurrentUnsentBudget, budget),
    Context.add(CurrentNodes, nodes),
    Context.add(CurrentFilters, filters)
  )
})

/**
 * Provides a web server for any Effect HTTP routes. The server shuts down gracefully, so that clients don't notice a
 * restart.
 *
 * When a node closes, calls through `node.sworm` keep working until all of the node's handlers and servers have
 * drained, but its streams fail after at most 5 seconds. With this server, calls also fail after those 5 seconds, as
 * soon as every response has begun. A layer that depends on the server closes before the drain, so that it can
 * deregister the server. `node.run` works only until your layers begin to close, so if your routes call it, build the
 * server with `node.run`. See docs/frameworks.md#shut-down.
 *
 * @example
 * ```ts
 * import { Effect, Layer } from "effect"
 * import { HttpRouter, HttpServerResponse } from "effect/http"
 * import * as Web from "@sworm/sworm/web"
 *
 * const Routes = HttpRouter.add(
 *   "GET",
 *   "/",
 *   Effect.succeed(HttpServerResponse.text("hello"))
 * )
 *
 * export const App = HttpRouter.serve(Routes).pipe(
 *   Layer.provide(Web.layerServer({ listen: "127.0.0.1:0" }))
 * )
 * ```
 */
export const layerServer = (options: ServerOptions = {}): Layer.Layer<HttpServer.HttpServer, TransportError> =>
  Layer.effectContext(Effect.gen(function* () {
    checkedOptions("Web.layerServer", Known.webServer, options, {
      leaveTimeout: time(),
      idleTimeout: time(),
      silenceTimeout: time(),
      maxConnections: atLeast(1),
      maxMessageBytes: atLeast(1),
      maxUnsentBytes: atLeast(1)
    })
    const address = parseAddress(options.listen ?? "127.0.0.1:8080")
    if (address instanceof TransportError) return yield* address
    return yield* makeServer(options, address)
  }))

/**
 * Implements Effect's `HttpServer` on `node:http`, which all three runtimes support. It serves the routes of `web` and
 * `observe`. `@effect/platform-node` is not used, so that users need no further package.
 * `test/adapters/web/contract.real.portable.test.ts` compares the two servers.
 */
import { Effect, type Scope } from "effect"
import { HttpServer, HttpServerResponse } from "effect/http"
import { NetAddress } from "effect/net"
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http"
import type { AddressInfo } from "node:net"
import type { Duplex } from "node:stream"
import type { TransportError } from "../../../src/SwormError.ts"
import { withShutdownClock } from "../../../src/util/time/shutdownClock.ts"
import type { Address } from "../../websocket/address.ts"
import { openPort } from "../../websocket/openPort.ts"
import { ActiveRequests } from "./activeRequests.ts"
import {
  type AppRequest,
  FINALIZER_TIMEOUT_MS,
  makeAppRunner,
  type RequestHost,
  type RunApp,
  serveRequest,
  serveUpgrade
} from "./appRunner.ts"
import { IncomingBody } from "./incomingBody.ts"
import type { AppResponse } from "./response.ts"
import { asksForWebSocket, type WebSocketAcceptor } from "./upgrades.ts"

/**
 * How long an idle connection stays open. Load balancers reuse idle connections for 60 seconds. The server waits
 * longer, because a request fails if the server closes its connection at the same moment.
 */
export const IDLE_MS = 75_000

/** The maximum time for which a closing port stays open while connections are still arriving. */
const MAX_BACKLOG_WAIT_MS = 1000

export interface PortOptions {
  readonly address: Address
  readonly maxConnections: number
  /** How long a connection may be idle between two requests. */
  readonly idleMs: number
  /** How long a client may take to send the headers of a request, and the whole request. */
  readonly receiveMs: { readonly head: number; readonly all: number }
  /** Responds to a request instead of the app and its middleware, or changes the request before they see it. */
  readonly intercept?: (request: AppRequest, isServing: boolean) => AppRequest | AppResponse
  /** Whether responses must close their connections, so that clients reconnect elsewhere. */
  readonly isLeaving?: () => boolean
  /** Accepts WebSockets. Without an acceptor, WebSocket requests are handled as ordinary requests. */
  readonly webSockets?: WebSocketAcceptor
}

export interface OpenPort {
  readonly server: HttpServer.HttpServer["Service"]
  readonly port: number
  /** Stops accepting new connections. Open connections continue to work. */
  readonly stopAccepting: Effect.Effect<void>
  /**
   * Completes when all requests have received their responses. The handshake counts as the response of an open
   * WebSocket.
   */
  readonly untilAllResponded: Effect.Effect<void>
  /** Completes when the response to each ordinary request has begun, although its body may still be streaming. */
  readonly untilResponsesBegin: Effect.Effect<void>
}

const unavailableResponse = HttpServerResponse.empty({ status: 503 })

/**
 * Closes the port after a turn of the event loop in which no connection has arrived. The kernel resets the connections
 * that are still waiting to be accepted, and their clients can't know whether their requests have started.
 */
const closePort = (server: Server): Effect.Effect<void> =>
  Effect.callback((resume) => {
    const untilMs = performance.now() + MAX_BACKLOG_WAIT_MS
    let hasAccepted = true
    server.on("connection", () => hasAccepted = true)
    const checkBacklog = (): void => {
      if (!hasAccepted || performance.now() > untilMs) {
        if (server.listening) server.close()
        return resume(Effect.void)
      }
      hasAccepted = false
      // The next check waits for both a timer and an immediate, so that the runtime can accept connections in between.
      // Deno accepts none between two immediates, and Node runs timers before it polls for connections.
      setTimeout(() => setImmediate(checkBacklog), 1)
    }
    checkBacklog()
  })

/** Listens until the scope closes. Requests get 503 while no app is served. */
export const openServer = Effect.fnUntraced(function* (
  { address, idleMs, isLeaving = () => false, maxConnections, receiveMs, intercept, webSockets }: PortOptions
): Effect.fn.Return<OpenPort, TransportError, Scope.Scope> {
  let runApp: RunApp | undefined
  const [requestsInFlight, pendingHeaders] = [new ActiveRequests(), new ActiveRequests()]
  const upgradedStreams = new Set<Duplex>()

  const handle: RunApp = (request, reply) => {
    const screeningResult = intercept?.(request, runApp !== undefined) ?? request
    if (HttpServerResponse.isHttpServerResponse(screeningResult)) return Effect.runFork(reply(screeningResult))
    return runApp === undefined ? Effect.runFork(reply(unavailableResponse)) : runApp(screeningResult, reply)
  }

  const host: RequestHost = { run: handle, requests: requestsInFlight, pendingHeaders, isLeaving }

  const onRequest = (incoming: IncomingMessage, outgoing: ServerResponse, sendContinue?: () => void): void =>
    serveRequest(host, incoming, outgoing, new IncomingBody(incoming, sendContinue))

  /** All streams share this listener, which saves a closure for each client. */
  function onStreamClosed(this: Duplex): void {
    upgradedStreams.delete(this)
  }

  const onUpgrade = (incoming: IncomingMessage, stream: Duplex, head: Uint8Array): void => {
    upgradedStreams.add(stream)
    stream.on("close", onStreamClosed)
    serveUpgrade(host, webSockets!, { incoming, stream, head })
  }

  const server = createServer(webSockets === undefined ? {} : { shouldUpgradeCallback: asksForWebSocket }, onRequest)
  server.on(
    "checkContinue",
    (incoming, outgoing) => onRequest(incoming, outgoing, () => outgoing.headersSent || outgoing.writeContinue())
  )
  if (webSockets !== undefined) server.on("upgrade", onUpgrade)
  server.maxConnections = maxConnections
  server.keepAliveTimeout = idleMs
  server.headersTimeout = receiveMs.head
  server.requestTimeout = receiveMs.all
  // `closeIdleConnections` is disabled, because `close` calls it and would cut the connections whose first request is
  // still in transit.
  server.closeIdleConnections = () => {}
  yield* Effect.acquireRelease(openPort(server, address), () =>
    Effect.callback<void>((resume) => {
      if (server.listening) server.close(() => resume(Effect.void))
      else resume(Effect.void)
      server.closeAllConnections()
      // WebSocket connections are destroyed here, because `closeAllConnections` skips them although `close` waits for
      // them.
      for (const stream of upgradedStreams) stream.destroy()
    }).pipe(Effect.timeoutOption(FINALIZER_TIMEOUT_MS), withShutdownClock))

  const serve: Parameters<typeof HttpServer.make>[0]["serve"] = Effect.fnUntraced(function* (app, middleware) {
    const { interruptAll, run } = yield* makeAppRunner(app, middleware)
    // This app becomes the server's current app, and replaces any app that was served earlier.
    runApp = run
    yield* Effect.addFinalizer(() => {
      if (runApp === run) {
        runApp = undefined
        webSockets?.closeAll()
      }
      return interruptAll
    })
  })

  const { address: ip, port } = server.address() as AddressInfo
  return {
    server: HttpServer.make({ serve, address: NetAddress.inetAddressFromIpStringUnsafe(ip, port) }),
    port,
    stopAccepting: closePort(server),
    untilAllResponded: requestsInFlight.untilIdle,
    untilResponsesBegin: pendingHeaders.untilIdle
  }
})

/**
 * The `HttpServer` of effect on `node:http`, which all three runtimes have. It serves the routes of `web` and of `observe`.
 * `@effect/platform-node` needs a later Node than Sworm does; `test/web/contract.real.portable.test.ts` compares the two servers.
 */
import { Context, Effect, Fiber, Scope } from "effect"
import { HttpEffect, HttpServer, HttpServerError, HttpServerRequest, HttpServerResponse } from "effect/http"
import { NetAddress } from "effect/net"
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http"
import type { AddressInfo } from "node:net"
import type { Duplex } from "node:stream"
import type { TransportError } from "../../../src/SwormError.ts"
import type { Address } from "../../websocket/address.ts"
import { openPort } from "../../websocket/listening.ts"
import { makeRequest } from "./request.ts"
import { IncomingBody } from "./incomingBody.ts"
import { type AppResponse, respond } from "./response.ts"
import { RequestsUnderWay } from "./underWay.ts"
import { onlyWebSockets, refusalOf, type WebSocketAcceptor } from "./upgrades.ts"
import { withClosingClock } from "../../../src/util/closingClock.ts"

type AppRequest = HttpServerRequest.HttpServerRequest

/** Balancers keep idle connections for 60 seconds, and a request that meets the server's close fails. */
export const IDLE_MS = 75_000

/** How long interrupted handlers get for their finalizers when the server stops. */
const FINALIZERS_MS = 1000

/** How long the port stays open for connections that keep arriving. */
const BACKLOG_MS = 1000

export interface PortOptions {
  readonly address: Address
  readonly maxConnections: number
  /** How long a connection may be idle between two requests. */
  readonly idleMs: number
  /** How long a client may take to send the head of a request, and all of it. */
  readonly receiveMs: { readonly head: number; readonly all: number }
  /** Answers a request in place of the app and its middleware, or changes the request before they see it. */
  readonly screen?: (request: AppRequest, isServing: boolean) => AppRequest | AppResponse
  /** Whether responses ask for a new connection. */
  readonly isLeaving?: () => boolean
  /** Without it, requests for WebSockets are ordinary requests. */
  readonly webSockets?: WebSocketAcceptor
}

export interface OpenPort {
  readonly server: HttpServer.HttpServer["Service"]
  readonly port: number
  /** Refuses new connections. Those that are open go on. */
  readonly stopAccepting: Effect.Effect<void>
  /** Returns once all requests have their responses. An open WebSocket has had its response. */
  readonly answered: Effect.Effect<void>
}

type SendResponse = (response: AppResponse) => Effect.Effect<unknown>

/** Runs an app for a request. */
type RunApp = (request: AppRequest, reply: SendResponse) => Fiber.Fiber<unknown>

const unavailable = HttpServerResponse.empty({ status: 503 })
const switched = HttpServerResponse.empty({ status: 101 })

const abort = (fiber: Fiber.Fiber<unknown>): void =>
  fiber.interruptUnsafe(undefined, HttpServerError.ClientAbort.annotation)

/** The listeners of `whenClosed` that wait for each connection. */
const waiting = new WeakMap<Duplex, Set<() => void>>()

/** Calls `onClose` when a response is complete or its client has gone. One that is queued behind another has no event for that. */
const whenClosed = ({ socket }: IncomingMessage, outgoing: ServerResponse, onClose: () => void): void => {
  const listeners = waiting.get(socket) ?? new Set()
  if (!waiting.has(socket)) socket.once("close", () => listeners.forEach((listener) => listener()))
  const close = (): void => void (listeners.delete(close) && onClose())
  waiting.set(socket, listeners.add(close))
  outgoing.once("close", close)
}

/**
 * Closes the port after a turn of the event loop in which no connection has arrived. The kernel resets connections that
 * wait to be accepted, and their clients can't know whether their requests have begun.
 */
const closePort = (server: Server): Effect.Effect<void> =>
  Effect.callback((resume) => {
    const untilMs = performance.now() + BACKLOG_MS
    let hasAccepted = true
    server.on("connection", () => hasAccepted = true)
    const turn = (): void => {
      if (!hasAccepted || performance.now() > untilMs) {
        if (server.listening) server.close()
        return resume(Effect.void)
      }
      hasAccepted = false
      // Deno accepts nothing between two immediates, and on Node a timer comes before the poll for connections
      setTimeout(() => setImmediate(turn), 1)
    }
    turn()
  })

/** Listens until the scope closes. Requests get 503 while no app is served. */
export const openServer = Effect.fnUntraced(function* (
  { address, idleMs, isLeaving = () => false, maxConnections, receiveMs, screen, webSockets }: PortOptions
): Effect.fn.Return<OpenPort, TransportError, Scope.Scope> {
  let runApp: RunApp | undefined
  const underWay = new RequestsUnderWay()
  const upgraded = new Set<Duplex>()

  const handle: RunApp = (request, reply) => {
    const screened = screen?.(request, runApp !== undefined) ?? request
    if (HttpServerResponse.isHttpServerResponse(screened)) return Effect.runFork(reply(screened))
    return runApp === undefined ? Effect.runFork(reply(unavailable)) : runApp(screened, reply)
  }

  const onRequest = (incoming: IncomingMessage, outgoing: ServerResponse, invite?: () => void): void => {
    // a client may reset the connection at any time
    incoming.on("error", () => {})
    const end = underWay.begin()
    const body = new IncomingBody(incoming, invite)
    const isHead = incoming.method === "HEAD"
    const fiber = handle(
      makeRequest(incoming, body),
      (response) => respond({ outgoing, body, isHead, isLast: isLeaving() }, response)
    )
    whenClosed(incoming, outgoing, () => {
      end()
      if (!outgoing.writableEnded) abort(fiber)
    })
  }

  const onUpgrade = (incoming: IncomingMessage, stream: Duplex, head: Uint8Array): void => {
    stream.on("error", () => {})
    upgraded.add(stream)
    const end = underWay.begin()
    const scope = Scope.makeUnsafe()
    const body = new IncomingBody(incoming)
    let isOpen = false
    const onOpen = (): void => {
      isOpen = true
      end()
    }
    const socket = Effect.runSync(Effect.cached(webSockets!.accept({ incoming, stream, head, scope, onOpen })))
    const fiber = handle(makeRequest(incoming, body, socket), (response) => {
      if (isOpen) return Effect.succeed(switched)
      if (stream.destroyed || stream.writableEnded) return Effect.void
      return respond({ outgoing: refusalOf(incoming, stream), body, isHead: false, isLast: true }, response)
    })
    fiber.addObserver((exit) => Effect.runFork(Scope.close(scope, exit)))
    // the server's sockets are half-open, so a client that gives up closes nothing
    stream.once("end", () => isOpen || stream.destroy())
    stream.once("close", () => {
      upgraded.delete(stream)
      end()
      if (!stream.writableEnded) abort(fiber)
    })
  }

  const server = createServer(webSockets === undefined ? {} : onlyWebSockets, onRequest)
  server.on(
    "checkContinue",
    (incoming, outgoing) => onRequest(incoming, outgoing, () => outgoing.headersSent || outgoing.writeContinue())
  )
  if (webSockets !== undefined) server.on("upgrade", onUpgrade)
  server.maxConnections = maxConnections
  server.keepAliveTimeout = idleMs
  server.headersTimeout = receiveMs.head
  server.requestTimeout = receiveMs.all
  // `close` would cut connections whose first request is on its way
  server.closeIdleConnections = () => {}
  yield* Effect.acquireRelease(openPort(server, address), () =>
    Effect.callback<void>((resume) => {
      if (server.listening) server.close(() => resume(Effect.void))
      else resume(Effect.void)
      server.closeAllConnections()
      // upgraded connections are not among those, and `close` waits for them
      for (const stream of upgraded) stream.destroy()
    }).pipe(Effect.timeoutOption(FINALIZERS_MS), withClosingClock))

  const serve: Parameters<typeof HttpServer.make>[0]["serve"] = Effect.fnUntraced(function* (app, middleware) {
    const context = yield* Effect.context<never>()
    const running = new Set<Fiber.Fiber<unknown>>()
    const replies = new WeakMap<object, SendResponse>()
    const handled = HttpEffect.toHandled(app, ({ source }, response) => replies.get(source)!(response), middleware)
    // a later app replaces an earlier one
    const run: RunApp = runApp = (request, reply) => {
      replies.set(request.source, reply)
      const fiber = Effect.runForkWith(Context.add(context, HttpServerRequest.HttpServerRequest, request))(handled)
      running.add(fiber)
      fiber.addObserver(() => running.delete(fiber))
      return fiber
    }
    yield* Effect.addFinalizer(() => {
      if (runApp === run) {
        runApp = undefined
        webSockets?.closeAll()
      }
      return withClosingClock(Effect.timeoutOption(Fiber.interruptAll([...running]), FINALIZERS_MS))
    })
  })

  const { address: ip, port } = server.address() as AddressInfo
  return {
    server: HttpServer.make({ serve, address: NetAddress.inetAddressFromIpStringUnsafe(ip, port) }),
    port,
    stopAccepting: closePort(server),
    answered: underWay.done
  }
})

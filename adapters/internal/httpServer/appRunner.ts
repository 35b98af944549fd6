/** Runs an app for the requests of a `node:http` server, which may be Sworm's own server or the user's. */
import { Context, Effect, Fiber, Scope } from "effect"
import { HttpEffect, type HttpMiddleware, HttpServerError, HttpServerRequest, HttpServerResponse } from "effect/http"
import type { IncomingMessage, ServerResponse } from "node:http"
import type { Duplex } from "node:stream"
import { withShutdownClock } from "../../../src/util/time/shutdownClock.ts"
import type { ActiveRequests } from "./activeRequests.ts"
import { IncomingBody } from "./incomingBody.ts"
import { makeRequest } from "./request.ts"
import { type AppResponse, respond } from "./response.ts"
import { rejectionResponseOf, type UpgradeRequest, type WebSocketAcceptor } from "./upgrades.ts"

export type AppRequest = HttpServerRequest.HttpServerRequest

type SendResponse = (response: AppResponse) => Effect.Effect<unknown>

/** Runs an app for a request. */
export type RunApp = (request: AppRequest, reply: SendResponse) => Fiber.Fiber<unknown>

/** An app that serves requests, each in its own fiber. */
export interface AppRunner {
  readonly run: RunApp
  readonly interruptAll: Effect.Effect<unknown>
}

/** The parts of a server that a request needs. */
export interface RequestHost {
  readonly run: RunApp
  /** The requests whose responses are not complete yet. The handshake counts as the response of a WebSocket. */
  readonly requests: Pick<ActiveRequests, "begin">
  /** The ordinary requests whose responses have not begun yet. */
  readonly pendingHeaders?: Pick<ActiveRequests, "begin">
  /** Whether responses must close their connections, so that clients reconnect elsewhere. */
  readonly isLeaving: () => boolean
}

/** How long interrupted handlers get for their finalizers when the server stops. */
export const FINALIZER_TIMEOUT_MS = 1000

const switchingProtocolsResponse = HttpServerResponse.empty({ status: 101 })

/** Ignores the errors of a socket. A client may reset its connection at any time, which must not crash the program. */
export const ignoreError = (): void => {}

/** Interrupts the request of a client that has disconnected. */
export const abort = (fiber: Fiber.Fiber<unknown>): void =>
  fiber.interruptUnsafe(undefined, HttpServerError.ClientAbort.annotation)

/** The listeners that `whenClosed` has registered for each connection. */
const closeListeners = new WeakMap<Duplex, Set<() => void>>()

/**
 * Calls `onClose` when a response is complete or its client has disconnected. A response that is queued behind another
 * emits no event for a disconnect, so the socket is also watched.
 */
const whenClosed = ({ socket }: IncomingMessage, outgoing: ServerResponse, onClose: () => void): void => {
  const listeners = closeListeners.get(socket) ?? new Set()
  if (!closeListeners.has(socket)) socket.once("close", () => listeners.forEach((listener) => listener()))
  const close = (): void => void (listeners.delete(close) && onClose())
  closeListeners.set(socket, listeners.add(close))
  outgoing.once("close", close)
}

/** Prepares an app to run with the current services. */
export const makeAppRunner = (
  app: Effect.Effect<AppResponse, unknown, AppRequest | Scope.Scope>,
  middleware?: HttpMiddleware.HttpMiddleware
): Effect.Effect<AppRunner> =>
  Effect.map(Effect.context<never>(), (context) => {
    const runningFibers = new Set<Fiber.Fiber<unknown>>()
    const replies = new WeakMap<object, SendResponse>()
    const handle = HttpEffect.toHandled(app, ({ source }, response) => replies.get(source)!(response), middleware)
    return {
      run: (request, reply) => {
        replies.set(request.source, reply)
        const fiber = Effect.runForkWith(Context.add(context, HttpServerRequest.HttpServerRequest, request))(handle)
        runningFibers.add(fiber)
        fiber.addObserver(() => runningFibers.delete(fiber))
        return fiber
      },
      interruptAll: Effect.suspend(() =>
        withShutdownClock(Effect.timeoutOption(Fiber.interruptAll([...runningFibers]), FINALIZER_TIMEOUT_MS))
      )
    }
  })

/** Serves an ordinary request, and interrupts the app if the client disconnects. */
export const serveRequest = (
  { isLeaving, requests, run, pendingHeaders }: RequestHost,
  incoming: IncomingMessage,
  outgoing: ServerResponse,
  body: IncomingBody
): void => {
  incoming.on("error", ignoreError)
  const markCompleted = requests.begin()
  const markBegun = pendingHeaders?.begin()
  const isHead = incoming.method === "HEAD"
  const fiber = run(makeRequest(incoming, body), (response) => {
    markBegun?.()
    return respond({ outgoing, body, isHead, isLast: isLeaving() }, response)
  })
  whenClosed(incoming, outgoing, () => {
    markBegun?.()
    markCompleted()
    if (!outgoing.writableEnded) abort(fiber)
  })
}

/** Serves a request for a WebSocket. The app either opens the socket, or rejects the request with a response. */
export const serveUpgrade = (
  { requests, run }: RequestHost,
  webSockets: WebSocketAcceptor,
  { head, incoming, stream }: Pick<UpgradeRequest, "head" | "incoming" | "stream">
): void => {
  stream.on("error", ignoreError)
  const markCompleted = requests.begin()
  const scope = Scope.makeUnsafe()
  const body = new IncomingBody(incoming)
  let isOpen = false
  const onOpen = (): void => {
    isOpen = true
    markCompleted()
  }
  const socket = webSockets.accept({ incoming, stream, head, scope, onOpen })
  const fiber = run(makeRequest(incoming, body, socket), (response) => {
    if (isOpen) return Effect.succeed(switchingProtocolsResponse)
    if (stream.destroyed || stream.writableEnded) return Effect.void
    return respond({ outgoing: rejectionResponseOf(incoming, stream), body, isHead: false, isLast: true }, response)
  })
  fiber.addObserver((exit) => Effect.runFork(Scope.close(scope, exit)))
  // The server allows half-open sockets, so a socket must be destroyed explicitly if its client leaves before the
  // handshake.
  stream.on("end", () => isOpen || stream.destroy())
  stream.on("close", () => {
    markCompleted()
    if (!stream.writableEnded) abort(fiber)
  })
}

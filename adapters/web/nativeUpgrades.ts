/** Upgrades the requests of `Deno.serve` and `Bun.serve` to WebSockets. */
import { Effect, Scope } from "effect"
import { Headers, HttpServerRequest, HttpServerResponse } from "effect/http"
import type { Socket } from "effect/socket"
import { abort, type RequestHost } from "../internal/httpServer/appRunner.ts"
import { type HttpRequest, rejectionResponse } from "./httpHelpers.ts"
import { NativeSocket, type RuntimeSocket } from "./nativeSocket.ts"
import { ABNORMAL_CLOSURE } from "./rawSocket.ts"
import type { ServerSockets } from "./sockets.ts"

/** The option `websocket` of `Bun.serve`. Its functions handle the sockets that have `socket.data.sworm`, and ignore all others. */
export interface BunSocketHandlers {
  /** The largest message that any of the routes accepts. */
  readonly maxPayloadLength: number
  /** Bun drops messages above this limit, so the limit is lifted. Sworm limits the unsent bytes itself. */
  readonly backpressureLimit: number
  /** Bun's own timeout is disabled, because `silenceTimeout` applies. */
  readonly idleTimeout: number
  /** Starts serving a socket. */
  readonly open: (socket: object) => void
  /** Passes a message to the socket's route. */
  readonly message: (socket: object, data: string | Uint8Array) => void
  /** Resumes the writers of a socket. */
  readonly drain: (socket: object) => void
  /** Records that the client is alive. */
  readonly pong: (socket: object, data: Uint8Array) => void
  /** Ends the socket's streams. */
  readonly close: (socket: object, code: number, reason: string) => void
}

interface BunSocket extends RuntimeSocket {
  readonly data?: { readonly sworm?: NativeSocket }
}

interface BunServer {
  upgrade(request: Request, options: Pick<BunSocket, "data">): boolean
}

interface DenoUpgrades {
  upgradeWebSocket(
    request: Request,
    options: { idleTimeout: number }
  ): { socket: WebSocket & RuntimeSocket; response: Response }
}

const ownerOf = (socket: object): NativeSocket | undefined => (socket as BunSocket).data?.sworm

export const bunSocketHandlers = (maxPayloadLength: number): BunSocketHandlers => ({
  maxPayloadLength,
  backpressureLimit: 2 ** 31 - 1,
  idleTimeout: 0,
  open: (socket) => ownerOf(socket)?.onOpen(socket as BunSocket),
  message: (socket, data) => ownerOf(socket)?.onMessage(data),
  drain: (socket) => ownerOf(socket)?.onDrain(),
  pong: (socket, data) => void ownerOf(socket)?.emit("pong", data),
  close: (socket, code, reason) => ownerOf(socket)?.onClose(code, reason)
})

/** Performs a handshake, and returns the response for the server. Throws if the request can't be upgraded. */
type NativeUpgrade = (request: Request, socket: NativeSocket) => Response

const isBunServer = (server: unknown): server is BunServer => typeof Object(server).upgrade === "function"

const bunUpgrade = (server: BunServer): NativeUpgrade => (request, sworm) => {
  if (!server.upgrade(request, { data: { sworm } })) throw new Error("the request is invalid, or is not Bun's original")
  // Bun ignores this response, but frameworks such as Hono expect one.
  return new Response(null)
}

const denoUpgrade = (deno: DenoUpgrades, silenceMs: number): NativeUpgrade => (request, owner) => {
  const { response, socket } = deno.upgradeWebSocket(request, { idleTimeout: Math.ceil(silenceMs / 1000) })
  socket.binaryType = "arraybuffer"
  socket.onopen = () => owner.onOpen(socket)
  socket.onmessage = ({ data }) => owner.onMessage(typeof data === "string" ? data : new Uint8Array(data))
  socket.onerror = () => owner.onClose(ABNORMAL_CLOSURE)
  socket.onclose = ({ code, reason }) => owner.onClose(code, reason)
  return response
}

const FOREIGN_HANDLERS =
  "Bun has accepted a WebSocket, but hasn't passed it to Web.handlers, so new clients now use HTTP. Give Bun.serve the option " +
  "{ websocket: web.websocket }. In Elysia, give that option to listen(), and not to the constructor"

/**
 * Returns a function that finds this runtime's way to upgrade a `Request`, if it has one. `server` is the second argument of
 * `fetch`. A Bun server whose sockets never reach Sworm has no such way, so that its clients fall back to HTTP.
 */
export const makeNativeUpgrades = (
  silenceMs: number,
  warn: (text: string) => void
): (server: unknown) => NativeUpgrade | undefined => {
  /** Whether a server passes its sockets on. One socket proves that it does, so no client can disable the sockets later. */
  const passesSockets = new WeakMap<BunServer, boolean>()
  const watchedUpgrade = (server: BunServer): NativeUpgrade => (request, socket) => {
    socket.once("open", () => passesSockets.set(server, true)).once("timeout", () => {
      if (passesSockets.has(server)) return
      passesSockets.set(server, false)
      warn(FOREIGN_HANDLERS)
    })
    return bunUpgrade(server)(request, socket)
  }
  return (server) => {
    if (isBunServer(server)) return passesSockets.get(server) === false ? undefined : watchedUpgrade(server)
    const { Deno: deno } = globalThis as { readonly Deno?: DenoUpgrades }
    return deno && denoUpgrade(deno, silenceMs)
  }
}

/** Lets a request open a socket, as well as the modified copies that routers and middleware make of that request. */
const withSocket = (request: HttpRequest, socket: Effect.Effect<Socket.Socket>): HttpRequest => {
  const [modify, failToUpgrade] = [request.modify.bind(request), request.upgradeWith.bind(request)]
  const overrides: Pick<HttpRequest, "modify" | "upgradeWith"> = {
    modify: (changes) => withSocket(modify(changes), socket),
    upgradeWith: (options) =>
      Object.keys(Headers.fromInput(options.headers)).length === 0 ? socket : failToUpgrade(options)
  }
  return Object.defineProperty(Object.assign(request, overrides), "upgrade", { value: socket })
}

/**
 * Limits the wait for a socket. Deno reports nothing if a middleware discards the response of a handshake, and Bun reports
 * nothing if its server has other socket handlers.
 */
const OPEN_TIMEOUT_MS = 10_000

/** Serves a request for a WebSocket. The routes either open the socket, or reject the request with a response. */
export const serveNativeUpgrade = (
  { requests, run }: RequestHost,
  sockets: ServerSockets,
  request: Request,
  upgrade: NativeUpgrade
): Promise<Response> =>
  new Promise((respond) => {
    // The routes get a copy, because Deno and Bun invalidate a request when they upgrade it.
    const copy = HttpServerRequest.fromWeb(new Request(request.url, { headers: request.headers }))
    const markCompleted = requests.begin()
    const scope = Scope.makeUnsafe()
    let hasBegunHandshake = false
    const accept = sockets.acceptWith(scope, (maxBytes, onOpen, onFailure) => {
      hasBegunHandshake = true
      const socket = new NativeSocket(maxBytes)
      const timer = setTimeout(() => {
        socket.emit("timeout")
        socket.terminate()
      }, OPEN_TIMEOUT_MS)
      socket.once("open", () => {
        clearTimeout(timer)
        markCompleted()
        onOpen(socket)
      })
      socket.once("close", (code) => {
        clearTimeout(timer)
        onFailure()
        // As in `node:http`, only a broken connection interrupts the route. The route's reader sees the close first.
        if (code === ABNORMAL_CLOSURE) setTimeout(() => abort(fiber))
      })
      try {
        respond(upgrade(request, socket))
      } catch (cause) {
        respond(HttpServerResponse.toWeb(rejectionResponse(400, `the server can't open the WebSocket: ${cause}`)))
        socket.terminate()
      }
    })
    const fiber = run(
      withSocket(copy, accept),
      (response) =>
        Effect.onError(
          Effect.sync(() => hasBegunHandshake || respond(HttpServerResponse.toWeb(response))),
          () => Effect.sync(() => respond(new Response(null, { status: 500 })))
        )
    )
    fiber.addObserver((exit) => {
      markCompleted()
      Effect.runFork(Scope.close(scope, exit))
    })
  })

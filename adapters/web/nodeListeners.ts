/** The listeners that serve routes in the user's `node:http` server, and in frameworks such as Express and Vite. */
import { Effect, Stream } from "effect"
import { Buffer } from "node:buffer"
import type { EventEmitter } from "node:events"
import type { IncomingMessage, ServerResponse } from "node:http"
import type { Duplex } from "node:stream"
import { ignoreError, type RequestHost, serveRequest, serveUpgrade } from "../internal/httpServer/appRunner.ts"
import { IncomingBody } from "../internal/httpServer/incomingBody.ts"
import { asksForWebSocket, type WebSocketAcceptor } from "../internal/httpServer/upgrades.ts"
import type { HandshakeWatch } from "./handshakeWatch.ts"
import { isJson, rejectionResponse } from "./httpHelpers.ts"
import { hideDottedI } from "./routerCaseWorkaround.ts"
import type { RouteTable } from "./routeTable.ts"

/** A request with the fields that Express, Connect and their body parsers add. */
interface FrameworkRequest extends IncomingMessage {
  /** The URL before a framework has removed the path at which the listener is mounted. */
  readonly originalUrl?: string
  readonly body?: unknown
}

const LOST_BODY = "another middleware has already read the body of the request: add web.listener before that middleware"

/** A body that a parser such as `express.json()` has already read. */
class ParsedBody extends IncomingBody {
  readonly #content: unknown

  constructor(incoming: FrameworkRequest) {
    super(incoming)
    this.#content = incoming.body
  }

  override get chunks(): Stream.Stream<Uint8Array, Error> {
    const content = this.#content
    // `JSON.stringify` can throw for a body that is nested very deeply.
    return Stream.fromEffect(
      Effect.try(() =>
        content instanceof Uint8Array
          ? content
          : Buffer.from(typeof content === "string" ? content : JSON.stringify(content))
      )
    )
  }
}

/** Returns the body of a request, or `undefined` if a middleware has read the body, and the body can't be restored. */
const bodyOf = (incoming: FrameworkRequest): IncomingBody | undefined => {
  const unreadBody = new IncomingBody(incoming)
  if (!incoming.readableEnded || unreadBody.length === 0) return unreadBody
  const { body, headers } = incoming
  // A string may be the text of a JSON body or its parsed value, so only the length can show that it is the text.
  const isVerbatim = body instanceof Uint8Array ||
    (typeof body === "string" && Buffer.byteLength(body) === unreadBody.length)
  const isParsedJson = body !== undefined && typeof body !== "string" &&
    isJson({ "content-type": headers["content-type"] })
  return isVerbatim || isParsedJson ? new ParsedBody(incoming) : undefined
}

/** Returns a host that rejects each request without running the routes. */
const rejecting = (host: RequestHost, status: number, error: string): RequestHost => ({
  ...host,
  run: (_, reply) => Effect.runFork(reply(rejectionResponse(status, error)))
})

/** Returns the listener for requests, which is also a middleware. */
export const requestListener =
  (host: RequestHost, routes: RouteTable, handshakes: HandshakeWatch, warn: (text: string) => void) =>
  (request: object, response: object, next?: () => void): void => {
    const [incoming, outgoing] = [request as FrameworkRequest, response as ServerResponse]
    // Routes match the full path, because the `upgrade` event knows nothing of where a listener is mounted.
    const url = incoming.originalUrl ?? incoming.url!
    const isRouted = routes.has(incoming.method!, url) || routes.has(incoming.method!, hideDottedI(url))
    if (!isRouted && next !== undefined) return next()
    handshakes.onRequest(incoming)
    // The client may have disconnected while an earlier middleware was waiting.
    if (incoming.socket.destroyed) return
    incoming.url = url
    // In HTTP/2, which Vite uses for HTTPS, `:authority` replaces the header that the origin check needs.
    if (incoming.httpVersionMajor === 2) incoming.headers.host ??= incoming.headers[":authority"] as string
    const body = bodyOf(incoming)
    if (body !== undefined) return serveRequest(host, incoming, outgoing, body)
    warn(`Web.handlers has rejected a request, because ${LOST_BODY}`)
    serveRequest(rejecting(host, 500, LOST_BODY), incoming, outgoing, new IncomingBody(incoming))
  }

/** Returns the listener for the `upgrade` event. */
export const upgradeListener = (
  host: RequestHost,
  routes: RouteTable,
  handshakes: HandshakeWatch,
  sockets: WebSocketAcceptor
): (request: object, socket: object, head: Uint8Array) => void =>
  function (this: Partial<EventEmitter> | undefined, request, socket, head) {
    const upgrade = { incoming: request as IncomingMessage, stream: socket as Duplex, head }
    if (upgrade.stream.destroyed) return
    const isWebSocket = asksForWebSocket(upgrade.incoming)
    if (isWebSocket && routes.has("GET", upgrade.incoming.url!)) {
      return handshakes.onUpgrade(upgrade, () => serveUpgrade(host, sockets, upgrade))
    }
    // Node has removed its own listener for errors, and the other listeners may ignore this request too.
    upgrade.stream.on("error", ignoreError)
    // Without another listener, nothing would ever respond to the request or close its connection.
    if (this?.listenerCount?.("upgrade") !== 1) return
    const rejectingHost = isWebSocket
      ? rejecting(host, 404, "no route accepts WebSockets at this path")
      : rejecting(host, 400, "this server upgrades only to WebSockets: send the request without the header upgrade")
    serveUpgrade(rejectingHost, sockets, upgrade)
  }

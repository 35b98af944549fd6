/**
 * Handles requests with an `Upgrade` header. Only WebSocket requests leave the HTTP parser. Other upgrades, such as the
 * `h2c` of Java's client, are treated as ordinary requests, so their bodies are read and their connections stay usable
 * (RFC 9110, 7.8).
 */
import type { Effect, Scope } from "effect"
import type { Socket } from "effect/socket"
import { type IncomingMessage, ServerResponse } from "node:http"
import type { Socket as NetSocket } from "node:net"
import type { Duplex } from "node:stream"

/** A request for a WebSocket. */
export interface UpgradeRequest {
  readonly incoming: IncomingMessage
  readonly stream: Duplex
  /** The bytes that have arrived after the request's headers. */
  readonly head: Uint8Array
  /** The scope of the request, which closes when the app has finished handling the request. */
  readonly scope: Scope.Scope
  /** Called when the handshake has been sent. */
  readonly onOpen: () => void
}

export interface WebSocketAcceptor {
  /**
   * Returns a socket that performs the handshake on its first use. Until then, the app can still reject the request.
   * Each run of the effect returns a socket of the same connection.
   */
  readonly accept: (request: UpgradeRequest) => Effect.Effect<Socket.Socket>
  /** Notifies all clients that the server is shutting down. */
  readonly closeAll: () => void
}

export const asksForWebSocket = ({ headers, method }: IncomingMessage): boolean =>
  method === "GET" && headers.upgrade?.toLowerCase() === "websocket"

/**
 * Creates the response for a request that the app has not upgraded. The connection closes afterwards, since no parser
 * reads it any more.
 */
export const rejectionResponseOf = (incoming: IncomingMessage, stream: Duplex): ServerResponse => {
  const outgoing = new ServerResponse(incoming)
  outgoing.assignSocket(stream as NetSocket)
  stream.on("drain", () => outgoing.emit("drain"))
  return outgoing.once("finish", () => stream.end(() => stream.destroy()))
}

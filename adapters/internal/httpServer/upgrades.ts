/**
 * Requests with an `Upgrade` header. Only those for a WebSocket leave the HTTP parser. Others, such as the `h2c` of Java's
 * client, are ordinary requests, with their bodies and on a connection that goes on (RFC 9110, 7.8).
 */
import type { Effect, Scope } from "effect"
import type { Socket } from "effect/socket"
import { IncomingMessage, type ServerOptions, ServerResponse } from "node:http"
import type { Socket as NetSocket } from "node:net"
import type { Duplex } from "node:stream"

/** A request for a WebSocket. */
export interface UpgradeRequest {
  readonly incoming: IncomingMessage
  readonly stream: Duplex
  /** Bytes that have arrived after the request's head. */
  readonly head: Uint8Array
  /** Closes when the app is done with the request. */
  readonly scope: Scope.Scope
  /** Is called when the handshake has been sent. */
  readonly onOpen: () => void
}

export interface WebSocketAcceptor {
  /** Returns a socket that shakes hands when it is first used: until then the app can refuse the request. */
  readonly accept: (request: UpgradeRequest) => Effect.Effect<Socket.Socket>
  /** Tells all clients that the server goes away. */
  readonly closeAll: () => void
}

const asksForWebSocket = ({ headers, method }: IncomingMessage): boolean =>
  method === "GET" && headers.upgrade?.toLowerCase() === "websocket"

const HAS_UPGRADE = Symbol("hasUpgrade")

/** Node 20 has no `shouldUpgradeCallback`, and decides by the property `upgrade`, which its parser sets. */
class SelectiveMessage extends IncomingMessage {
  declare [HAS_UPGRADE]: boolean | null

  get upgrade(): boolean {
    return this[HAS_UPGRADE] === true && (this.method === "CONNECT" || asksForWebSocket(this))
  }

  set upgrade(hasUpgrade: boolean | null) {
    this[HAS_UPGRADE] = hasUpgrade
  }
}

/** Options of `createServer`. Bun heeds only the callback. */
export const onlyWebSockets = {
  IncomingMessage: SelectiveMessage,
  shouldUpgradeCallback: asksForWebSocket
} as ServerOptions

/** Returns the response to a request that the app has not upgraded. No parser reads the connection any more, so it ends. */
export const refusalOf = (incoming: IncomingMessage, stream: Duplex): ServerResponse => {
  const outgoing = new ServerResponse(incoming)
  outgoing.assignSocket(stream as NetSocket)
  stream.on("drain", () => outgoing.emit("drain"))
  return outgoing.once("finish", () => stream.end(() => stream.destroy()))
}

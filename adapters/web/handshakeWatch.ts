/**
 * Warns if another WebSocket library on the user's server also responds to Sworm's handshakes. Node passes each handshake
 * to all listeners, and only the client would see the failure.
 */
import type { IncomingMessage } from "node:http"
import process from "node:process"
import { asksForWebSocket, type UpgradeRequest } from "../internal/httpServer/upgrades.ts"

const WARNING =
  "Another WebSocket library on this server also responds to the handshakes of Web.handlers, which breaks their sockets. " +
  'See "Share the port with other WebSockets" in docs/frameworks.md'

export class HandshakeWatch {
  readonly #warn: (text: string) => void
  readonly #handshakes = new WeakSet<IncomingMessage>()

  constructor(warn: (text: string) => void) {
    this.#warn = warn
  }

  /** Notices a handshake that arrives twice, because a plugin also passes it to the framework's routes, as Fastify's does. */
  onRequest(incoming: IncomingMessage): void {
    if (this.#handshakes.has(incoming)) this.#warn(WARNING)
    else if (asksForWebSocket(incoming)) this.#handshakes.add(incoming)
  }

  /** Runs `serve`, and notices a listener before or after it that rejects the handshake, as the package `ws` does. */
  onUpgrade({ incoming, stream }: Pick<UpgradeRequest, "incoming" | "stream">, serve: () => void): void {
    this.onRequest(incoming)
    const wasEnded = stream.writableEnded
    let isEndedByServe = false
    // The check is queued first, so that it runs after the other listeners, but before a route's rejection ends the stream.
    process.nextTick(() => stream.writableEnded && !isEndedByServe && this.#warn(WARNING))
    serve()
    isEndedByServe = stream.writableEnded && !wasEnded
  }
}

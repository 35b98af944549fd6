/** All open sockets of a transport, whether or not their peers are authenticated yet: their limit, and their end. */
import { Effect } from "effect"
import { WebSocket } from "ws"
import { closeSocket, Code } from "./connection.ts"
import type { RejectionLog } from "./rejectionLog.ts"
import { startTimeout } from "./timers.ts"

interface SocketLimits {
  readonly maxConnections: number
  readonly handshakeTimeoutMs: number
}

export class OpenSockets {
  readonly #limits: SocketLimits
  readonly #rejections: RejectionLog
  readonly #sockets = new Set<WebSocket>()
  /** Accepted sockets that are not authenticated yet, oldest first. */
  readonly #unauthenticated = new Set<WebSocket>()

  constructor(limits: SocketLimits, rejections: RejectionLog) {
    this.#limits = limits
    this.#rejections = rejections
  }

  /** Whether the dialled and the authenticated sockets have reached `maxConnections`. */
  get isFull(): boolean {
    return this.#sockets.size - this.#unauthenticated.size >= this.#limits.maxConnections
  }

  watch(socket: WebSocket): void {
    this.#sockets.add(socket)
    socket.on("close", () => this.#sockets.delete(socket))
  }

  /** Watches a socket that another program has dialled. */
  accept(socket: WebSocket): void {
    this.watch(socket)
    socket.on("error", () => socket.terminate())
    this.#unauthenticated.add(socket)
    socket.on("close", () => this.#unauthenticated.delete(socket))
    if (this.#unauthenticated.size > this.#limits.maxConnections) this.#terminateOldest()
  }

  /** Makes room for a new socket: a node needs only a moment for its handshake, so the oldest are strangers. */
  #terminateOldest(): void {
    for (const socket of this.#unauthenticated) {
      // on Deno and Bun, a terminated socket stays in the set for a while
      if (socket.readyState === WebSocket.OPEN) return socket.terminate()
    }
  }

  authenticated(socket: WebSocket): void {
    this.#unauthenticated.delete(socket)
  }

  /** Wraps the handler of an unauthenticated peer's messages: an exception closes this connection only. */
  guarded(socket: WebSocket, take: (data: unknown) => void): (data: unknown) => void {
    return (data) => {
      try {
        take(data)
      } catch (error) {
        this.#rejections.note("handshake", `The handshake with a node failed unexpectedly: ${String(error)}`)
        socket.terminate()
      }
    }
  }

  /** Sends the reason to the other side, and closes the socket. */
  refuse(socket: WebSocket, detail: string): void {
    closeSocket(socket, Code.refused, detail)
    startTimeout(this.#limits.handshakeTimeoutMs, () => socket.terminate())
  }

  /** Waits until all sockets have closed; terminates those that don't in time. */
  close(): Effect.Effect<void> {
    for (const socket of this.#sockets) if (socket.readyState === WebSocket.CONNECTING) socket.terminate()
    const closed = Effect.callback<void>((resume) => {
      const check = (): void => {
        if (this.#sockets.size === 0) resume(Effect.void)
      }
      for (const socket of this.#sockets) socket.once("close", () => queueMicrotask(check))
      check()
    })
    return Effect.timeoutOrElse(closed, {
      duration: 300,
      orElse: () =>
        Effect.sync(() => {
          for (const socket of this.#sockets) socket.terminate()
        })
    })
  }
}

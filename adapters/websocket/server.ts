/** The listening side: a WebSocket server that passes on each new socket. */
import { Effect, type Scope } from "effect"
import { createServer } from "node:http"
import type { AddressInfo, Server as NetServer, Socket } from "node:net"
import { type WebSocket, WebSocketServer } from "ws"
import type { TransportError } from "../../src/SwormError.ts"
import type { Address } from "./address.ts"
import { BATCH_BYTES } from "./connection.ts"
import { makeFront } from "./tlsFront.ts"
import { openPort } from "./listening.ts"
import { startTimeout } from "./timers.ts"
import type { Trust } from "./tls.ts"
import { withClosingClock } from "../../src/util/closingClock.ts"

export interface Server {
  /** The listening address, with the actual port. */
  readonly address: Address
  /** The same with the IP address that the socket has, where `address` may have a name. */
  readonly bound: Address
  /**
   * Sets the handler for new sockets. `from`: the remote address; `distrust`: why TLS could not authenticate the peer.
   */
  readonly accept: (take: (socket: WebSocket, from: string, distrust: string | undefined) => void) => void
}

/** Maximum size of a message: one frame of the largest size, or a batch of small ones. */
export const maxPayload = (maxFrameBytes: number): number => Math.max(maxFrameBytes, BATCH_BYTES) + 64 * 1024

interface ServerLimits {
  readonly maxFrameBytes: number
  readonly maxConnections: number
  readonly handshakeTimeoutMs: number
  readonly trust: Trust | undefined
}

export const listen = (
  { host, port }: Address,
  limits: ServerLimits
): Effect.Effect<Server, TransportError, Scope.Scope> =>
  Effect.suspend(() => {
    const web = createServer((_, response) => response.writeHead(426).end())
    const { distrust, server } = limits.trust === undefined
      ? { distrust: () => undefined, server: web }
      : makeFront(web, limits.trust)
    const closed = Effect.callback<void>((resume) => {
      server.close(() => resume(Effect.void))
    }).pipe(Effect.timeoutOrElse({ duration: 500, orElse: () => Effect.sync(() => web.closeAllConnections()) }))
    return Effect.map(
      Effect.acquireRelease(openPort(server, { host, port }), () => withClosingClock(closed)),
      (): Server => {
        server.on("error", () => {})
        const upgrading = closeIdle(server, limits)
        const sockets = new WebSocketServer({
          noServer: true,
          maxPayload: maxPayload(limits.maxFrameBytes),
          perMessageDeflate: false,
          clientTracking: false
        })
        const actual = server.address() as AddressInfo
        return {
          address: { host, port: actual.port },
          bound: { host: actual.address, port: actual.port },
          accept: (take) => {
            web.on("upgrade", (request, socket, head) => {
              upgrading(request.socket)
              const from = request.socket.remoteAddress?.replace(/^::ffff:/, "") ?? "an unknown address"
              const why = distrust(request.socket)
              sockets.handleUpgrade(request, socket, head, (socket) => take(socket, from, why))
            })
          }
        }
      }
    )
  })

/** Identifies a connection by its remote end: equal for the TCP socket and for the TLS socket on top of it. */
const endOf = ({ remoteAddress, remotePort }: Socket): string => `${remoteAddress} ${remotePort}`

/** Closes connections that request no WebSocket upgrade in time. The returned function exempts one that did. */
const closeIdle = (
  server: NetServer,
  limits: { readonly maxConnections: number; readonly handshakeTimeoutMs: number }
): (socket: Socket) => void => {
  const idle = new Map<string, { readonly socket: Socket; readonly timer: ReturnType<typeof startTimeout> }>()
  const exempt = (end: string): void => {
    clearTimeout(idle.get(end)?.timer)
    idle.delete(end)
  }
  server.on("connection", (socket) => {
    // a node requests the upgrade at once: above the limit, the oldest connection without one is closed
    if (idle.size >= limits.maxConnections) idle.values().next().value!.socket.destroy()
    const end = endOf(socket)
    idle.set(end, { socket, timer: startTimeout(limits.handshakeTimeoutMs, () => socket.destroy()) })
    socket.once("close", () => exempt(end))
  })
  return (socket) => exempt(endOf(socket))
}

/** UDP sockets for the tests of multicast. */
import { Effect, Scope } from "effect"
import { createSocket, type Socket } from "node:dgram"
import type { AddressInfo } from "node:net"

export const socketAt = (port: number, reuseAddr: boolean): Effect.Effect<Socket, never, Scope.Scope> =>
  Effect.acquireRelease(
    Effect.callback<Socket>((resume) => {
      const socket = createSocket({ type: "udp4", reuseAddr })
      socket.bind(port, reuseAddr ? undefined : "127.0.0.1", () => resume(Effect.succeed(socket)))
    }),
    (socket) => Effect.callback<void>((resume) => void socket.close(() => resume(Effect.void)))
  )

export const freePort: Effect.Effect<number> = Effect.scoped(
  Effect.map(socketAt(0, false), (socket) => (socket.address() as AddressInfo).port)
)

/** Opens the listening port of a server, and works around how the runtimes share ports among worker processes. */
import { Effect } from "effect"
import cluster from "node:cluster"
import { createServer, type Server } from "node:net"
import { TransportError } from "../../src/SwormError.ts"
import { type Address, formatAddress } from "./address.ts"
import { listenFailure } from "./socketErrors.ts"

/**
 * Listens exclusively. Otherwise all workers of `node:cluster`, which pm2 also uses, would share the port, and a peer
 * that dials one node could reach any of the workers.
 */
const listen = (server: Server, { host, port }: Address): Promise<void> =>
  new Promise((resolve, reject) => {
    server.once("error", reject).listen({ host, port, exclusive: true }, () => {
      server.off("error", reject)
      resolve()
    })
  })

/**
 * Whether HTTP servers share ports despite `exclusive`. Bun does this among workers, although not for plain TCP
 * servers.
 */
export const sharesPorts = (): boolean => "Bun" in globalThis && cluster.isWorker

/** Checks that a port is free, by binding and immediately releasing it. */
const checkFree = async (address: Address): Promise<void> => {
  const server = createServer((socket) => socket.destroy())
  await listen(server, address)
  await new Promise((closed) => server.close(closed))
}

export const canBind = (address: Address): Effect.Effect<boolean> =>
  Effect.isSuccess(Effect.tryPromise(() => checkFree(address)))

/**
 * The delays before retrying a busy port. Another node may hold the port for a moment, to check whether its last owner
 * is dead.
 */
const BUSY_PAUSES_MS = [20, 50, 150]

const listenWithRetries = async (server: Server, address: Address, attempt = 0): Promise<void> => {
  try {
    if (sharesPorts() && address.port !== 0) await checkFree(address)
    await listen(server, address)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "EADDRINUSE" || attempt === BUSY_PAUSES_MS.length) throw error
    await new Promise((resume) => setTimeout(resume, BUSY_PAUSES_MS[attempt]))
    await listenWithRetries(server, address, attempt + 1)
  }
}

const isIPv6Unavailable = (error: unknown): boolean =>
  ["EAFNOSUPPORT", "EADDRNOTAVAIL"].includes((error as NodeJS.ErrnoException).code ?? "")

/**
 * Opens the port. `[::]` listens on all interfaces, and falls back to all IPv4 interfaces on a machine without IPv6.
 */
export const openPort = (server: Server, address: Address): Effect.Effect<void, TransportError> =>
  Effect.tryPromise({
    try: async () => {
      try {
        await listenWithRetries(server, address)
      } catch (error) {
        if (address.host !== "::" || !isIPv6Unavailable(error)) throw error
        await listenWithRetries(server, { ...address, host: "0.0.0.0" })
      }
    },
    catch: (error) =>
      new TransportError({
        reason: "Listen",
        address: formatAddress(address),
        detail: listenFailure(error instanceof Error ? error : new Error(String(error)))
      })
  })

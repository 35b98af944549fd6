/** Opens the listening port of a server, and works around how the runtimes share ports among worker processes. */
import { Effect } from "effect"
import cluster from "node:cluster"
import { createServer, type Server } from "node:net"
import { TransportError } from "../../src/SwormError.ts"
import { type Address, formatAddress } from "./address.ts"
import { listenFailure } from "./failures.ts"

/**
 * Listens exclusively. Otherwise all workers of `node:cluster`, which pm2 uses as well, would share the port, and peers
 * of one node would reach any of them.
 */
const listen = (server: Server, { host, port }: Address): Promise<void> =>
  new Promise((resolve, reject) => {
    server.once("error", reject).listen({ host, port, exclusive: true }, () => {
      server.off("error", reject)
      resolve()
    })
  })

/** Bun shares the ports of HTTP servers among workers even so, but not those of other servers. */
export const sharesPorts = (): boolean => "Bun" in globalThis && cluster.isWorker

/** Binds a port and releases it at once. */
const checkFree = async (address: Address): Promise<void> => {
  const server = createServer((socket) => socket.destroy())
  await listen(server, address)
  await new Promise((closed) => server.close(closed))
}

export const canBind = (address: Address): Effect.Effect<boolean> =>
  Effect.isSuccess(Effect.tryPromise(() => checkFree(address)))

/** Another node may have the port for a moment, to find out whether its last owner is dead. */
const BUSY_PAUSES_MS = [20, 50, 150]

const listenPatiently = async (server: Server, address: Address, attempt = 0): Promise<void> => {
  try {
    if (sharesPorts() && address.port !== 0) await checkFree(address)
    await listen(server, address)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "EADDRINUSE" || attempt === BUSY_PAUSES_MS.length) throw error
    await new Promise((resume) => setTimeout(resume, BUSY_PAUSES_MS[attempt]))
    await listenPatiently(server, address, attempt + 1)
  }
}

const hasNoIPv6 = (error: unknown): boolean =>
  ["EAFNOSUPPORT", "EADDRNOTAVAIL"].includes((error as NodeJS.ErrnoException).code ?? "")

/** Opens the port. `[::]` listens on all interfaces; on a machine without IPv6, on all IPv4 interfaces. */
export const openPort = (server: Server, address: Address): Effect.Effect<void, TransportError> =>
  Effect.tryPromise({
    try: async () => {
      try {
        await listenPatiently(server, address)
      } catch (error) {
        if (address.host !== "::" || !hasNoIPv6(error)) throw error
        await listenPatiently(server, { ...address, host: "0.0.0.0" })
      }
    },
    catch: (error) =>
      new TransportError({
        reason: "Listen",
        address: formatAddress(address),
        detail: listenFailure(error instanceof Error ? error : new Error(String(error)))
      })
  })

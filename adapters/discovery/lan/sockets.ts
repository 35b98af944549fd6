/**
 * The UDP sockets for announcements. One socket receives, and each network interface has its own socket for sending,
 * because a socket sends through only one interface at a time.
 */
import { Buffer } from "node:buffer"
import { createSocket, type RemoteInfo, type Socket } from "node:dgram"
import type { Interface } from "./interfaces.ts"

export interface MulticastTarget {
  readonly group: string
  readonly port: number
  /** Whether to broadcast to the whole network instead of sending to the group. */
  readonly broadcast: boolean
}

export interface Sockets {
  /** Sends a datagram through each interface. `makeDatagram` creates the datagram for an interface. */
  readonly send: (makeDatagram: (networkInterface: Interface) => Uint8Array) => void
  /** Whether all interfaces could be opened, and at least one interface can send. */
  readonly isHealthy: () => boolean
  /** Returns the reason if no interface can send. */
  readonly failure: () => string | undefined
  readonly close: () => void
}

export const open = async (
  { broadcast, group, port }: MulticastTarget,
  interfaces: ReadonlyArray<Interface>,
  onDatagram: (bytes: Buffer, from: RemoteInfo) => void
): Promise<Sockets> => {
  const sockets: Array<Socket> = []
  const failures = new Map<string, string>()
  const close = (): void => {
    for (const socket of sockets.splice(0)) socket.close()
  }
  const bind = async (port: number, address?: string): Promise<Socket> => {
    const socket = createSocket({ type: "udp4", reuseAddr: address === undefined })
    sockets.push(socket)
    await new Promise<void>((resolve, reject) => {
      // This listener is never removed, because an `error` event without a listener ends the program.
      socket.on("error", reject)
      // Without `exclusive`, the workers of `node:cluster` would share one socket, and each datagram would reach only
      // one worker.
      socket.bind({ port, exclusive: true, ...address === undefined ? {} : { address } }, resolve)
    })
    return socket
  }
  try {
    const receiver = await bind(port)
    receiver.on("message", onDatagram)
    const senders = new Map<Interface, Socket>()
    for (const networkInterface of interfaces) {
      try {
        if (!broadcast) receiver.addMembership(group, networkInterface.address)
        const socket = await bind(0, networkInterface.address)
        if (broadcast) socket.setBroadcast(true)
        else {
          socket.setMulticastInterface(networkInterface.address)
          socket.setMulticastTTL(1)
          socket.setMulticastLoopback(true)
        }
        senders.set(networkInterface, socket)
      } catch (error) {
        failures.set(networkInterface.name, reasonOf(error))
      }
    }
    const failure = (): string | undefined =>
      interfaces.every(({ name }) => failures.has(name)) ? [...failures.values()][0] : undefined
    return {
      send: (makeDatagram) => {
        for (const [networkInterface, socket] of senders) {
          socket.send(makeDatagram(networkInterface), port, broadcast ? networkInterface.broadcast : group, (error) => {
            if (error instanceof Error) failures.set(networkInterface.name, reasonOf(error))
            else failures.delete(networkInterface.name)
          })
        }
      },
      isHealthy: () => senders.size === interfaces.length && failure() === undefined,
      failure,
      close
    }
  } catch (error) {
    close()
    throw new Error(reasonOf(error), { cause: error })
  }
}

const reasonByCode: Readonly<Record<string, string>> = {
  EADDRINUSE: "another program has its port and shares it with nobody",
  EACCES: "this program may not send there",
  EPERM: "this machine's firewall lets nothing out",
  ENETUNREACH: "there is no route to it: the network may be down",
  ENODEV: "this network carries no multicast",
  EINVAL: "this is not a multicast address"
}

const reasonOf = (error: unknown): string => {
  const { code = "", message } = error as NodeJS.ErrnoException
  return reasonByCode[code] ?? message
}

/** A narrow link to a database, on loopback. All connections share one queue, in which each has up to 64 KiB, like a TCP window. */
import { once } from "node:events"
import { type AddressInfo, connect, createServer, type Socket } from "node:net"
import { pipeline, Transform } from "node:stream"

export interface Link {
  readonly url: string
  /** Limits both directions together. */
  narrow(bytesPerSecond: number): void
  close(): void
}

export const startLink = async (url: string): Promise<Link> => {
  const address = new URL(url)
  const target = { host: address.hostname, port: Number(address.port), noDelay: true }
  let [bytesPerSecond, freeMs] = [Infinity, 0]
  const carry = (from: Socket, to: Socket): void => {
    const queue = new Transform({
      transform: (chunk: Uint8Array, _, done) => {
        const nowMs = performance.now()
        freeMs = Math.max(freeMs, nowMs) + 1000 * chunk.length / bytesPerSecond
        setTimeout(() => done(null, chunk), freeMs - nowMs)
      }
    })
    pipeline(from, queue, to, () => {})
  }
  const proxy = createServer({ noDelay: true }, (client) => {
    const server = connect(target)
    carry(client, server)
    carry(server, client)
  })
  await once(proxy.listen(0, "127.0.0.1"), "listening")
  address.port = `${(proxy.address() as AddressInfo).port}`
  return { url: address.href, narrow: (limit) => void (bytesPerSecond = limit), close: () => void proxy.close() }
}

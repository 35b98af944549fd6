/** A proxy on loopback in front of a database. */
import { once } from "node:events"
import { type AddressInfo, connect, createServer, type Socket } from "node:net"

/** Passes requests on; `answer` has to pass on the replies of each connection. Returns the proxy's address. */
export const startProxy = async (url: string, answer: (client: Socket, server: Socket) => void): Promise<string> => {
  const address = new URL(url)
  const target = { host: address.hostname, port: Number(address.port), noDelay: true }
  const proxy = createServer({ noDelay: true }, (client) => {
    const server = connect(target).on("error", () => client.destroy())
    client.on("error", () => server.destroy()).pipe(server)
    answer(client, server)
  })
  await once(proxy.listen(0, "127.0.0.1"), "listening")
  address.port = `${(proxy.address() as AddressInfo).port}`
  return address.href
}

/** The stored counters behind plain HTTP: `POST /NAME` returns the count. */
import { once } from "node:events"
import { createServer } from "node:http"
import type { AddressInfo } from "node:net"
import { sqliteStores } from "./databases.ts"
import { startStored, storedLayer } from "./program.ts"

/** Returns the port. */
export const serveStored = async (file: string): Promise<number> => {
  const { increment } = await startStored(storedLayer(sqliteStores(file)))
  const server = createServer(({ url = "" }, response) => {
    const respond = (status: number, text: string): void =>
      void response.writeHead(status, { "content-length": text.length }).end(text)
    increment(url.slice(1)).then((count) => respond(200, `${count}`), (error) => respond(500, `${error}`))
  })
  await once(server.listen(0, "127.0.0.1"), "listening")
  return (server.address() as AddressInfo).port
}

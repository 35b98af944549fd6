/** The stored sworm behind plain HTTP: `POST` to `/count/NAME`, `/hot/NAME`, `/append/COUNT` or `/latest`. */
import { once } from "node:events"
import { createServer } from "node:http"
import type { AddressInfo } from "node:net"
import { History, startStored, storedLayer } from "./program.ts"

/** Returns the port. */
export const serveStored = async (file: string): Promise<number> => {
  const { increment, incrementHot, run, sworm } = await startStored(storedLayer({ database: file }))
  const routes: Readonly<Record<string, (given: string) => Promise<unknown>>> = {
    count: increment,
    hot: incrementHot,
    append: (count) => run(sworm.ensure(History, "history", {}).Append({ count: Number(count) })),
    latest: () => run(sworm.ensure(History, "history", {}).Latest())
  }
  const server = createServer(({ url = "" }, response) => {
    const respond = (status: number, text: string): void =>
      void response.writeHead(status, { "content-length": text.length }).end(text)
    const [, route = "", given = ""] = url.split("/")
    routes[route]!(given).then((answer) => respond(200, JSON.stringify(answer)), (error) => respond(500, `${error}`))
  })
  await once(server.listen(0, "127.0.0.1"), "listening")
  return (server.address() as AddressInfo).port
}

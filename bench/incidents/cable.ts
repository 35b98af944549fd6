/** A TCP proxy whose connections can be cut so that one side, or neither, learns of it. */
import { once } from "node:events"
import { type AddressInfo, connect, createServer, type Socket } from "node:net"

export interface Cable {
  readonly address: string
  /** Cuts the open connections for good. New ones are refused if the client is told, and otherwise stay silent. */
  readonly cut: (told: "client" | "server" | "nobody") => void
  /** Lets new connections work again. */
  readonly mend: () => Promise<void>
}

export const startCable = async (
  host: string,
  to: { readonly host: string; readonly port: number }
): Promise<Cable> => {
  const pairs = new Set<Readonly<Record<"client" | "server", Socket>>>()
  let isCut = false
  const proxy = createServer({ noDelay: true }, (client) => {
    client.on("error", () => {})
    if (isCut) return
    const server = connect({ ...to, noDelay: true }).on("error", () => {})
    const pair = { client, server }
    pairs.add(pair)
    for (const [from, into] of [[client, server], [server, client]] as const) {
      from.on("data", (data) => pairs.has(pair) && into.write(data))
      from.on("close", () => pairs.delete(pair) && into.end())
    }
  })
  await once(proxy.listen(0, host), "listening")
  const { port } = proxy.address() as AddressInfo
  return {
    address: `${host}:${port}`,
    cut: (told) => {
      isCut = true
      if (told === "client") proxy.close()
      if (told !== "nobody") pairs.forEach((pair) => pair[told].destroy())
      pairs.clear()
    },
    mend: async () => {
      isCut = false
      if (!proxy.listening) await once(proxy.listen(port, host), "listening")
    }
  }
}

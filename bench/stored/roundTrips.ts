/** Counts the round trips of a stored call to PostgreSQL, by a proxy that the measured rounds don't use. */
import { once } from "node:events"
import { type AddressInfo, connect, createServer } from "node:net"
import { median, type Params } from "../measure.ts"
import { type Database, postgresStores } from "./databases.ts"
import { startStored, storedLayer } from "./program.ts"

const CALLS = 50

/** Returns no params for a database without a server. */
export const roundTripsOf = async ({ prefix, url }: Database): Promise<Params> => {
  if (url === undefined) return {}
  const address = new URL(url)
  const server = { host: address.hostname, port: Number(address.port), noDelay: true }
  let roundTrips = 0
  const proxy = createServer({ noDelay: true }, (client) => {
    const upstream = connect(server)
    let isAnswered = true
    client.on("error", () => upstream.destroy()).on("data", () => {
      if (isAnswered) roundTrips++
      isAnswered = false
    })
    upstream.on("error", () => client.destroy()).on("data", () => isAnswered = true)
    client.pipe(upstream).pipe(client)
  })
  await once(proxy.listen(0, "127.0.0.1"), "listening")
  address.port = `${(proxy.address() as AddressInfo).port}`
  const { end, increment } = await startStored(storedLayer(postgresStores(address.href, prefix)))
  const count = async (): Promise<number> => {
    const before = roundTrips
    await increment("counted")
    return roundTrips - before
  }
  const counts: Array<number> = []
  for (let call = 0; call < CALLS; call++) counts.push(await count())
  await end()
  proxy.close()
  // the median leaves out the first call, and the node's periodic reads
  return { roundTripsEach: median(counts) }
}

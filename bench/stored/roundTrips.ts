/** Counts the round trips of a stored call to PostgreSQL, by a proxy that the measured rounds don't use. */
import { median, type Params } from "../measure.ts"
import type { Database } from "./databases.ts"
import { startStored, storedLayer } from "./program.ts"
import { startProxy } from "./proxy.ts"

const CALLS = 50

/** Returns no params for a database without a server. */
export const roundTripsOf = async ({ place, url }: Database): Promise<Params> => {
  if (url === undefined) return {}
  let roundTrips = 0
  const counted = await startProxy(url, (client, server) => {
    let isAnswered = true
    client.on("data", () => {
      if (isAnswered) roundTrips++
      isAnswered = false
    })
    server.on("data", () => isAnswered = true).pipe(client)
  })
  const { end, increment } = await startStored(storedLayer({ ...place, database: counted }))
  const count = async (): Promise<number> => {
    const before = roundTrips
    await increment("counted")
    return roundTrips - before
  }
  const counts: Array<number> = []
  for (let call = 0; call < CALLS; call++) counts.push(await count())
  await end()
  // the median leaves out the first call, and the node's periodic reads
  return { roundTripsEach: median(counts) }
}

/**
 * One node with a web server: `node examples/auction/node.ts FILE PAYMENTS_URL PORT [PORT OF ANOTHER]…`
 *
 * The nodes share the file, and speak to each other 1000 ports above. On several machines, use PostgreSQL and a
 * `secret`: see docs/backends.md#set-up-a-node.
 */
import { Layer } from "effect"
import process from "node:process"
import * as Setup from "@sworm/sworm/setup"
import { AuctionHouse } from "./auction.ts"
import { paymentsAt } from "./payments.ts"
import { serve } from "./web.ts"

const [file = "auction.db", paymentsUrl = "http://127.0.0.1:8083", ...ports] = process.argv.slice(2)
const [port = 8081, ...others] = ports.map(Number)
const addressOf = (port: number): string => `127.0.0.1:${port + 1000}`

const App = serve(port).pipe(Layer.provide(AuctionHouse), Layer.provide(paymentsAt(paymentsUrl)))
const node = await Setup.start(App, {
  database: file,
  id: `node-${port}`,
  listen: addressOf(port),
  peers: others.map(addressOf)
})
console.log(`http://127.0.0.1:${port} is open (process ${process.pid})`)
// The channel to main.ts closes when that program stops, which may have happened while this node was starting.
const leave = (): Promise<void> => node.close().then(() => process.exit())
process.on("disconnect", leave)
if (process.send !== undefined && !process.connected) await leave()

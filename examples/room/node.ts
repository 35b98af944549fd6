/**
 * One node with a web server: `node examples/room/node.ts FILE PORT [PORT OF ANOTHER]…`
 *
 * The nodes share the file, and speak to each other 1000 ports above. To edit the program while it runs, with all rooms:
 *
 *     PORT=8081 npm run sworm -- run examples/room/node.ts --nodes 3 --watch
 *
 * On several machines, use PostgreSQL and a `secret`: see docs/backends.md#set-up-a-node.
 */
import { Layer } from "effect"
import process from "node:process"
import * as Setup from "@sworm/sworm/setup"
import { ChatLayer, Chats } from "./room.ts"
import { serve } from "./web.ts"

const [file = "rooms.db", ...ports] = process.argv.slice(2)
const [port = Number(process.env["PORT"] ?? 8081), ...others] = ports.map(Number)
const addressOf = (port: number): string => `127.0.0.1:${port + 1000}`
// without ports, `sworm run` chooses the addresses
const addresses = ports.length === 0
  ? {}
  : { id: `node-${port}`, listen: addressOf(port), peers: others.map(addressOf) }

const App = serve(port).pipe(Layer.provide(Chats.layer), Layer.provide(ChatLayer))
const node = await Setup.start(App, { database: file, ...addresses })
console.log(`http://127.0.0.1:${port} is open (process ${process.pid})`)
// The channel to main.ts closes when that program stops, which may have happened while this node was starting.
const leave = (): Promise<void> => node.close().then(() => process.exit())
process.on("disconnect", leave)
if (process.send !== undefined && !process.connected) await leave()

// Two workers of node:cluster that open the same port one after the other; prints the result of each.
import { Effect, Exit } from "effect"
import cluster from "node:cluster"
import { once } from "node:events"
import { createServer } from "node:http"
import process from "node:process"
import { openPort } from "../../../adapters/websocket/openPort.ts"

if (cluster.isPrimary) {
  for (let i = 0; i < 2; i++) {
    const [said] = await once(cluster.fork(), "message")
    console.log(String(said))
  }
  process.exit()
}
const address = { host: "127.0.0.1", port: Number(process.argv[2]) }
const exit = await Effect.runPromiseExit(openPort(createServer(), address))
process.send?.(Exit.isSuccess(exit) ? "listens" : String(exit.cause))

/** A dashboard server with prepared responses, for tests of the requests that a command makes. */
import { Effect } from "effect"
import { createServer } from "node:http"
import type { AddressInfo } from "node:net"
import { text } from "node:stream/consumers"
import { stripVTControlCharacters } from "node:util"
import { onTestFinished } from "vitest"
import { sworm } from "../observe/inProcessCommand.ts"

/** Sends one response for each request. A number is a status, a string is a body, and an object is sent as JSON. */
export const scriptedNode = async (...responses: Array<number | string | object>) => {
  const requests: Array<object> = []
  const server = createServer(async (request, outgoing) => {
    const { pathname, searchParams } = new URL(request.url!, "http://localhost")
    requests.push({ path: pathname, ...Object.fromEntries(searchParams), ...JSON.parse(await text(request) || "{}") })
    const response = responses.shift() ?? 500
    outgoing.writeHead(typeof response === "number" ? response : 200, { connection: "close" })
    outgoing.end(typeof response === "string" ? response : JSON.stringify(response))
  })
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve))
  onTestFinished(() => void server.close())
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`
  const run = async (command: string) => {
    const { code, err, out } = await Effect.runPromise(sworm(address, [...command.split(" "), "--json"]))
    return { code, err, json: JSON.parse(out || "null") }
  }
  /** Runs a command without `--json`, and returns its lines with single spaces between the columns. */
  const read = async (command: string) => {
    const { code, err, out } = await Effect.runPromise(sworm(address, command.split(" ")))
    return { code, err, lines: stripVTControlCharacters(out).trimEnd().replace(/ +/g, " ").split("\n") }
  }
  return { address, read, requests, run }
}

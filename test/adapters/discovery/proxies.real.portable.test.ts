// Nightly only.
// HTTP_PROXY doesn't apply to this machine, since a proxy would connect to its own.
import { assert, it } from "@effect/vitest"
import { createServer, type IncomingMessage } from "node:http"
import type { AddressInfo } from "node:net"
import { join } from "node:path"
import { root, run } from "../../../scripts/run.ts"
import { currentRuntimeName, findRuntime } from "../../../scripts/runtimes.ts"

/** A server that records its requests, with their tokens. */
const listening = async () => {
  const asked: Array<string> = []
  const note = ({ headers, url = "" }: IncomingMessage): void => {
    asked.push([url.split("?")[0], headers.authorization].join(" ").trim())
  }
  const server = createServer((request, response) => {
    note(request)
    response.writeHead(200, { "content-type": "application/json" }).end("[]")
  })
  server.on("connect", (request, socket) => {
    note(request)
    socket.destroy()
  })
  await new Promise<void>((listens) => server.listen(0, "127.0.0.1", listens))
  return { asked, port: (server.address() as AddressInfo).port, server }
}

it("requests to this machine bypass the proxy from environment variables", async () => {
  const [proxy, here] = [await listening(), await listening()]
  const address = `http://127.0.0.1:${proxy.port}`
  const names = ["HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY"].flatMap((name) => [name, name.toLowerCase()])
  const env = {
    ...Object.fromEntries(names.map((name) => [name, address])),
    NODE_USE_ENV_PROXY: "1",
    DENO_NO_UPDATE_CHECK: "1"
  }
  const { argsFor, command } = findRuntime(currentRuntimeName)!
  const args = argsFor(join(root, "test/adapters/discovery/behindProxy.ts"), [String(here.port)])
  const { output } = await run(command, args, { capture: true, timeout: 180_000, env })
  for (const { server } of [proxy, here]) server.close()
  assert.deepStrictEqual(proxy.asked, [], output)
  assert.deepStrictEqual(here.asked.toSorted(), [
    "/members Bearer t0ken",
    "/ready",
    "/v1/health/service/counters",
    "/v3/kv/put"
  ], output)
}, 200_000)

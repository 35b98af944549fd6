// Nightly only.
// A page in Chromium can't open a WebSocket to the port of a node, on any runtime.
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { spawn } from "node:child_process"
import { once } from "node:events"
import { createServer } from "node:http"
import type { AddressInfo } from "node:net"
import { fileURLToPath } from "node:url"
import { WebSocketServer } from "ws"
import { findRuntime } from "../../../scripts/runtimes.ts"
import { Browser, withChromium } from "../../support/browser.ts"
import { needing, onNode } from "../../support/needs.ts"
import { open } from "./support.ts"

const PROGRAM = fileURLToPath(new URL("listeningNode.ts", import.meta.url))

/** Serves an empty page, and accepts every WebSocket. Returns the address. */
const startSite = Effect.gen(function* () {
  const server = createServer((_, response) => response.end("<title>page</title>")).listen(0, "127.0.0.1")
  const sockets = new WebSocketServer({ server }).on("connection", (socket) => socket.close())
  yield* Effect.addFinalizer(() => Effect.sync(() => (sockets.close(), server.close().closeAllConnections())))
  yield* Effect.promise(() => once(server, "listening"))
  return `127.0.0.1:${(server.address() as AddressInfo).port}`
})

const startNode = Effect.fnUntraced(function* (runtime: "node" | "deno" | "bun") {
  const { argsFor, command } = findRuntime(runtime)!
  const child = spawn(command, argsFor(PROGRAM, []))
  yield* Effect.addFinalizer(() => Effect.sync(() => child.kill("SIGKILL")))
  return String(yield* Effect.promise(() => once(child.stdout, "data"))).trim()
})

needing(onNode, withChromium).live(
  "A page can't connect to a node without a secret, although another node can",
  () =>
    Effect.gen(function* () {
      const site = yield* startSite
      const browser = yield* Effect.acquireRelease(
        Effect.promise(() => Browser.start()),
        (browser) => Effect.promise(() => browser.close())
      )
      const page = yield* Effect.promise(() => browser.open(`http://${site}`))
      const connects = (address: string) =>
        Effect.promise(() =>
          page.evaluate<boolean>(`new Promise((done) => Object.assign(new WebSocket("ws://${address}"), {
          onopen: () => done(true), onerror: () => done(false)
        }))`)
        )
      assert.isTrue(yield* connects(site))
      const { transport } = yield* open()
      for (const runtime of ["node", "deno", "bun"] as const) {
        const address = yield* startNode(runtime)
        assert.isFalse(yield* connects(address), runtime)
        yield* transport.connect(address)
      }
    }),
  180_000
)

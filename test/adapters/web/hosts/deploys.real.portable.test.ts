// A client that keeps its connection busy must reach the next server on the same port, and must let the old server stop.
import { assert, it } from "@effect/vitest"
import { Effect, Exit, Scope } from "effect"
import { HttpRouter, HttpServerResponse } from "effect/http"
import { once } from "node:events"
import { Agent, createServer, get, type IncomingMessage, type ServerResponse } from "node:http"
import * as Http2 from "node:http2"
import { text } from "node:stream/consumers"
import { onTestFinished, vi } from "vitest"
import * as Web from "@sworm/sworm/web"
import { Bun, Deno, listen, type Listening, starters } from "./servers.ts"

const PATIENCE = { timeout: 20_000 }

const openHandlers = async (route: () => Promise<void>) => {
  const scope = Scope.makeUnsafe()
  const Routes = HttpRouter.add("GET", "/", Effect.as(Effect.promise(route), HttpServerResponse.text("old")))
  const web = await Effect.runPromise(Scope.provide(Web.handlers(Routes), scope))
  return { web, close: () => Effect.runPromise(Scope.close(scope, Exit.void)) }
}

/** Mounts a fetch handler in a server of Node, as the adapters of frameworks do. */
const bridge = ({ fetch }: Web.WebHandlers) => async (_: object, outgoing: object) => {
  const response = await fetch(new Request("http://localhost/"))
  const body = await response.text()
  void (outgoing as ServerResponse).writeHead(response.status, Object.fromEntries(response.headers)).end(body)
}

type Starters = Record<string, (web: Web.WebHandlers) => Promise<Listening>>

const http1Servers: Starters = {
  "listener in node:http": starters["node:http"],
  "fetch in node:http": (web) => listen(createServer(bridge(web))),
  ...Deno && { "Deno.serve": starters["Deno.serve"] },
  ...Bun && { "Bun.serve": starters["Bun.serve"] }
}

it.for(Object.entries(http1Servers))("With %s, retries reach the next server", async ([, start]) => {
  let finishRequest: (() => void) | undefined
  const { close, web } = await openHandlers(() => new Promise((resolve) => finishRequest = resolve))
  const { port, stop } = await start(web)
  const agent = new Agent({ keepAlive: true, maxSockets: 1 })
  onTestFinished(() => agent.destroy())
  const request = () =>
    new Promise<IncomingMessage>((resolve, reject) =>
      get({ host: "127.0.0.1", port, agent }, resolve).on("error", reject)
    ).then(text)

  const inFlight = request()
  await vi.waitUntil(() => finishRequest, PATIENCE)
  const stopped = Promise.all([stop(), close()])
  finishRequest!()
  assert.strictEqual(await inFlight, "old")

  const next = createServer((_, response) => response.end("new"))
  onTestFinished(() => void next.close())
  await vi.waitFor(() => once(next.listen(port, "127.0.0.1"), "listening"), PATIENCE)
  await vi.waitFor(async () => assert.strictEqual(await request(), "new"), PATIENCE)
  await stopped
})

/** Opens an HTTP/2 session to closed handlers, and checks that their rejection is a valid response. */
const rejectedSession = async (start: Starters[string]) => {
  const { close, web } = await openHandlers(async () => {})
  const { port, stop } = await start(web)
  await close()
  const session = Http2.connect(`http://127.0.0.1:${port}`)
  onTestFinished(() => session.destroy())
  const [headers] = await once(session.request({ ":path": "/" }).end().resume(), "response")
  assert.deepStrictEqual([headers[":status"], headers["connection"]], [503, undefined])
  return { session, stop }
}

it("Over HTTP/2, a closed listener ends the session", async () => {
  const { session, stop } = await rejectedSession((web) => listen(Http2.createServer(web.listener)))
  await vi.waitUntil(() => session.closed || session.destroyed, PATIENCE)
  await stop()
})

const http2Servers: Starters = {
  "node:http2": (web) => listen(Http2.createServer(bridge(web))),
  ...Deno && { "Deno.serve": starters["Deno.serve"] }
}

it.for(Object.entries(http2Servers))(
  "Over HTTP/2, %s sends a valid 503 for a closed fetch handler",
  async ([, start]) => {
    const { session, stop } = await rejectedSession(start)
    session.close()
    await stop()
  }
)

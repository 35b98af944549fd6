// Nightly only.
// A page of another origin in Chromium: its cookies under `origins: ["*"]`, and when its `EventSource` gives up.
import { assert } from "@effect/vitest"
import { Context, Effect, Layer } from "effect"
import { HttpRouter, HttpServer, HttpServerResponse } from "effect/http"
import * as Web from "@sworm/sworm/web"
import { Browser, withChromium } from "../../support/browser.ts"
import { needing, onNode } from "../../support/needs.ts"
import { startFeeds } from "./routes.ts"

const originOf = (routes: Layer.Layer<never, never, HttpRouter.HttpRouter>) =>
  HttpRouter.serve(routes, { disableLogger: true, disableListenLog: true }).pipe(
    Layer.provideMerge(Web.layerServer({ listen: "127.0.0.1:0" })),
    Layer.build,
    Effect.map((built) => HttpServer.formatAddress(Context.get(built, HttpServer.HttpServer).address))
  )

/** Calls as the typed client does, over both protocols, and reads two streams until their `EventSource` has closed. */
const script = (url: string): string =>
  `(async () => {
    const body = JSON.stringify({ _tag: "Request", id: "1", tag: "Clear", payload: { name: "a", payload: null }, headers: [] })
    const post = { method: "POST", headers: { "content-type": "application/json" }, body }
    const typed = await fetch("${url}", { ...post, credentials: "include" })
    const refused = await fetch("${url}/private/Clear", post)
    const socket = new WebSocket("${url.replace("http", "ws")}?sworm-knows-user")
    socket.onopen = () => socket.send(body)
    await new Promise((done) => socket.onmessage = ({ data }) => data.includes("Exit") && done())
    const read = (path) => new Promise((done) => {
      const [source, heard] = [new EventSource("${url}" + path), []]
      source.onmessage = ({ data }) => heard.push(JSON.parse(data))
      source.onerror = () => source.readyState === EventSource.CLOSED && done(heard)
    })
    return [typed.status, refused.headers.get("sworm-refused"), await read("/a/Events?topics=x"), await read("/private/Count")]
  })()`

needing(onNode, withChromium).live(
  "A page that the origin * admits calls without cookies, and runs a finished stream once",
  () =>
    Effect.gen(function* () {
      const { layer, runs } = yield* startFeeds
      const cookies = new Set<string | undefined>()
      const allow: Web.Allow = ({ headers, name }) => Effect.sync(() => (cookies.add(headers["cookie"]), name === "a"))
      const server = yield* originOf(layer({ origins: ["*"], allow }))
      // cookies belong to a host, whatever the port
      const html = HttpServerResponse.setCookieUnsafe(HttpServerResponse.html("<title>page</title>"), "session", "ada")
      const site = yield* originOf(HttpRouter.add("GET", "/", html))
      const browser = yield* Effect.acquireRelease(
        Effect.promise(() => Browser.start()),
        (browser) => Effect.promise(() => browser.close())
      )
      const page = yield* Effect.promise(() => browser.open(site))
      const evaluate = (expression: string) => Effect.promise(() => page.evaluate(expression))
      assert.deepStrictEqual(yield* evaluate(script(`${server}/feeds`)), [200, "not-begun", ["x"], []])
      assert.strictEqual(yield* evaluate("document.cookie"), "session=ada")
      assert.deepStrictEqual([runs(), [...cookies]], [1, [undefined]])
    }),
  180_000
)

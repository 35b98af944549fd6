// What `Web.layerServer` adds to effect's contract: idle connections, limits of WebSockets, and how it begins and leaves.
import { assert, it } from "@effect/vitest"
import { Context, Effect, Fiber, Layer } from "effect"
import { HttpRouter, HttpServer, HttpServerRequest } from "effect/http"
import { connect } from "node:net"
import { WebSocket } from "ws"
import type { SwormError } from "@sworm/sworm"
import * as Remote from "@sworm/sworm/remote"
import * as Web from "@sworm/sworm/web"
import { waitUntil } from "../../cluster/wait.ts"
import { type Middleware, node, Room, RoomApi, Rooms, serve } from "./rooms.ts"
import { converse, head, upgradeOf } from "./wire.ts"

const webSocket = (url: string) => new WebSocket(url) as never

const portOf = <E>(layer: Layer.Layer<HttpServer.HttpServer, E>) =>
  Effect.map(
    Layer.build(layer),
    (built) => (Context.get(built, HttpServer.HttpServer).address as { readonly port: number }).port
  )

it.live("The server announces a keep-alive timeout of 75 seconds, and `idleTimeout` changes that", () =>
  Effect.gen(function* () {
    const rooms = yield* node
    for (const [options, seconds] of [[{}, 75], [{ idleTimeout: "11 minutes" }, 660]] as const) {
      const { url } = yield* serve(rooms, {}, options)
      const { headers } = yield* Effect.promise(() => fetch(`${url}/kitchen/Lines`))
      assert.strictEqual(headers.get("keep-alive"), `timeout=${seconds}`)
    }
  }))

it.live("The server closes the WebSocket of a silent client, and keeps that of an idle one", () =>
  Effect.gen(function* () {
    const { port, url } = yield* serve(yield* node, {}, { silenceTimeout: "2 seconds" })
    const idle = new WebSocket(url.replace("http", "ws"))
    yield* waitUntil("the idle client is connected", () => idle.readyState === WebSocket.OPEN)
    // This client completes the handshake, and then responds to nothing.
    let received = ""
    const silent = connect(port, "127.0.0.1").on("data", (data) => received += data).on("error", () => {})
    silent.write(upgradeOf("/rooms"))
    yield* Effect.timeout(waitUntil("the silent client is cut", () => silent.destroyed), "14 seconds")
    assert.match(received, /^HTTP\/1.1 101/)
    let hasResponded = false
    idle.on("message", (data) => hasResponded ||= String(data).includes("Pong")).send('{"_tag":"Ping"}')
    yield* waitUntil("the idle client gets a response", () => hasResponded)
    idle.close()
  }))

it.live("A silenceTimeout of 0 is rejected", () =>
  Effect.gen(function* () {
    const exit = yield* Effect.exit(portOf(Web.layerServer({ listen: "127.0.0.1:0", silenceTimeout: 0 })))
    assert.match(String(exit), /silenceTimeout.*above 0/)
  }))

it.live("A server without routes rejects with 503, marked as not begun, which any page can read", () =>
  Effect.gen(function* () {
    const port = yield* portOf(Web.layerServer({ listen: "127.0.0.1:0" }))
    const origin = "origin: https://chat.example"
    const upgrade = head("GET /rooms", origin, "connection: upgrade", "upgrade: websocket")
    for (const seen of yield* Effect.promise(() => converse(port, [head("POST /rooms", origin), upgrade]))) {
      assert.deepNestedInclude(seen, {
        status: 503,
        "headers.sworm-refused": ["not-begun"],
        "headers.access-control-allow-origin": ["https://chat.example"],
        "headers.access-control-expose-headers": ["sworm-refused"]
      })
    }
  }))

it.live("The server rejects a message over its maxBytes, and the WebSocket continues", () =>
  Effect.gen(function* () {
    const { url } = yield* serve(yield* node)
    const generous = Remote.expose(Room, ["Say", "Wait"], { maxBytes: 1e6 })
    const kitchen = (yield* Remote.connect(generous, { url, webSocket }))("kitchen")
    const other = yield* Effect.forkChild(kitchen.Wait({ ms: 100 }), { startImmediately: true })
    const error = (yield* Effect.flip(kitchen.Say({ text: "é".repeat(40_000) }))) as SwormError.CallError
    assert.strictEqual(error.reason, "Encoding")
    assert.include(error.detail, "maxBytes allows 65536")
    assert.isString(yield* Fiber.join(other))
    assert.strictEqual(yield* kitchen.Say({ text: "x".repeat(60_000) }), 1)
  }))

it.live("A maxBytes above the server's default holds for WebSockets, too", () =>
  Effect.gen(function* () {
    const large = Remote.expose(Room, ["Say"], { maxBytes: 2e6 })
    const routes = Web.layer(Rooms, large, { path: "/rooms", allow: () => Effect.succeed(true) })
    const port = yield* portOf(
      HttpRouter.serve(routes, { disableLogger: true, disableListenLog: true }).pipe(
        Layer.provideMerge(Web.layerServer({ listen: "127.0.0.1:0" })),
        Layer.provide(Layer.succeed(Rooms)(yield* node))
      )
    )
    const rooms = yield* Remote.connect(large, { url: `http://127.0.0.1:${port}/rooms`, webSocket })
    assert.strictEqual(yield* rooms("kitchen").Say({ text: "x".repeat(1.5e6) }), 1)
  }))

it.live("The WebSocket of a page that only the origin * admits has no cookies, for the middleware and for `allow`", () =>
  Effect.gen(function* () {
    const cookies: Array<string | undefined> = []
    const see = (headers: Readonly<Record<string, string>>) => Effect.sync(() => cookies.push(headers["cookie"]) > 0)
    const middleware: Middleware = (app) =>
      Effect.andThen(Effect.flatMap(HttpServerRequest.HttpServerRequest, ({ headers }) => see(headers)), app)
    const options: Partial<Web.LayerOptions> = { origins: ["*", "chat.example"], allow: ({ headers }) => see(headers) }
    const { url } = yield* serve(yield* node, options, {}, middleware)
    for (const origin of ["https://any.example", "https://chat.example"]) {
      const webSocket = (url: string) => new WebSocket(url, { headers: { origin, cookie: "ada" } }) as never
      yield* (yield* Remote.connect(RoomApi, { url, user: "ada", webSocket }))("kitchen").Lines()
    }
    assert.deepStrictEqual(cookies, [undefined, undefined, "ada", "ada"])
  }))

it.live("A leaving server doesn't wait for the call of a page that is closed", () =>
  Effect.gen(function* () {
    let hasBegun = false
    const allow = () => Effect.sync(() => hasBegun = true)
    const { leave, port, url } = yield* serve(yield* node, { allow, timeout: "1 hour" }, { leaveTimeout: "1 hour" })
    const page = new WebSocket(url.replace("http", "ws"))
    const payload = { name: "kitchen", payload: { ms: 3_600_000 } }
    page.on("open", () => page.send(JSON.stringify({ _tag: "Request", id: "1", tag: "Wait", payload, headers: [] })))
    yield* waitUntil("the call has begun", () => hasBegun)
    const left = yield* Effect.forkChild(leave)
    const isClosed = Effect.promise(() => converse(port, [head("GET /nothing")]).then(([seen]) => seen === "cut"))
    yield* waitUntil("the port is closed", isClosed)
    page.close()
    yield* Fiber.join(left)
  }))

it.live("A leaving server doesn't wait for the pipelined requests of a closed connection", () =>
  Effect.gen(function* () {
    let begun = 0
    const allow = () => Effect.sync(() => ++begun > 0)
    const { leave, port } = yield* serve(yield* node, { allow }, { leaveTimeout: "1 hour" })
    const socket = connect(port, "127.0.0.1").resume()
    socket.write(head("GET /rooms/kitchen/Latest").repeat(2))
    // Bun begins the second one only after the first
    yield* waitUntil("they have begun", () => begun >= ("Bun" in globalThis ? 1 : 2))
    socket.destroy()
    yield* leave
  }))

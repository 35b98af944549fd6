// Nightly only.
// `Web.handlers` shares a server with the user's own routes, middleware and sockets.
import { assert, it } from "@effect/vitest"
import { Effect, Layer, Logger, Stream } from "effect"
import { HttpEffect, HttpRouter, HttpServerResponse } from "effect/http"
import type { Buffer } from "node:buffer"
import { createServer, type IncomingMessage, ServerResponse } from "node:http"
import * as Http2 from "node:http2"
import { connect, type Server } from "node:net"
import type { Duplex } from "node:stream"
import { buffer, text } from "node:stream/consumers"
import { WebSocketServer } from "ws"
import * as Web from "@sworm/sworm/web"
import { NativeSocket } from "../../../../adapters/web/nativeSocket.ts"
import { waitUntil } from "../../../cluster/wait.ts"
import { needing, onNode } from "../../../support/needs.ts"
import { head, upgradeOf } from "../wire.ts"
import { Bun, listen, LOOPBACK, openSocket, serveIn, userHosts } from "./servers.ts"
import { stallAfter } from "./shows.ts"

const Routes = Layer.mergeAll(
  HttpRouter.add("POST", "/api/echo", (request) => Effect.map(Effect.orDie(request.text), HttpServerResponse.text)),
  HttpRouter.add("GET", "/host", ({ headers }) => Effect.succeed(HttpServerResponse.text(`${headers["host"]}`))),
  HttpRouter.add("GET", "/endless", HttpServerResponse.stream(Stream.forever(Stream.make(new Uint8Array(1e6))))),
  HttpRouter.use((router) => router.prefixed("/v1").prefixed("/files").add("*", "/*", HttpServerResponse.text("file"))),
  HttpRouter.add("GET", "/socket", (request) =>
    Effect.gen(function* () {
      yield* (yield* (yield* request.upgrade).writer).write("sworm")
      return HttpServerResponse.empty()
    }).pipe(Effect.orElseSucceed(() => HttpServerResponse.empty())))
)

const portOf = (server: Server) =>
  Effect.map(
    Effect.acquireRelease(Effect.promise(() => listen(server)), ({ stop }) => Effect.sync(() => void stop())),
    ({ port }) => port
  )

/** Serves a listener as Express would, between a middleware and the application's own routes. */
const serveAsMiddleware = (
  web: Web.WebHandlers,
  before?: (request: IncomingMessage, response: ServerResponse) => unknown
) =>
  portOf(createServer(async (request, response) => {
    await before?.(request, response)
    web.listener(request, response, async () => response.end(`app${await text(request)}`))
  }))

const ask = (port: number, path: string, body?: string): Effect.Effect<string> =>
  Effect.promise(async () => {
    const post = body === undefined ? {} : { method: "POST", body, headers: { "content-type": "application/json" } }
    const response = await fetch(`http://127.0.0.1:${port}${path}`, post)
    return `${response.status} ${await response.text()}`
  })

it.live("The listener serves its routes, and passes other requests on with their bodies", () =>
  Effect.gen(function* () {
    const port = yield* serveAsMiddleware(yield* Web.handlers(Routes))
    assert.strictEqual(yield* ask(port, "/api/echo?a=b", "1"), "200 1")
    for (const path of ["/v1/files", "/v1/files/a/b"]) assert.strictEqual(yield* ask(port, path), "200 file")
    for (const path of ["/api/other", "/host", "/%zz"]) assert.strictEqual(yield* ask(port, path, "1"), "200 app1")
  }))

it.live("Neither a global middleware nor closed handlers affect the application's own paths", () =>
  Effect.gen(function* () {
    const Login = HttpRouter.middleware(
      (app) => Effect.andThen(Effect.die(HttpServerResponse.empty({ status: 401 })), app),
      { global: true }
    )
    const guarded = yield* serveAsMiddleware(yield* Web.handlers(Layer.merge(Routes, Login)))
    assert.deepStrictEqual([yield* ask(guarded, "/host"), yield* ask(guarded, "/")], ["401 ", "200 app"])
    const closed = yield* serveAsMiddleware(yield* Effect.scoped(Web.handlers(Routes)))
    assert.deepStrictEqual([yield* ask(closed, "/host"), yield* ask(closed, "/")], ["503 ", "200 app"])
  }))

it.live("A listener that is mounted at a path matches the full path", () =>
  Effect.gen(function* () {
    const mount = (request: IncomingMessage) => Object.assign(request, { originalUrl: request.url, url: "/echo" })
    assert.strictEqual(
      yield* ask(yield* serveAsMiddleware(yield* Web.handlers(Routes), mount), "/api/echo", "1"),
      "200 1"
    )
  }))

it.live("A response keeps the cookies and the vary header of an earlier middleware", () =>
  Effect.gen(function* () {
    const response = HttpServerResponse.empty({ headers: { "set-cookie": "route=1", vary: "origin" } })
    const port = yield* serveAsMiddleware(
      yield* Web.handlers(HttpRouter.add("GET", "/", response)),
      (_, response) => response.setHeader("set-cookie", "session=1").setHeader("vary", "cookie")
    )
    const { headers } = yield* Effect.promise(() => fetch(`http://127.0.0.1:${port}`))
    assert.deepStrictEqual(headers.getSetCookie(), ["session=1", "route=1"])
    assert.strictEqual(headers.get("vary"), "cookie, origin")
  }))

needing(onNode).live(
  "A large download adds one listener to a response that never removes its listeners",
  () =>
    Effect.gen(function* () {
      const rows = HttpServerResponse.stream(Stream.map(Stream.range(1, 5), () => new Uint8Array(1e6)))
      let countListeners!: () => number
      const port = yield* serveAsMiddleware(yield* Web.handlers(HttpRouter.add("GET", "/", rows)), (_, response) => {
        response.removeListener = () => response
        countListeners = () => response.listenerCount("drain")
      })
      assert.lengthOf(yield* ask(port, "/"), "200 ".length + 5e6)
      assert.strictEqual(countListeners(), 1)
    })
)

const echoAfter = Effect.fnUntraced(function* (parse: (bytes: Buffer) => unknown, body: string) {
  const parser = async (request: IncomingMessage) => Object.assign(request, { body: parse(await buffer(request)) })
  return yield* ask(yield* serveAsMiddleware(yield* Web.handlers(Routes), parser), "/api/echo", body)
})

it.live("A body is restored after a parser has read it as JSON, text or bytes", () =>
  Effect.gen(function* () {
    for (const parse of [(bytes: Buffer) => JSON.parse(String(bytes)), String, (bytes: Buffer) => bytes]) {
      assert.strictEqual(yield* echoAfter(parse, '{"a":"é"}'), '200 {"a":"é"}')
    }
    assert.strictEqual(yield* echoAfter(() => ({}), ""), "200 ")
  }))

it.live("If a middleware has discarded the body, the response says what to change", () =>
  Effect.map(echoAfter(() => undefined, "{}"), (response) => assert.match(response, /^500 .*add web.listener before/)))

it.live("An upgrade at another path is left to the server's other listener", () =>
  Effect.gen(function* () {
    const server = createServer().on("upgrade", (yield* Web.handlers(Routes)).upgrade)
    server.on("upgrade", ({ url }, stream) =>
      url === "/hmr" && setTimeout(() => stream.end("HTTP/1.1 418 Teapot\r\n\r\n")))
    const port = yield* portOf(server)
    assert.strictEqual((yield* stallAfter(port, upgradeOf("/hmr"))).status, 418)
    assert.strictEqual((yield* stallAfter(port, upgradeOf("/socket"))).status, 101)
  }))

needing(onNode).live("The server survives the reset of an unhandled upgrade", () =>
  Effect.gen(function* () {
    const server = createServer().on("upgrade", (yield* Web.handlers(Routes)).upgrade)
    const client = connect(yield* portOf(server), "127.0.0.1")
    client.write(upgradeOf("/unknown"))
    const stream = yield* Effect.callback<Duplex>((resume) => {
      server.on("upgrade", (_, stream) => resume(Effect.succeed(stream)))
    })
    // Without a listener for its errors, the stream would crash the program.
    const listenerCount = stream.listenerCount("error")
    client.resetAndDestroy()
    yield* waitUntil("the connection closes", () => stream.closed)
    assert.isAbove(listenerCount, 0)
  }))

it.live("A stream whose client doesn't read is cut after leaveTimeout, so that the server can stop", () =>
  Effect.gen(function* () {
    const { drain, port, stop } = yield* serveIn("node:http", Routes, { leaveTimeout: 50 })
    yield* stallAfter(port, head("GET /endless"))
    yield* Effect.timeout(Effect.andThen(drain, stop), "15 seconds")
  }))

it.live("A download that outlasts leaveTimeout fails, instead of looking complete", () =>
  Effect.gen(function* () {
    const rows = HttpServerResponse.stream(Stream.map(Stream.tick(5), () => new Uint8Array(10)))
    const { drain, port } = yield* serveIn("node:http", HttpRouter.add("GET", "/", rows), { leaveTimeout: 20 })
    const response = yield* Effect.promise(() => fetch(`http://127.0.0.1:${port}`))
    const outcome = response.text().then(() => "complete", () => "broken")
    yield* drain
    assert.strictEqual(yield* Effect.promise(() => outcome), "broken")
  }))

it.live("A defect in the streamed body of a route is logged", () =>
  Effect.gen(function* () {
    const logs: Array<string> = []
    const web = yield* Effect.provideService(
      Web.handlers(HttpRouter.add("GET", "/rows", HttpServerResponse.stream(Stream.die("bug")))),
      Logger.CurrentLoggers,
      new Set([Logger.make(({ message }) => logs.push(String(message)))])
    )
    const url = `http://127.0.0.1:${yield* portOf(createServer(web.listener))}/rows`
    for (const send of [fetch, web.fetch]) {
      yield* Effect.ignore(Effect.tryPromise(async () => await (await send(new Request(url))).text()))
      assert.lengthOf(logs.splice(0).filter((text) => text.includes("GET /rows")), 1)
    }
  }))

const loggingTo = (logs: Array<string>) =>
  Effect.provideService(Logger.CurrentLoggers, new Set([Logger.make(({ message }) => logs.push(String(message)))]))

needing(onNode).live(
  "A warning says what to change if the package ws rejects Sworm's handshakes",
  () =>
    Effect.forEach(["on", "prependListener"] as const, (addListener) =>
      Effect.gen(function* () {
        const [logs, server] = [[] as Array<string>, createServer()]
        new WebSocketServer({ server, path: "/other" })
        server[addListener]("upgrade", (yield* loggingTo(logs)(Web.handlers(Routes))).upgrade)
        yield* stallAfter(yield* portOf(server), upgradeOf("/socket"))
        yield* waitUntil("the warning is logged", () => logs.some((text) => text.includes("Share the port")))
      }))
)

needing(onNode).live(
  "A warning says what to change if a plugin also passes a handshake to the listener",
  () =>
    Effect.gen(function* () {
      const logs: Array<string> = []
      const web = yield* loggingTo(logs)(Web.handlers(Routes))
      const server = createServer().on("upgrade", web.upgrade)
      server.on("upgrade", (request) => web.listener(request, new ServerResponse(request)))
      yield* stallAfter(yield* portOf(server), upgradeOf("/socket"))
      yield* waitUntil("the warning is logged", () => logs.some((text) => text.includes("Share the port")))
    })
)

it.live("A handshake that Sworm itself accepts or rejects causes no warning", () =>
  Effect.gen(function* () {
    const logs: Array<string> = []
    const { port } = yield* loggingTo(logs)(serveIn("node:http", Routes))
    const withoutKey = head("GET /socket", "connection: upgrade", "upgrade: websocket")
    for (const request of [withoutKey, upgradeOf("/host"), upgradeOf("/socket")]) yield* stallAfter(port, request)
    assert.deepStrictEqual(logs, [])
  }))

const ILLEGAL_HEADERS = { "content-disposition": 'attachment; filename="отчёт.csv"' }
const invalidResponses = {
  "an illegal header": Effect.succeed(HttpServerResponse.text("", { headers: ILLEGAL_HEADERS })),
  "an illegal header on a stream": Effect.succeed(
    HttpServerResponse.stream(Stream.never, { headers: ILLEGAL_HEADERS })
  ),
  "an illegal header from a hook": Effect.as(
    HttpEffect.appendPreResponseHandler((_, response) =>
      Effect.succeed(HttpServerResponse.setHeaders(response, ILLEGAL_HEADERS))
    ),
    HttpServerResponse.empty()
  ),
  "an illegal content type": Effect.succeed(
    HttpServerResponse.text("", { contentType: 'text/csv; name="отчёт.csv"' })
  ),
  "an illegal status": Effect.succeed(HttpServerResponse.text("", { status: 42 }))
}

it.live.each(Object.entries(invalidResponses))(
  "A response with %s is logged and replaced with a 500 in each kind of server",
  ([_, response]) =>
    Effect.gen(function* () {
      const [logs, route] = [[] as Array<string>, HttpRouter.add("GET", "/file", response)]
      const assert500 = (status: number): void => {
        assert.strictEqual(status, 500)
        assert.lengthOf(logs.splice(0).filter((text) => text.includes("GET /file")), 1)
      }
      const handle = yield* loggingTo(logs)(Web.fetchHandler(route))
      assert500((yield* Effect.promise(() => handle(new Request("http://127.0.0.1/file")))).status)
      for (const kind of userHosts) {
        const { port } = yield* loggingTo(logs)(serveIn(kind, route))
        for (const request of [head("GET /file"), upgradeOf("/file")]) {
          const { status } = yield* stallAfter(port, request)
          yield* waitUntil("the defect is logged", () => logs.length > 0)
          assert500(status)
        }
      }
    })
)

it.live("A streamed body that is shorter than its content-length is logged by the listener", () =>
  Effect.gen(function* () {
    const logs: Array<string> = []
    const rows = HttpServerResponse.stream(Stream.make(new Uint8Array(3)), { contentLength: 5 })
    const { port } = yield* loggingTo(logs)(serveIn("node:http", HttpRouter.add("GET", "/rows", rows)))
    yield* Effect.ignore(Effect.tryPromise(async () => await (await fetch(`http://127.0.0.1:${port}/rows`)).text()))
    yield* waitUntil("the defect is logged", () => logs.some((text) => text.includes("GET /rows")))
  }))

it.live("A streamed response keeps the headers that its route has set", () =>
  Effect.gen(function* () {
    const headers = { "content-length": "1", "content-type": "text/csv" }
    const rows = HttpServerResponse.setHeaders(HttpServerResponse.stream(Stream.make(new Uint8Array(1))), headers)
    const web = yield* Web.handlers(HttpRouter.add("GET", "/", rows))
    const response = yield* Effect.promise(() => web.fetch(new Request("http://127.0.0.1/")))
    yield* Effect.promise(() => response.text())
    assert.deepStrictEqual(Object.fromEntries(response.headers), headers)
  }))

needing(onNode).live("Over HTTP/2, a route sees the host", () =>
  Effect.gen(function* () {
    const host = `127.0.0.1:${yield* portOf(Http2.createServer((yield* Web.handlers(Routes)).listener))}`
    const session = Http2.connect(`http://${host}`)
    assert.strictEqual(
      yield* Effect.promise(() => text(session.request({ ":path": "/host" })).finally(() => session.close())),
      host
    )
  }))

needing({ isMet: Bun !== undefined, otherwise: "only in the run on Bun" }).live(
  "Bun.serve can also have the user's own sockets",
  () =>
    Effect.gen(function* () {
      const web = yield* Web.handlers(Routes)
      type BunSocket = { readonly data?: { readonly sworm?: unknown }; send(text: string): void }
      const server = Bun!.serve({
        ...LOOPBACK,
        fetch: (request: Request, server: { upgrade(request: Request): boolean }) =>
          request.url.endsWith("/mine") ? void server.upgrade(request) : web.fetch(request, server),
        websocket: {
          ...web.websocket,
          open: (socket: BunSocket) => socket.data?.sworm ? web.websocket.open(socket) : socket.send("mine")
        }
      })
      yield* Effect.addFinalizer(() => Effect.sync(() => void server.stop(true)))
      for (const [path, greeting] of [["/mine", "mine"], ["/socket", "sworm"]] as const) {
        const { messages } = yield* openSocket(server.port, path)
        assert.strictEqual(yield* waitUntil("the greeting arrives", () => messages[0]), greeting)
      }
    })
)

it("A socket ends if Bun drops one of its messages", async () => {
  const [socket, steps] = [new NativeSocket(1000), [] as Array<unknown>]
  socket.onOpen({
    readyState: 1,
    send: (data) => (steps.push(data), 0),
    close: () => {},
    terminate: () => steps.push("terminate")
  })
  for (const message of ["dropped", "later"]) {
    assert.instanceOf(await new Promise((done) => socket.send(message, done)), Error)
  }
  assert.deepStrictEqual(steps, ["dropped", "terminate"])
})

it("A socket that opens after its handshake has timed out is closed", () => {
  const [socket, steps] = [new NativeSocket(1000), [] as Array<string>]
  socket.on("open", () => steps.push("open")).terminate()
  socket.onOpen({ readyState: 1, send: () => {}, close: () => steps.push("close") })
  assert.deepStrictEqual(steps, ["close"])
})

it.live.each(["silenceTimeout", "maxConnections", "maxMessageBytes", "maxUnsentBytes"])(
  "The option %s can't be 0",
  (name) =>
    Effect.map(
      Effect.catchDefect(Web.handlers(Routes, { [name]: 0 }), Effect.succeed),
      (defect) => assert.match(String(defect), new RegExp(`InvalidInput.*option ${name} of Web.handlers`, "i"))
    )
)

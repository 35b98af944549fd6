// The middleware of `HttpRouter.serve` sees every request to `Web.layerServer`, upgrades to WebSockets included.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { HttpServerRequest, HttpServerResponse } from "effect/http"
import * as Remote from "@sworm/sworm/remote"
import { connect } from "node:net"
import { WebSocket } from "ws"
import { type Middleware, node, Room, RoomApi, serve } from "./rooms.ts"

const refusal = HttpServerResponse.text("log in first", { status: 401, headers: { "www-authenticate": "Bearer" } })

/** Lets a request in if it is from Ada. */
const login: Middleware = (app) =>
  Effect.flatMap(
    HttpServerRequest.HttpServerRequest,
    ({ headers }) => headers["authorization"] === "ada" ? app : Effect.succeed(refusal)
  )

const say = (url: string, headers: Record<string, string> = {}) =>
  Effect.flatMap(
    Remote.connect(RoomApi, { url, webSocket: (url) => new WebSocket(url, { headers }) as never }),
    (rooms) => rooms("kitchen").Say({ text: "hello" })
  )

/** Asks for a WebSocket, and returns all that the server sends until it closes the connection. */
const refused = (port: number, path = "/rooms"): Effect.Effect<string> =>
  Effect.callback((resume) => {
    const headers = ["host: localhost", "connection: upgrade", "upgrade: websocket", "sec-websocket-version: 13"]
    const socket = connect(port, "127.0.0.1").setEncoding("utf8")
    let text = ""
    socket.on("data", (chunk: string) => {
      text += chunk
      if (text.startsWith("HTTP/1.1 101")) socket.destroy()
    })
    socket.on("error", () => {}).on("close", () => resume(Effect.succeed(text)))
    socket.write([`GET ${path} HTTP/1.1`, ...headers, `sec-websocket-key: ${"A".repeat(22)}==`, "\r\n"].join("\r\n"))
  })

describe("a login check in the server's middleware", () => {
  it.live("rejects a WebSocket with its own status, headers and text", () =>
    Effect.gen(function* () {
      const { port } = yield* serve(yield* node, {}, {}, login)
      const text = yield* refused(port)
      assert.match(text, /^HTTP\/1.1 401 Unauthorized\r\n/)
      assert.include(text, "\r\nwww-authenticate: Bearer\r\n")
      assert.include(text, "\r\ncontent-length: 12\r\n")
      assert.include(text, "\r\nconnection: close\r\n")
      assert.match(text, /\r\n\r\nlog in first$/)
    }))

  it.live("lets a WebSocket with the login in, and no call without it", () =>
    Effect.gen(function* () {
      const rooms = yield* node
      const { url } = yield* serve(rooms, {}, {}, login)
      const stranger = yield* Remote.connect(RoomApi, { url, connectTimeout: "200 millis" })
      assert.include((yield* Effect.flip(stranger("kitchen").Say({ text: "boo" }))).message, "not executed")
      assert.strictEqual(yield* say(url, { authorization: "ada" }), 1)
      assert.deepStrictEqual(yield* rooms.client(Room, "kitchen").Lines(), ["hello"])
    }))

  it.live("lets nobody in if it dies, or if its response can't be written", () =>
    Effect.gen(function* () {
      const rooms = yield* node
      const dying = yield* serve(rooms, {}, {}, () => Effect.die("the sessions are away"))
      assert.match(yield* refused(dying.port), /^HTTP\/1.1 500 /)
      const split = HttpServerResponse.empty({ status: 302, headers: { location: "/a\r\nset-cookie: b" } })
      const broken = yield* serve(rooms, {}, {}, () => Effect.succeed(split))
      assert.notMatch(yield* refused(broken.port), /101|set-cookie/)
    }))
})

describe("a request for a WebSocket", () => {
  it.live("is upgraded behind a middleware that changes it", () =>
    Effect.gen(function* () {
      const rewrite: Middleware = (app) =>
        Effect.updateService(app, HttpServerRequest.HttpServerRequest, (request) => request.modify({ url: "/rooms" }))
      const { url } = yield* serve(yield* node, {}, {}, rewrite)
      assert.strictEqual(yield* say(`${url}-old`), 1)
    }))

  it.live("gets 404 on a path without a route", () =>
    Effect.gen(function* () {
      const { port } = yield* serve(yield* node)
      assert.match(yield* refused(port, "/nothing"), /^HTTP\/1.1 404 /)
    }))
})

// `Web.handlers` in the user's `node:http` server, over connections in memory.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Scope } from "effect"
import { createServer, type IncomingMessage } from "node:http"
import { json } from "node:stream/consumers"
import { WebSocket } from "ws"
import * as Web from "@sworm/sworm/web"
import { connectTo } from "../../internal/memorySockets.ts"
import { get, post, summary } from "../contractCases.ts"
import { contractRoutes } from "../contractRoutes.ts"
import { converse, upgradeOf } from "../wire.ts"

const same = assert.deepStrictEqual

/** `middleware` runs before the listener, and the user's own route responds with "mine". */
const host = Effect.fnUntraced(
  function* (options: Web.HandlersOptions = {}, middleware?: (request: IncomingMessage) => unknown) {
    const scope = yield* Scope.fork(yield* Effect.scope)
    const web = yield* Scope.provide(Web.handlers(contractRoutes([]), options), scope)
    const server = createServer(async (request, response) => {
      await middleware?.(request)
      web.listener(request, response, () => response.end("mine"))
    }).on("upgrade", web.upgrade)
    const send = (request: string): Effect.Effect<string> =>
      Effect.promise(async () => summary((await converse(connectTo(server), [request]))[0]!))
    const open = Effect.promise(async () => {
      const socket = new WebSocket("ws://127.0.0.1/socket/echo", { createConnection: () => connectTo(server) as never })
      const closed = new Promise<number>((resolve) => socket.on("close", resolve))
      await new Promise((resolve, reject) => socket.on("open", resolve).on("error", reject))
      return { socket, closeCode: Effect.promise(() => closed) }
    })
    return { close: Scope.close(scope, Exit.void), open, send, web }
  }
)

// Closing the handlers takes a second of real time.
describe.concurrent("`Web.handlers`", () => {
  it.effect("serves its routes, and leaves other requests to the user's server", () =>
    Effect.gen(function* () {
      const { send, web } = yield* host()
      same([yield* send(post("/echo?a=1", "one")), yield* send(get("/other"))], ["200 one", "200 mine"])
      assert.match(yield* send(upgradeOf("/other")), /^404 .*no route accepts WebSockets/)
      same(yield* Effect.promise(async () => (await web.fetch(new Request("http://here/stream"))).text()), "abc")
    }))

  it.effect("matches the full path if a framework has removed the mount path", () =>
    Effect.gen(function* () {
      const { send } = yield* host({}, (request) => Object.assign(request, { originalUrl: request.url, url: "/" }))
      same(yield* send(get("/text")), "200 héllo")
    }))

  it.effect("uses a body that a middleware has parsed, and reports a body that a middleware has discarded", () =>
    Effect.gen(function* () {
      const request = post("/json", '{"a":1}', "content-type: application/json")
      const parsing = yield* host({}, async (incoming) => Object.assign(incoming, { body: await json(incoming) }))
      same(yield* parsing.send(request), '200 {"a":1}')
      assert.match(yield* (yield* host({}, json)).send(request), /^500 .*already read the body/)
    }))

  it.effect("rejects the WebSockets beyond `maxConnections`, and still serves HTTP", () =>
    Effect.gen(function* () {
      const { open, send } = yield* host({ maxConnections: 2 })
      yield* Effect.all([open, open])
      assert.match(yield* send(upgradeOf("/socket/echo")), /^503 .*maxConnections/)
      same(yield* send(get("/text")), "200 héllo")
    }))

  it.effect("closes a WebSocket whose message exceeds `maxMessageBytes`", () =>
    Effect.gen(function* () {
      const { open } = yield* host({ maxMessageBytes: 10 })
      for (const [bytes, expected] of [[10, 1000], [11, 1009]] as const) {
        const { closeCode, socket } = yield* open
        socket.send("x".repeat(bytes))
        same(yield* closeCode, expected)
      }
    }))

  it.effect("closes its WebSockets with its scope, and then rejects requests", () =>
    Effect.gen(function* () {
      const { close, open, send } = yield* host()
      const { closeCode } = yield* open
      yield* close
      same(yield* closeCode, 1001)
      assert.match(yield* send(get("/text")), /^503/)
    }))
})

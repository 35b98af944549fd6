// Nightly only.
// What clients see when connections, servers and proxies fail, and what a client can't do to the others.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber, type Scope } from "effect"
import { createServer as createHttpServer } from "node:http"
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net"
import * as Remote from "@sworm/sworm/remote"
import { WebSocket, WebSocketServer } from "ws"
import { HEARTBEAT, PART } from "../../../adapters/remote/frames.ts"
import { waitUntil } from "../../cluster/wait.ts"
import { usedBytes } from "../../support/heap.ts"
import { node, Room, RoomApi, serve } from "./rooms.ts"

const protocols = ["websocket", "http"] as const
const webSocket = (url: string) => new WebSocket(url) as never

const portOf = (server: Server): number => (server.address() as AddressInfo).port

const listening = <S extends Server>(server: S, cut: () => void): Effect.Effect<S, never, Scope.Scope> =>
  Effect.acquireRelease(
    Effect.callback<S>((resume) => void server.listen(0, "127.0.0.1", () => resume(Effect.succeed(server)))),
    () =>
      Effect.sync(() => {
        server.close()
        cut()
      })
  )

/** A proxy in front of a port, which can cut all its connections, and forward new ones elsewhere. */
const startProxy = (first: number) =>
  Effect.gen(function* () {
    const sockets = new Set<Socket>()
    let target = first
    const cut = (): void => {
      for (const socket of sockets) socket.destroy()
    }
    const proxy = createServer((client) => {
      const server = connect(target, "127.0.0.1")
      for (const [socket, other] of [[client, server], [server, client]] as const) {
        sockets.add(socket)
        socket.on("error", () => {}).on("close", () => {
          sockets.delete(socket)
          other.destroy()
        })
        socket.pipe(other)
      }
    })
    yield* listening(proxy, cut)
    return {
      url: `http://127.0.0.1:${portOf(proxy)}/rooms`,
      fail: (next: number) => {
        target = next
        cut()
      }
    }
  })

describe.for(protocols)("over %s", (protocol) => {
  it.live("the loss of a server fails only the calls that are unsafe to retry", () =>
    Effect.gen(function* () {
      const made = yield* node
      const servers = [yield* serve(made), yield* serve(made)] as const
      const proxy = yield* startProxy(servers[0].port)
      const kitchen = (yield* Remote.connect(RoomApi, { url: proxy.url, protocol, webSocket }))("kitchen")
      yield* kitchen.Lines()
      // it ends with its connection
      const once = yield* Effect.forkChild(Effect.flip(kitchen.Wait({ ms: 60_000 })), { startImmediately: true })
      const busy = Effect.timeoutOption(made.client(Room, "kitchen").Wait({ ms: 0 }), "20 millis")
      yield* waitUntil("the room is busy", Effect.map(busy, ({ _tag }) => _tag === "None"))
      const pay = yield* Effect.forkChild(kitchen.Pay({ id: "order 7", ms: 10 }), { startImmediately: true })
      proxy.fail(servers[1].port)
      const error = yield* Fiber.join(once)
      assert.instanceOf(error, Remote.Unreachable)
      assert.isTrue((error as Remote.Unreachable).mayHaveRun)
      assert.strictEqual(yield* Fiber.join(pay), 1)
      // an idle connection is cut as well
      proxy.fail(servers[0].port)
      assert.strictEqual(yield* kitchen.Pay({ id: "order 8", ms: 0 }), 2)
    }).pipe(Effect.scoped))

  it.live("a leaving server answers a call that outlasts its notice period", () =>
    Effect.gen(function* () {
      const { leave, port, url } = yield* serve(yield* node, {}, { notice: "10 millis" })
      yield* Effect.promise(() => fetch(`http://127.0.0.1:${port}/ready`))
      const kitchen = (yield* Remote.connect(RoomApi, { url, protocol, webSocket }))("kitchen")
      yield* kitchen.Lines()
      const slow = yield* Effect.forkChild(kitchen.Wait({ ms: 500 }), { startImmediately: true })
      yield* Effect.sleep(50)
      yield* leave
      assert.isString(yield* Fiber.join(slow))
    }).pipe(Effect.scoped))

  it.live("another program on the port is not mistaken for a server", () =>
    Effect.gen(function* () {
      const pages = createHttpServer((_, response) => void response.end("<h1>It works</h1>"))
      // answers each message with itself
      new WebSocketServer({ server: pages }).on("connection", (socket) => {
        socket.on("message", (data) => socket.send(String(data).replace("{", "<")))
      })
      yield* listening(pages, () => pages.closeAllConnections())
      const url = `http://127.0.0.1:${portOf(pages)}`
      const client = yield* Remote.connect(RoomApi, { url, protocol, webSocket })
      assert.instanceOf(yield* Effect.flip(client("kitchen").Say({ text: "hello" })), Remote.Unreachable)
    }).pipe(Effect.scoped))
})

it.live("A client that reads nothing holds up nobody, and the server buffers little for it", () =>
  Effect.gen(function* () {
    const made = yield* node
    const { url } = yield* serve(made, {}, { maxUnsentBytes: 256 * 1024 * 1024 })
    for (let line = 0; line < 20; line++) yield* made.client(Room, "kitchen").Say({ text: "x".repeat(50_000) })
    const lazy = yield* Effect.acquireRelease(
      Effect.callback<WebSocket>((resume) => {
        const socket = new WebSocket(url.replace("http", "ws"))
        socket.on("open", () => resume(Effect.succeed(socket)))
      }),
      (socket) => Effect.sync(() => socket.terminate())
    )
    lazy.pause()
    const before = usedBytes()
    const request = { _tag: "Request", tag: "Lines", payload: { name: "kitchen", payload: null }, headers: [] }
    for (let id = 0; id < 200; id++) lazy.send(JSON.stringify({ ...request, id }))
    const kitchen = (yield* Remote.connect(RoomApi, { url, webSocket }))("kitchen")
    for (let call = 0; call < 100; call++) yield* Effect.timeout(kitchen.Wait({ ms: 1 }), "20 seconds")
    // The responses have 200 MB, which is below `maxUnsentBytes`.
    assert.isBelow(usedBytes() - before, 100e6)
    // A disconnection would have freed the memory, too.
    let responses = 0
    lazy.on("message", (data) => responses += Number(String(data).startsWith(PART.last))).resume()
    yield* waitUntil(
      "the download has ended",
      Effect.sync(() => responses === 200 || lazy.readyState !== WebSocket.OPEN)
    )
    assert.strictEqual(responses, 200)
  }).pipe(Effect.scoped))

it.live("Hundreds of clients continue when their server restarts", () =>
  Effect.gen(function* () {
    const made = yield* node
    const { leave, port, url } = yield* serve(made)
    const clients = yield* Effect.forEach(
      Array.from({ length: 300 }),
      () => Remote.connect(RoomApi, { url, webSocket })
    )
    const callAll = Effect.forEach(clients, (client) => client("kitchen").Pay({ id: "all", ms: 0 }), {
      concurrency: "unbounded"
    })
    yield* callAll
    yield* leave
    const answers = yield* Effect.forkChild(callAll, { startImmediately: true })
    yield* serve(made, {}, { listen: `127.0.0.1:${port}` })
    assert.deepStrictEqual(new Set(yield* Fiber.join(answers)), new Set([1]))
  }).pipe(Effect.scoped))

describe("Clients and servers of other versions", () => {
  it.live("a server ignores kinds of messages and fields that it doesn't know", () =>
    Effect.gen(function* () {
      const { url } = yield* serve(yield* node)
      const response = yield* Effect.callback<string>((resume) => {
        const socket = new WebSocket(url.replace("http", "ws"))
        const payload = { name: "kitchen", payload: { text: "hello", color: "red" }, priority: 7 }
        socket.on("open", () => {
          socket.send('{"_tag":"Greeting","version":9}')
          socket.send(JSON.stringify({ _tag: "Request", id: "1", tag: "Say", payload, headers: [], deadline: 7 }))
        })
        socket.on("message", (data) => {
          if (String(data) === HEARTBEAT) return
          socket.close()
          resume(Effect.succeed(String(data)))
        })
      })
      assert.deepInclude(JSON.parse(response), { _tag: "Exit", exit: { _tag: "Success", value: 1 } })
    }).pipe(Effect.scoped))

  it.live("a client ignores kinds of messages and fields that it doesn't know", () =>
    Effect.gen(function* () {
      const server = createHttpServer()
      new WebSocketServer({ server }).on("connection", (socket) => {
        socket.send('{"_tag":"Greeting","version":9}')
        socket.on("message", (data) => {
          const { _tag, id: requestId } = JSON.parse(String(data)) as { readonly _tag: string; readonly id: string }
          if (_tag !== "Request") return
          socket.send(JSON.stringify({ _tag: "Progress", requestId, percent: 50 }))
          socket.send(JSON.stringify({ _tag: "Exit", requestId, exit: { _tag: "Success", value: 7 }, tookMs: 3 }))
        })
      })
      yield* listening(server, () => server.closeAllConnections())
      const rooms = yield* Remote.connect(RoomApi, { url: `http://127.0.0.1:${portOf(server)}`, webSocket })
      assert.strictEqual(yield* rooms("kitchen").Say({ text: "hello" }), 7)
    }).pipe(Effect.scoped))
})

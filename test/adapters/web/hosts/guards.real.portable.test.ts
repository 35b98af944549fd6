// Nightly only.
// `Web.handlers` has the guards of `Web.layerServer` in each kind of server.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber, Layer } from "effect"
import { HttpRouter, HttpServerRequest } from "effect/http"
import * as Web from "@sworm/sworm/web"
import { waitUntil } from "../../../cluster/wait.ts"
import { needing } from "../../../support/needs.ts"
import { head, upgradeOf } from "../wire.ts"
import { openSocket, serveIn, userHosts } from "./servers.ts"
import { Count, JOIN, LARGE_TEXT, serveShows, stallAfter } from "./shows.ts"

const statusOf = (port: number, request: string) =>
  Effect.map(Effect.scoped(stallAfter(port, request)), ({ status }) => status)

describe.each(userHosts)("In %s", (kind) => {
  it.live.each(["websocket", "http"] as const)(
    "a call, a view and a room work over %s",
    (protocol) =>
      Effect.gen(function* () {
        const client = yield* (yield* serveShows(kind)).clientOver(protocol)
        const [view, room] = [client.view(Count, "a"), client.join("a")]
        for (const store of [view, room]) store.subscribe(() => {})
        yield* Effect.promise(() => room.call.Emit({ bytes: 100_000 }))
        yield* waitUntil(
          "both stores change",
          () => view.getSnapshot().value === 1 && room.getSnapshot().value?.state === 1
        )
      })
  )

  it.live("a socket is rejected for another origin or an unknown path", () =>
    Effect.gen(function* () {
      const { port } = yield* serveShows(kind)
      const from = (origin: string): string => upgradeOf("/shows").replace("\r\n", `\r\norigin: ${origin}\r\n`)
      assert.strictEqual(yield* statusOf(port, from("https://other.example")), 403)
      assert.strictEqual(yield* statusOf(port, from("http://here")), 101)
      assert.strictEqual(yield* statusOf(port, upgradeOf("/other")), 404)
    }))

  it.live("a middleware doesn't see the cookie of a page that only the wildcard origin admits", () =>
    Effect.gen(function* () {
      const cookies: Array<string | undefined> = []
      const Login = HttpRouter.middleware(
        (app) =>
          Effect.flatMap(HttpServerRequest.HttpServerRequest, ({ headers }) => (cookies.push(headers["cookie"]), app)),
        { global: true }
      )
      const { port } = yield* serveIn(kind, Layer.merge(Web.layerAll([], { path: "/api", origins: ["*"] }), Login))
      for (
        const [request, status] of [[upgradeOf("/api?sworm-knows-user"), 101], [
          head("GET /api/openapi.json"),
          200
        ]] as const
      ) {
        for (const origin of ["https://other.example", "http://here"]) {
          const fromPage = request.replace("\r\n", `\r\norigin: ${origin}\r\ncookie: user=ada\r\n`)
          assert.strictEqual(yield* statusOf(port, fromPage), status)
        }
        assert.deepStrictEqual(cookies.splice(0), [undefined, "user=ada"])
      }
    }))

  it.live("a socket above maxConnections is rejected until another has closed, and an invalid handshake takes no slot", () =>
    Effect.gen(function* () {
      const { port } = yield* serveShows(kind, { maxConnections: 1 })
      const untilFree = waitUntil(
        "a socket opens",
        Effect.map(stallAfter(port, upgradeOf("/own/deaf")), (client) => client.status === 101 && client)
      )
      assert.strictEqual(yield* statusOf(port, head("GET /shows", "connection: upgrade", "upgrade: websocket")), 400)
      const { stream } = yield* untilFree
      assert.strictEqual(yield* statusOf(port, upgradeOf("/shows")), 503)
      stream.destroy()
      yield* untilFree
    }))

  it.live("a message above maxMessageBytes closes its socket", () =>
    Effect.gen(function* () {
      const { port } = yield* serveShows(kind, { maxMessageBytes: 1000 })
      const client = yield* openSocket(port, "/own/echo")
      client.socket.send("é".repeat(500))
      client.socket.send(new TextEncoder().encode("binary"))
      yield* waitUntil("the echoes arrive", () => client.messages.length === 2)
      client.socket.send("é".repeat(501))
      assert.strictEqual(yield* waitUntil("the socket closes", () => client.code), 1009)
      assert.deepStrictEqual(client.messages, ["é".repeat(500), "binary"])
    }))

  it.live("a writer waits while its client doesn't read, and then continues", () =>
    Effect.gen(function* () {
      const { emit, own, port } = yield* serveShows(kind)
      const { stream } = yield* stallAfter(port, upgradeOf("/own/flood"))
      let writes: number
      do {
        assert.isBelow(writes = own.writes, 100)
        yield* Effect.replicateEffect(emit(1), 10)
      } while (own.writes > writes)
      stream.resume()
      yield* waitUntil("the writer continues", () => own.writes > writes)
    }))

  needing({ isMet: kind !== "node:http", otherwise: "this server pauses a socket instead" }).live(
    "a socket that can't be paused is closed if its route doesn't read",
    () =>
      Effect.gen(function* () {
        const client = yield* openSocket((yield* serveShows(kind)).port, "/own/deaf")
        for (let count = 0; count < 35; count++) client.socket.send(LARGE_TEXT)
        assert.strictEqual(yield* waitUntil("the socket closes", () => client.code), 1008)
      })
  )

  it.live.each([0, 80])(
    "a silent client leaves its room after %i large events, and a quiet client stays",
    (events) =>
      Effect.gen(function* () {
        const { emit, memberCount, port } = yield* serveShows(kind, { silenceTimeout: "2 seconds" })
        const quiet = yield* openSocket(port, "/own/echo")
        const { send } = yield* stallAfter(port, upgradeOf("/shows"))
        send(JOIN)
        yield* waitUntil("the client joins", () => memberCount() === 1)
        yield* Effect.replicateEffect(Effect.map(emit(100_000), () => send('{"_tag":"Other"}')), events)
        yield* waitUntil("the client is gone", () => memberCount() === 0, "15 seconds")
        quiet.socket.send("still here")
        yield* waitUntil("the echo arrives", () => quiet.messages.length === 1)
      })
  )

  it.live.each(["websocket", "http"] as const)(
    "a drain finishes a call over %s, and lets the server stop despite a stalled client",
    (protocol) =>
      Effect.gen(function* () {
        const { clientOver, drain, port, released, stop, waiting } = yield* serveShows(kind, {
          leaveTimeout: "1 hour",
          silenceTimeout: "1 hour"
        })
        const [idle, own] = [yield* openSocket(port, "/shows"), yield* openSocket(port, "/own/echo")]
        yield* stallAfter(port, upgradeOf("/shows"))
        const call = (yield* clientOver(protocol))("a").Wait().result()
        yield* waiting.await
        const draining = yield* Effect.forkChild(drain)
        assert.strictEqual(yield* waitUntil("the idle socket closes", () => idle.code), 1012)
        assert.strictEqual(yield* statusOf(port, upgradeOf("/shows")), 503)
        assert.strictEqual(yield* statusOf(port, head("GET /shows/openapi.json")), 503)
        yield* released.open
        assert.isUndefined((yield* Effect.promise(() => call)).error)
        yield* Fiber.join(draining)
        assert.strictEqual(yield* waitUntil("the user's socket closes", () => own.code), 1001)
        yield* Effect.timeout(stop, "15 seconds")
      })
  )

  it.live.each(["websocket", "http"] as const)(
    "a call over %s that outlasts leaveTimeout fails, and may have run",
    (protocol) =>
      Effect.gen(function* () {
        const { clientOver, drain, waiting } = yield* serveShows(kind, { leaveTimeout: 50 })
        const call = (yield* clientOver(protocol))("a").Wait().result()
        yield* Effect.andThen(waiting.await, drain)
        assert.propertyVal((yield* Effect.promise(() => call)).error, "mayHaveRun", true)
      })
  )
})

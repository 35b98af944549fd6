// The typed client and plain HTTP against a real server: what they get, and what they may not get.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Fiber, Stream } from "effect"
import { SwormError } from "@sworm/sworm"
import * as Remote from "@sworm/sworm/remote"
import { connect } from "node:net"
import { WebSocket as NodeWebSocket } from "ws"
import { waitUntil } from "../websocket/support.ts"
import { Denied, Latest, node, Room, RoomApi, Rude, SECRET, serve } from "./rooms.ts"

const reasonOf = (error: unknown): string =>
  error instanceof SwormError.CallError ? error.reason : (error as { readonly _tag: string })._tag

const protocols = ["websocket", "http"] as const
const webSocket = (url: string) => new NodeWebSocket(url) as never

describe.for(protocols)("the typed client over %s", (protocol) => {
  it.live("calls, reads streams, and gets declared errors", () =>
    Effect.gen(function* () {
      const { url } = yield* serve(yield* node)
      const rooms = yield* Remote.connect(RoomApi, { url, protocol, webSocket })
      const kitchen = rooms("kitchen")
      assert.strictEqual(yield* kitchen.Say({ text: "hello" }), 1)
      assert.deepStrictEqual(yield* kitchen.Lines(), ["hello"])
      const heard = yield* Effect.forkChild(Stream.runCollect(Stream.take(kitchen.Listen({ from: 0 }), 3)))
      for (const text of ["two", "three"]) yield* kitchen.Say({ text })
      assert.deepStrictEqual(yield* Fiber.join(heard), ["hello", "two", "three"])
      const rude = yield* Effect.flip(kitchen.Say({ text: "damn" }))
      assert.instanceOf(rude, Rude)
      assert.strictEqual((rude as Rude).word, "damn")
    }).pipe(Effect.scoped))

  it.live("reaches only allowed names, and creates none", () =>
    Effect.gen(function* () {
      const made = yield* node
      const { url } = yield* serve(made)
      const rooms = yield* Remote.connect(RoomApi, { url, protocol, webSocket })
      assert.instanceOf(yield* Effect.flip(rooms("private").Lines()), Remote.NotAllowed)
      const strange = ["nobody", "a/b?c#d", "\ud800", "x".repeat(10_000), "", "../openapi.json", "__proto__"]
      for (const name of strange) assert.strictEqual(reasonOf(yield* Effect.flip(rooms(name).Lines())), "NotRegistered")
      assert.strictEqual(yield* made.running().count(), 2)
      yield* made.register("a/b?c#d", Room, {})
      assert.deepStrictEqual(yield* rooms("a/b?c#d").Lines(), [])
    }).pipe(Effect.scoped))

  it.live("is told that a handler crashed, and no detail", () =>
    Effect.gen(function* () {
      const { url } = yield* serve(yield* node)
      const kitchen = (yield* Remote.connect(RoomApi, { url, protocol, webSocket }))("kitchen")
      for (const [call, reason] of [[kitchen.Break(), "Crashed"], [kitchen.Misfit(), "Encoding"]] as const) {
        const error = yield* Effect.flip(call)
        assert.strictEqual(reasonOf(error), reason)
        assert.notInclude(JSON.stringify(error) + String(error), "hunter2")
      }
    }).pipe(Effect.scoped))

  it.live("interrupts the handler of an interrupted call", () =>
    Effect.gen(function* () {
      const made = yield* node
      const { url } = yield* serve(made)
      const kitchen = (yield* Remote.connect(RoomApi, { url, protocol, webSocket }))("kitchen")
      yield* kitchen.Lines()
      const waiting = yield* Effect.forkChild(kitchen.Wait({ ms: 60_000 }), { startImmediately: true })
      // the room handles one message at a time: it is busy once another one has to wait
      const isBusy = Effect.map(
        Effect.timeoutOption(made.client(Room, "kitchen").Wait({ ms: 0 }), "20 millis"),
        (answer) => answer._tag === "None"
      )
      while (!(yield* isBusy)) yield* Effect.yieldNow
      yield* Fiber.interrupt(waiting)
      assert.isString(yield* Effect.timeout(made.client(Room, "kitchen").Wait({ ms: 0 }), "20 seconds"))
    }).pipe(Effect.scoped))

  it.live("sends headers for middleware, and the server drops those that its `headers` option doesn't list", () =>
    Effect.gen(function* () {
      const { url } = yield* serve(yield* node, { headers: ["Authorization", "x-lang"] })
      const denied = yield* Remote.connect(RoomApi, { url, protocol, webSocket })
      assert.instanceOf(yield* Effect.flip(denied("kitchen").Who()), Denied)
      const headers = { authorization: "ada", "x-address": "1.2.3.4" }
      const admitted = yield* Remote.connect(RoomApi, { url, protocol, webSocket, headers: Effect.succeed(headers) })
      assert.deepStrictEqual(yield* admitted("kitchen").Who(), { user: "ada", address: "" })
    }).pipe(Effect.scoped))

  it.live("follows a view, even across a restart of its server", () =>
    Effect.gen(function* () {
      const made = yield* node
      const server = yield* serve(made)
      const rooms = yield* Remote.connect(RoomApi, { url: server.url, protocol, webSocket })
      const room = made.client(Room, "kitchen")
      const seen: Array<number> = []
      const followed = rooms.follow(Latest, "kitchen", { atMost: "1 millis" }).pipe(
        Stream.tap(({ count }) => Effect.sync(() => void seen.push(count))),
        Stream.takeUntil(({ last }) => last === "end"),
        Stream.runDrain
      )
      const reader = yield* Effect.forkChild(followed, { startImmediately: true })
      const sees = (count: number) => waitUntil(`a follower sees ${count}`, Effect.sync(() => seen.at(-1) === count))
      yield* sees(0)
      yield* room.Say({ text: "one" })
      yield* sees(1)
      yield* server.leave
      yield* room.Say({ text: "two" })
      yield* serve(made, {}, { listen: `127.0.0.1:${server.port}` })
      yield* sees(2)
      yield* room.Say({ text: "end" })
      yield* Fiber.join(reader)
      assert.deepStrictEqual(seen, seen.toSorted())
      const missing = yield* Effect.flip(Stream.runHead(rooms.follow(Latest, "nobody")))
      assert.strictEqual(reasonOf(missing), "NotRegistered")
      assert.instanceOf(yield* Effect.flip(Stream.runHead(rooms.follow(Latest, "private"))), Remote.NotAllowed)
    }).pipe(Effect.scoped))

  it.live("rejects an oversized message, and keeps working", () =>
    Effect.gen(function* () {
      const { url } = yield* serve(yield* node)
      const kitchen = (yield* Remote.connect(RoomApi, { url, protocol, webSocket }))("kitchen")
      const error = yield* Effect.flip(kitchen.Say({ text: "x".repeat(70_000) }))
      assert.strictEqual(reasonOf(error), "Encoding")
      assert.include(String(error), "maxBytes allows 65536")
      assert.strictEqual(yield* kitchen.Say({ text: "é".repeat(30_000) }), 1)
    }).pipe(Effect.scoped))

  it.live("says what is wrong with a payload, and which calls can be retried", () =>
    Effect.gen(function* () {
      const { url } = yield* serve(yield* node, { timeout: "50 millis" })
      const kitchen = (yield* Remote.connect(RoomApi, { url, protocol, webSocket }))("kitchen")
      const misfit = yield* Effect.flip(kitchen.Once({ id: "" }))
      assert.strictEqual(reasonOf(misfit), "Encoding")
      assert.include(String(misfit), `payload of "Once"`)
      const late = yield* Effect.flip(kitchen.Once({ id: "one" }))
      assert.propertyVal(late, "isRepeatable", true)
      assert.strictEqual(reasonOf(late), "Timeout")
      const unkeyed = yield* Effect.flip(kitchen.Wait({ ms: 60_000 }))
      assert.deepStrictEqual([reasonOf(unkeyed), unkeyed instanceof SwormError.CallError && unkeyed.isRepeatable], [
        "Timeout",
        false
      ])
    }).pipe(Effect.scoped))

  it.live("reports an unreachable server", () =>
    Effect.gen(function* () {
      const { leave, url } = yield* serve(yield* node)
      yield* leave
      const kitchen = (yield* Remote.connect(RoomApi, { url, protocol, webSocket, connectTimeout: "10 millis" }))(
        "kitchen"
      )
      const error = yield* Effect.flip(kitchen.Say({ text: "hello" }))
      assert.instanceOf(error, Remote.Unreachable)
      assert.isFalse((error as Remote.Unreachable).mayHaveRun)
    }).pipe(Effect.scoped))
})

const json = { "content-type": "application/json" }

describe("plain HTTP", () => {
  const request = (url: string, init?: RequestInit) =>
    Effect.promise(async () => {
      const response = await fetch(url, init)
      const text = await response.text()
      return {
        status: response.status,
        headers: response.headers,
        text,
        body: text === "" ? undefined : JSON.parse(text)
      }
    })
  const post = (url: string, body: unknown, headers: Record<string, string> = json) =>
    request(url, { method: "POST", headers, body: typeof body === "string" ? body : JSON.stringify(body) })

  it.live("answers with the reply or the error, and a status", () =>
    Effect.gen(function* () {
      const made = yield* node
      const { url } = yield* serve(made)
      const responses = [
        [post(`${url}/kitchen/Say`, { text: "hello" }), 200, 1],
        [post(`${url}/kitchen/Say`, { text: "damn" }), 422, { _tag: "Rude", word: "damn" }],
        [post(`${url}/kitchen/Say`, '{"text'), 400, { error: "the body is not JSON" }],
        [post(`${url}/nobody/Say`, { text: "hello" }), 404, undefined],
        [post(`${url}/kitchen/Clear`, {}), 404, undefined],
        [post(`${url}/private/Say`, { text: "hello" }), 403, undefined],
        [post(`${url}/kitchen/Say`, { text: "x".repeat(70_000) }), 413, undefined],
        [post(`${url}/kitchen/Break`, ""), 500, undefined],
        [post(`${url}/kitchen/Say`, { text: "hello" }, { "content-type": "text/plain" }), 415, undefined],
        [request(`${url}/kitchen/Lines`), 200, ["hello"]],
        [request(`${url}/kitchen/Say?text=hello`), 405, undefined],
        [request(url), 426, undefined]
      ] as const
      for (const [response, status, expected] of responses) {
        const { body, text } = yield* response.pipe(
          Effect.tap((found) => Effect.sync(() => assert.strictEqual(found.status, status, found.text)))
        )
        if (expected !== undefined) assert.deepStrictEqual(body, expected)
        assert.notInclude(text, SECRET)
      }
      const misfit = yield* post(`${url}/kitchen/Say`, { txt: "hello" })
      assert.strictEqual(misfit.status, 400)
      assert.include(misfit.body.detail, "text")
      yield* made.register("a/b c", Room, {})
      assert.strictEqual((yield* post(`${url}/${encodeURIComponent("a/b c")}/Say`, { text: "hello" })).body, 1)
    }).pipe(Effect.scoped))

  it.live("sends streams as server-sent events", () =>
    Effect.gen(function* () {
      const { leave, url } = yield* serve(yield* node)
      yield* post(`${url}/kitchen/Say`, { text: "hello\n\nyou" })
      const response = yield* Effect.promise(() => fetch(`${url}/kitchen/Listen?from=0`))
      assert.strictEqual(response.headers.get("content-type"), "text/event-stream")
      const reader = response.body!.pipeThrough(new TextDecoderStream()).getReader()
      const read = Effect.promise(() => reader.read())
      // a comment sends the head
      let text = ""
      while (!text.includes("data")) text += (yield* read).value
      assert.strictEqual(text.replace(/^:\n\n/, ""), 'data: "hello\\n\\nyou"\n\n')
      const rest = yield* Effect.forkChild(read)
      yield* leave
      assert.include((yield* Fiber.join(rest)).value, 'event: failure\ndata: {"_tag":"Unreachable"')
    }).pipe(Effect.scoped))

  it.live("sends whole values to followers of a view", () =>
    Effect.gen(function* () {
      const { url } = yield* serve(yield* node)
      const response = yield* Effect.promise(() => fetch(`${url}/kitchen/Latest`))
      const reader = response.body!.pipeThrough(new TextDecoderStream()).getReader()
      const read = Effect.promise(() => reader.read())
      assert.strictEqual((yield* read).value, 'data: {"count":0,"last":""}\n\n')
      yield* post(`${url}/kitchen/Say`, { text: "hello" })
      assert.strictEqual((yield* read).value, 'data: {"count":1,"last":"hello"}\n\n')
    }).pipe(Effect.scoped))

  it.live("serves its OpenAPI document", () =>
    Effect.gen(function* () {
      const { url } = yield* serve(yield* node)
      const { body } = yield* request(`${url}/openapi.json`)
      assert.strictEqual(body.openapi, "3.1.0")
      const paths = [...RoomApi.tags, "Latest"].map((tag) => `/rooms/{name}/${tag}`)
      assert.deepStrictEqual(Object.keys(body.paths), paths)
      const { responses } = body.paths["/rooms/{name}/Say"].post
      assert.includeMembers(Object.keys(responses), ["200", "403", "404", "422", "503"])
    }).pipe(Effect.scoped))

  it.live("accepts pages of this server and of listed origins only", () =>
    Effect.gen(function* () {
      const { port, url } = yield* serve(yield* node, { origins: ["https://chat.example"] })
      const say = (headers: Record<string, string>) =>
        post(`${url}/kitchen/Say`, { text: "hello" }, { ...json, ...headers })
      const listed = yield* say({ origin: "https://chat.example", "sec-fetch-site": "cross-site" })
      assert.strictEqual(listed.status, 200)
      assert.strictEqual(listed.headers.get("access-control-allow-origin"), "https://chat.example")
      assert.strictEqual((yield* say({ origin: `http://127.0.0.1:${port}` })).status, 200)
      // behind a proxy that changes the host
      assert.strictEqual((yield* say({ origin: "https://here.example", "sec-fetch-site": "same-origin" })).status, 200)
      for (const origin of ["https://evil.example", "https://chat.example.evil", "null"]) {
        assert.strictEqual((yield* say({ origin })).status, 403)
        const code = yield* Effect.callback<number>((resume) => {
          const socket = new NodeWebSocket(url.replace("http", "ws"), { headers: { origin } })
          socket.on("unexpected-response", (_, response) => resume(Effect.succeed(response.statusCode!)))
          socket.on("open", () => resume(Effect.succeed(101)))
          socket.on("error", () => {})
        })
        assert.strictEqual(code, 403)
      }
      const preflight = yield* request(`${url}/kitchen/Say`, {
        method: "OPTIONS",
        headers: { origin: "https://chat.example", "access-control-request-method": "POST" }
      })
      assert.strictEqual(preflight.status, 204)
      assert.strictEqual(preflight.headers.get("access-control-allow-origin"), "https://chat.example")
    }).pipe(Effect.scoped))

  it.live("prefers the request's headers to those inside a message", () =>
    Effect.gen(function* () {
      const { url } = yield* serve(yield* node, { headers: ["authorization", "x-address"] })
      const message = {
        _tag: "Request",
        id: 1,
        tag: "Who",
        payload: { name: "kitchen", payload: null },
        headers: [["authorization", "root"], ["x-address", "forged"]]
      }
      const { text } = yield* post(url, message, { ...json, authorization: "ada" })
      assert.deepStrictEqual(JSON.parse(text).exit.value, { user: "ada", address: "forged" })
    }).pipe(Effect.scoped))
})

it.live("A server keeps working when clients send malformed data", () =>
  Effect.gen(function* () {
    const { port, url } = yield* serve(yield* node)
    const upgrade = "connection: upgrade\r\nupgrade: websocket\r\nsec-websocket-version: 13\r\nsec-websocket-key: "
    const requests = [
      ["host: a b", "400", "AAAAAAAAAAAAAAAAAAAAAA=="],
      ["host: a\r\norigin: https://evil.example", "403", "AAAAAAAAAAAAAAAAAAAAAA=="],
      ["host: a", "400", "short"]
    ] as const
    for (const [headers, status, key] of requests) {
      for (const isReset of [false, true]) {
        const response = yield* Effect.callback<string>((resume) => {
          const socket = connect(port, "127.0.0.1")
          let text = ""
          socket.on("data", (data) => text += String(data)).on("error", () => {})
          socket.on("close", () => resume(Effect.succeed(text)))
          socket.write(`GET /rooms HTTP/1.1\r\n${headers}\r\n${upgrade}${key}\r\n\r\n`, () => {
            if (isReset) socket.resetAndDestroy()
          })
        })
        if (!isReset) assert.strictEqual(response.split(" ")[1], status, headers)
      }
    }
    const nonsense = [
      "",
      "{",
      "[]",
      "null",
      "7",
      '{"_tag":"Request"}',
      '{"_tag":7}',
      '{"_tag":"Request","id":{},"tag":"Say"}'
    ]
    for (const text of nonsense) {
      const code = yield* Effect.callback<number>((resume) => {
        const socket = new NodeWebSocket(url.replace("http", "ws"))
        socket.on("open", () => socket.send(text))
        socket.on("close", (code) => resume(Effect.succeed(code)))
      })
      assert.strictEqual(code, 1007, text)
    }
    const rooms = yield* Remote.connect(RoomApi, { url, webSocket })
    assert.deepStrictEqual(Exit.isSuccess(yield* Effect.exit(rooms("kitchen").Lines())), true)
  }).pipe(Effect.scoped))

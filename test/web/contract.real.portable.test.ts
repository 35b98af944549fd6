// `Web.layerServer` keeps the contract of effect's `HttpServer`: each request gets what `@effect/platform-node` answers.
import { NodeHttpServer } from "@effect/platform-node"
import { afterAll, assert, beforeAll, describe, it } from "@effect/vitest"
import { Context, Effect, Layer, ManagedRuntime, References } from "effect"
import { HttpRouter, HttpServer } from "effect/http"
import { createServer } from "node:http"
import { WebSocket } from "ws"
import * as Web from "@sworm/sworm/web"
import { waitUntil } from "../cluster/wait.ts"
import { onNode } from "../support/needs.ts"
import { contractRoutes } from "./contractRoutes.ts"
import { converse, head, type Seen, type Step } from "./wire.ts"

const start = async (server: Layer.Layer<HttpServer.HttpServer, unknown>) => {
  const noted: Array<string> = []
  const runtime = ManagedRuntime.make(
    HttpRouter.serve(contractRoutes(noted), { disableListenLog: true }).pipe(
      Layer.provideMerge(server),
      Layer.provide(Layer.succeed(References.MinimumLogLevel)("None"))
    )
  )
  const { port } = Context.get(await runtime.context(), HttpServer.HttpServer).address as { readonly port: number }
  return { noted, port, stop: () => runtime.dispose() }
}

type Started = Awaited<ReturnType<typeof start>>

let ours: Started
/** Effect's server is for Node. On the other runtimes the stated results are checked alone. */
let effects: Started | undefined

beforeAll(async () => {
  ours = await start(Web.layerServer({ listen: "127.0.0.1:0", leaveTimeout: "1 second" }))
  const options = { host: "127.0.0.1", port: 0, gracefulShutdownTimeout: "1 second" } as const
  if (onNode.isMet) effects = await start(NodeHttpServer.layerServer(createServer, options))
})
afterAll(() => Promise.all([ours.stop(), effects?.stop()]))

/** Returns what a client sees of our server, which must be what it sees of effect's. */
const compared = async <A>(observe: (server: Started) => Promise<A>): Promise<A> => {
  const seen = await observe(ours)
  if (effects !== undefined) assert.deepStrictEqual(seen, await observe(effects))
  return seen
}

const get = (path: string, ...fields: ReadonlyArray<string>): string => head(`GET ${path}`, ...fields)
const post = (path: string, body: string, ...fields: ReadonlyArray<string>): string =>
  head(`POST ${path}`, `content-length: ${body.length}`, ...fields) + body
const chunked = (path: string, body: string, ...fields: ReadonlyArray<string>): string =>
  `${head(`POST ${path}`, "transfer-encoding: chunked", ...fields)}${body.length.toString(16)}\r\n${body}\r\n0\r\n\r\n`

const next = get("/text")
const h2c = ["connection: Upgrade, HTTP2-Settings", "upgrade: h2c", "http2-settings: AAEAAEAA"]
const upgrade = ["connection: upgrade", "upgrade: websocket", "sec-websocket-version: 13"]
const handshake = [...upgrade, `sec-websocket-key: ${"A".repeat(22)}==`]
const form = '--b\r\ncontent-disposition: form-data; name="a"\r\n\r\n1\r\n' +
  '--b\r\ncontent-disposition: form-data; name="f"; filename="f.txt"\r\n\r\nhello\r\n--b--\r\n'

const summary = (seen: Seen): string => typeof seen === "string" ? seen : `${seen.status} ${seen.body}`.trim()

/** The requests of one connection, and the status and body of each response. */
const conversations: ReadonlyArray<readonly [string, ReadonlyArray<Step>, ReadonlyArray<string>]> = [
  ["text, twice", [next, next], ["200 héllo", "200 héllo"]],
  ["HEAD", [head("HEAD /text"), head("HEAD /stream"), next], ["200", "200", "200 héllo"]],
  ["statuses without a body", [get("/status/204"), get("/status/304"), next], ["204", "304", "200 héllo"]],
  ["cookies and a status text", [get("/cookies")], ["201 made"]],
  ["a stream", [get("/stream"), next], ["200 abc", "200 héllo"]],
  ["a stream with a length", [get("/sized/3"), next], ["200 abc", "200 héllo"]],
  ["a stream that fails", [get("/broken")], ["cut"]],
  ["a stream that is shorter than its length", [get("/sized/9")], ["cut"]],
  ["a stream that is longer than its length", [get("/sized/2")], ["cut"]],
  ["raw bodies", [get("/raw/text"), get("/raw/node"), get("/raw/web")], ["200 abc", "200 abc", "200 abc"]],
  ["no route, a failure, a defect", [get("/nothing"), get("/fail"), get("/die")], ["404", "500", "500"]],
  ["responses that can't be sent", [get("/split"), get("/status/101"), next], ["500", "500", "200 héllo"]],
  [
    "what a route knows",
    [get("/about?x=%2F", "cookie: a=1; b=2", "x-twice: 1", "x-twice: 2")],
    ['200 GET /about?x=%2F http://here/about?x=%2F here 127.0.0.1 {"a":"1","b":"2"} 1, 2']
  ],
  [
    "a target in absolute form",
    [get("http://there/about")],
    ["200 GET /about http://there/about there 127.0.0.1 {} undefined"]
  ],
  ["below a prefix", [get("/api/about")], ["200 GET /about http://here/api/about here 127.0.0.1 {} undefined"]],
  ["bodies", [post("/echo", "one"), chunked("/echo", "two"), post("/echo", "")], ["200 one", "200 two", "200"]],
  ["a body with GET", [get("/echo", "content-length: 3") + "one", next], ["200 one", "200 héllo"]],
  ["a body that is read twice", [post("/twice", "one")], ["200 one one"]],
  ["a body that is passed on", [post("/pipe", "x".repeat(500_000)), next], [`200 ${"x".repeat(500_000)}`, "200 héllo"]],
  ["JSON", [post("/json", '{"a":1}'), post("/json", ""), post("/json", "{")], ['200 {"a":1}', "200 null", "400"]],
  ["a form", [post("/form", "?a=1&b=%C3%A9+x")], ['200 [["?a","1"],["b","é x"]]']],
  ["multipart", [post("/parts", form, "content-type: multipart/form-data; boundary=b")], ["200 a=1,f=hello"]],
  ["a web handler", [post("/web", "one")], ["202 POST http://here/web one"]],
  ["a small body that is too large", [post("/limited", "x".repeat(2000)), next], ["413", "200 héllo"]],
  ["a chunked body that is too large", [chunked("/limited", "x".repeat(2000))], ["413"]],
  ["a small body that nobody reads", [post("/text", "x".repeat(100_000)), next], ["200 héllo", "200 héllo"]],
  [
    "a client that waits before it sends",
    [head("POST /echo", "content-length: 3", "expect: 100-continue"), { rest: "one" }, next],
    ["100", "200 one", "200 héllo"]
  ],
  ["HTTP/1.0", ["GET /stream HTTP/1.0\r\n\r\n"], ["200 abc"]],
  ["h2c", [post("/echo", "one", ...h2c)], ["200 one"]],
  ["h2c with a stream", [get("/stream", ...h2c)], ["200 abc"]],
  ["no upgrade for a WebSocket's route", [get("/socket/echo")], ["400"]],
  ["an upgrade for another route", [get("/stream", ...handshake)], ["200 abc"]],
  ["an upgrade that the route refuses after all", [get("/socket/refused", ...handshake)], ["403 no"]],
  ["an upgrade with headers", [get("/socket/headers", ...handshake)], ["500"]],
  ["an upgrade without a key", [get("/socket/echo", ...upgrade)], ["400 Missing or invalid Sec-WebSocket-Key header"]]
]

describe("the response matches that of Effect's HTTP server", () => {
  it.for(conversations)("%s", async ([, steps, expected]) => {
    const seen = await compared(({ port }) => converse(port, steps))
    assert.deepStrictEqual(seen.map(summary), expected)
  })

  it.for(
    [
      ["is too large", post("/limited", "x".repeat(900_000)), 413],
      ["nobody reads", post("/text", "x".repeat(900_000)), 200],
      ["the client has not sent yet", head("POST /text", "content-length: 3", "expect: 100-continue"), 200]
    ] as const
  )("and closes the connection after a body that %s", async ([, request, status]) => {
    const [seen] = await compared(({ port }) => converse(port, [request], { showsConnection: true }))
    assert.deepNestedInclude(seen, { status, "headers.connection": ["close"] })
  })

  it.for(["/endless", "/endless/stream"])("and a disconnect interrupts the handler of %s", async (path) => {
    await compared(async ({ noted, port }) => {
      const gone = new AbortController()
      const response = fetch(`http://127.0.0.1:${port}${path}`, { signal: gone.signal }).catch(() => {})
      await Effect.runPromise(waitUntil("it has begun", () => noted.includes(`begun ${path}`)))
      gone.abort()
      await response
      await Effect.runPromise(waitUntil("its scope has closed", () => noted.includes(`closed ${path}`)))
    })
  })
})

it("A connection continues after an upgrade to h2c, which is ignored", async () => {
  const seen = await converse(ours.port, [chunked("/echo", "one", ...h2c), next])
  assert.deepStrictEqual(seen.map(summary), ["200 one", "200 héllo"])
})

describe("a WebSocket behaves as on Effect's HTTP server", () => {
  const talk = (port: number, path: string): Promise<string> =>
    new Promise((done) => {
      const heard: Array<string> = []
      const socket = new WebSocket(`ws://127.0.0.1:${port}${path}`)
      socket.on("open", () => socket.send("hello"))
      socket.on("message", (data, isBinary) => heard.push(isBinary ? `<${data}>` : String(data)))
      socket.on("error", () => {}).on("close", (code) => done([...heard, code].join(" ")))
    })

  it.for([
    ["/socket/echo", "hello 1000"],
    ["/api/socket/echo", "hello 1000"],
    ["/socket/with", "hello 1000"],
    ["/socket/all", "a <b> 4000"],
    ["/socket/channel", "a b 4001"],
    ["/socket/die", "1011"]
  ])("%s", async ([path, expected]) => {
    assert.strictEqual(await compared(({ port }) => talk(port, path!)), expected)
  })

  it("except that it needs no reader before it is written to", async () => {
    assert.strictEqual(await talk(ours.port, "/socket/writer"), "a 1000")
  })
})

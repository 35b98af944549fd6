/** Requests to the routes of `contractRoutes.ts`, with the responses that Effect's HTTP server sends. */
import { head, type Seen, type Step } from "./wire.ts"

export const get = (path: string, ...fields: ReadonlyArray<string>): string => head(`GET ${path}`, ...fields)
export const post = (path: string, body: string, ...fields: ReadonlyArray<string>): string =>
  head(`POST ${path}`, `content-length: ${body.length}`, ...fields) + body
export const chunked = (path: string, body: string, ...fields: ReadonlyArray<string>): string =>
  `${head(`POST ${path}`, "transfer-encoding: chunked", ...fields)}${body.length.toString(16)}\r\n${body}\r\n0\r\n\r\n`

export const next = get("/text")
export const h2c = ["connection: Upgrade, HTTP2-Settings", "upgrade: h2c", "http2-settings: AAEAAEAA"]
const upgrade = ["connection: upgrade", "upgrade: websocket", "sec-websocket-version: 13"]
const handshake = [...upgrade, `sec-websocket-key: ${"A".repeat(22)}==`]
const form = '--b\r\ncontent-disposition: form-data; name="a"\r\n\r\n1\r\n' +
  '--b\r\ncontent-disposition: form-data; name="f"; filename="f.txt"\r\n\r\nhello\r\n--b--\r\n'

export const summary = (seen: Seen): string => typeof seen === "string" ? seen : `${seen.status} ${seen.body}`.trim()

/** The requests of one connection, and the status and body of each response. */
export const conversations: ReadonlyArray<readonly [string, ReadonlyArray<Step>, ReadonlyArray<string>]> = [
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

/** Requests whose bodies would block the connection, and the status of each response. */
export const blockingBodies: ReadonlyArray<readonly [string, string, number]> = [
  ["is too large", post("/limited", "x".repeat(900_000)), 413],
  ["nobody reads", post("/text", "x".repeat(900_000)), 200],
  ["the client has not sent yet", head("POST /text", "content-length: 3", "expect: 100-continue"), 200]
]

/** What a WebSocket receives after it has sent "hello", followed by its close code. */
export const socketExchanges: ReadonlyArray<readonly [string, string]> = [
  ["/socket/echo", "hello 1000"],
  ["/api/socket/echo", "hello 1000"],
  ["/socket/with", "hello 1000"],
  ["/socket/all", "a <b> 4000"],
  ["/socket/channel", "a b 4001"],
  ["/socket/die", "1011"]
]

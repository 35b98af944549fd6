// Which requests the server accepts.
import { expect, it } from "@effect/vitest"
import { rejectionOf } from "../../../adapters/observe/server.ts"

const statusOf = (line: string, headers: Record<string, string | undefined>, token?: string) => {
  const [method, url, httpVersion = "1.1"] = line.split(" ")
  const body = method === "POST" ? { "content-type": "application/json; charset=utf-8", "content-length": "2" } : {}
  const allHeaders = { host: "localhost:4180", authorization: "bearer t", ...body, ...headers }
  const request = { method, url, httpVersion, headers: allHeaders, socket: { remoteAddress: "::ffff:127.0.0.1" } }
  return rejectionOf(request as never, token)?.[0] ?? 200
}

it.each([
  ["/call", "t", 64 * 1024],
  ["/state", undefined, 64 * 1024],
  ["/sworm/state", "t", 8 * 1024 * 1024]
])("A body for %s with the token %s has a known length of at most %i bytes", (path, token, bytes) => {
  const lengths = [`${bytes}`, `${bytes + 1}`, undefined]
  expect(lengths.map((length) => statusOf(`POST ${path}`, { "content-length": length }, token))).toEqual([
    200,
    413,
    413
  ])
})

it.each([
  ["HEAD /members", {}, 200],
  ["GET /members", { "transfer-encoding": "chunked" }, 413],
  ["GET /members 1.0", {}, 403],
  ["GET /ready?verbose 1.0", {}, 200],
  ["GET /members?then=/ready 1.0", {}, 403],
  ["POST /end", { origin: "http://localhost:4180", "sec-fetch-site": "same-origin" }, 200],
  ["POST /end", { origin: "http://localhost:4181" }, 403],
  ["POST /end", { origin: "null" }, 403],
  ["POST /end", { "sec-fetch-site": "same-site" }, 403],
  ["POST /end", { "content-type": "text/plain; application/json" }, 403]
])("Without a token, %s with %j gets the status %i", (line, headers, status) => {
  expect(statusOf(line, headers)).toBe(status)
})

it("A request with any header of a proxy needs a token", () => {
  const names = [
    "forwarded",
    "via",
    "x-forwarded",
    "x-forwarded-host",
    "x-real-ip",
    "true-client-ip",
    "cf-connecting-ip"
  ]
  expect(names.map((name) => [undefined, "t"].map((token) => statusOf("GET /members", { [name]: "proxy" }, token))))
    .toEqual(names.map(() => [403, 200]))
})

// A node behind an imitated reverse proxy: like nginx, it uses HTTP/1.0 and another host name.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { createServer } from "node:http"
import { connect } from "node:net"
import { CommandError, get, Target, urlOf } from "../../../adapters/cli/httpClient.ts"
import { rejectionOf } from "../../../adapters/observe/server.ts"
import { TOKEN } from "../../support/secrets.ts"
import { start } from "./support.ts"

/**
 * Sends a request as nginx does for `proxy_pass http://ADDRESS`. Returns the whole response, or its beginning as soon
 * as that matches.
 */
const throughNginx = (address: string, path: string, headers: Record<string, string>, body?: string, until?: RegExp) =>
  Effect.callback<string>((resume) => {
    const [host, port] = address.split(":")
    const all = {
      host: address,
      connection: "close",
      ...body === undefined ? {} : { "content-length": String(body.length), "content-type": "application/json" },
      ...headers
    }
    const lines = Object.entries(all).map(([name, value]) => `${name}: ${value}\r\n`).join("")
    const socket = connect(Number(port), host)
    socket.write(`${body === undefined ? "GET" : "POST"} ${path} HTTP/1.0\r\n${lines}\r\n${body ?? ""}`)
    let heard = ""
    const end = (): void => {
      resume(Effect.succeed(heard))
      socket.destroy()
    }
    socket.on("data", (data) => {
      heard += String(data)
      if (until?.test(heard) === true) end()
    }).on("close", end).on("error", end)
  })

const authorization = `Bearer ${TOKEN}`
const browser = { origin: "https://cluster.example", "sec-fetch-site": "same-origin" }

describe("a node behind a reverse proxy", () => {
  it.live("handles the actions of its dashboard, and streams events immediately", () =>
    Effect.gen(function* () {
      const { address } = yield* start({ token: TOKEN })
      const shown = { ...browser, authorization }
      assert.match(yield* throughNginx(address, "/cordon", shown, "{}"), /^HTTP\/1\.1 200 [^]*\{"done":true\}/)
      assert.match(yield* throughNginx(address, "/cordon", browser, "{}"), /^HTTP\/1\.1 401 /)
      assert.match(yield* throughNginx(address, "/events", shown, undefined, /: here/), /^x-accel-buffering: no\r$/im)
      assert.match(yield* throughNginx(address, "/drain", shown, "{}"), /^x-accel-buffering: no\r$/im)
      // `location /sworm { proxy_pass http://ADDRESS/; }`, and `location /sworm/ { proxy_pass http://ADDRESS; }`
      for (const path of ["//", "/sworm/"]) {
        assert.match(yield* throughNginx(address, path, {}), /<title>Sworm<\/title>/)
        assert.match(yield* throughNginx(address, `${path}members`, shown), /"self":"here"/)
        assert.match(yield* throughNginx(address, `${path}members`, {}), /^HTTP\/1\.1 401 /)
        assert.match(yield* throughNginx(address, `${path}names?sworm=a/b`, shown), /\{"names":\[\]\}/)
      }
    }))

  it("rejects requests without a token, since all seem to come from its own machine", () => {
    const get = (headers: Record<string, string>, url = "/members", httpVersion = "1.1", token?: string) =>
      rejectionOf({
        method: "GET",
        url,
        httpVersion,
        headers: { host: "127.0.0.1:4180", ...headers },
        socket: { remoteAddress: "127.0.0.1" }
      }, token)?.[0]
    assert.isUndefined(get({}))
    assert.strictEqual(get({}, "/members", "1.0"), 403)
    for (
      const name of ["forwarded", "via", "x-forwarded-for", "x-forwarded-host", "x-forwarded-proto", "x-real-ip"]
    ) {
      assert.strictEqual(get({ [name]: "10.0.0.5" }), 403, name)
      assert.isUndefined(get({ [name]: "10.0.0.5" }, "/ready"), name)
      assert.strictEqual(get({ [name]: "10.0.0.5" }, "/members", "1.1", TOKEN), 401, name)
      assert.isUndefined(get({ [name]: "10.0.0.5", authorization }, "/members", "1.1", TOKEN), name)
    }
  })

  it("rejects pages of another origin, even if the proxy adds the token", () => {
    const act = (site: string) =>
      rejectionOf({
        method: "POST",
        url: "/end",
        httpVersion: "1.0",
        headers: {
          authorization,
          "content-type": "application/json",
          "content-length": "2",
          "sec-fetch-site": site,
          origin: "https://evil.example"
        },
        socket: { remoteAddress: "127.0.0.1" }
      }, TOKEN)?.[0]
    assert.strictEqual(act("cross-site"), 403)
    assert.strictEqual(act("same-site"), 403)
    assert.isUndefined(act("same-origin"))
  })
})

describe("the command's --url", () => {
  it("keeps its path", () => {
    const cases = [
      ["https://host/path/", "https://host/path/members?a=1"],
      ["https://host/path", "https://host/path/members?a=1"],
      ["http://127.0.0.1:4180", "http://127.0.0.1:4180/members?a=1"],
      ["localhost:4180", "http://localhost:4180/members?a=1"],
      ["fd00::3", "http://[fd00::3]/members?a=1"]
    ] as const
    for (const [url, expected] of cases) assert.strictEqual(String(urlOf(url, "/members?a=1")), expected)
    assert.isUndefined(urlOf("http://a b", "/members"))
  })

  it.live("shows where a proxy redirects to, instead of its error page", () =>
    Effect.gen(function* () {
      const server = createServer(({ url }, response) => {
        if (url === "/old/members") response.writeHead(301, { location: "https://host/new/members" })
        else response.writeHead(502, { "content-type": "text/html" }).write("<html><h1>502 Bad Gateway</h1></html>")
        response.end()
      })
      yield* Effect.acquireRelease(
        Effect.callback<void>((resume) => void server.listen(0, "127.0.0.1", () => resume(Effect.void))),
        () => Effect.sync(() => void server.close())
      )
      const base = `http://127.0.0.1:${(server.address() as { readonly port: number }).port}`
      const why = (path: string) =>
        Effect.map(
          Effect.flip(Effect.provideService(get("/members"), Target, { url: base + path, token: undefined })),
          (error) => (error as CommandError).message
        )
      assert.include(yield* why("/old"), "redirects to https://host/new/members")
      assert.strictEqual(yield* why("/away"), `${base}/away answers 502`)
    }))
})

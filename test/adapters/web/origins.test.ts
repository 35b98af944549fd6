// Which pages the option `origins` admits, with what, and what the log says about the others.
import { assert, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { HttpClientRequest, HttpServerRequest } from "effect/http"
import { classifyPageTrust, parseOrigins } from "../../../adapters/web/origins.ts"
import { CurrentFilters, type RequestFilter } from "../../../adapters/web/requestGuard.ts"
import { itVirtual } from "../../support/virtualTime.ts"
import { asking, startFeeds } from "./routes.ts"

const lookalikes = ["https://chat.example.evil", "https://evilchat.example", "https://chatxexample", "null"]

it("An entry of origins admits the matching origins, and no lookalikes", () => {
  const entries: ReadonlyArray<readonly [string, ReadonlyArray<string>, ReadonlyArray<string>]> = [
    ...["https://chat.example", "https://chat.example/", " HTTPS://Chat.Example:443", "chat.example"].map((entry) =>
      [entry, ["https://chat.example"], [
        "http://chat.example",
        "https://chat.example:8443",
        "https://a.chat.example"
      ]] as const
    ),
    ["https://*.chat.example", ["https://a.chat.example", "https://a.b.chat.example"], ["https://chat.example"]],
    ["*.chat.example", ["https://a.chat.example"], ["http://a.chat.example", "https://a.chat.example.evil"]],
    ["http://localhost:*", ["http://localhost", "http://localhost:5173"], ["http://localhost.evil:80"]],
    ["localhost:5173", ["http://localhost:5173", "https://localhost:5173"], ["http://localhost:51730"]],
    ["http://[::1]:8080", ["http://[::1]:8080"], ["http://[::2]:8080"]],
    ["https://bücher.example", ["https://xn--bcher-kva.example"], []],
    ["capacitor://localhost", ["capacitor://localhost"], ["http://localhost"]]
  ]
  for (const [entry, admitted, refused] of entries) {
    const { isListed } = parseOrigins([entry])
    assert.deepStrictEqual([...admitted, ...refused, ...lookalikes].filter(isListed), admitted, entry)
  }
})

it("A page counts as same-origin if its host matches the request's", () => {
  const trust = (origin: string, host: string) => classifyPageTrust({ origin, host }, parseOrigins([]))
  assert.strictEqual(trust("https://chat.example", "Chat.example:443"), "own")
  assert.strictEqual(trust("https://chat.example:8443", "chat.example"), "refused")
  assert.strictEqual(trust("null", "null"), "refused")
})

itVirtual("An origin that can never match stops the start", () =>
  Effect.gen(function* () {
    const wrong = [
      "https://chat.example/app",
      "wss://chat.example",
      "https://*",
      "https://chat.*",
      "a.example,b.example",
      ""
    ]
    const feeds = yield* startFeeds
    for (const entry of wrong) {
      const started = asking(feeds.layer({ origins: ["https://good.example", "null", entry] }))
      const error = yield* Effect.catchDefect(started, Effect.succeed)
      assert.match(String(error), /^InvalidInput: Invalid option origins/)
      assert.include(String(error), `"${entry}" can never match`)
    }
  }))

itVirtual(
  "A rejected origin is logged with what to set, also at a preflight request, and a flood is counted",
  () =>
    Effect.gen(function* () {
      const { ask, log } = yield* asking((yield* startFeeds).layer())
      const preflight = yield* ask("OPTIONS /feeds/a/Clear", { headers: { origin: "https://chat.example" } })
      assert.notProperty(preflight.headers, "access-control-allow-origin")
      for (let page = 0; page < 20; page++) yield* ask("GET /feeds", { headers: { origin: `https://${page}.example` } })
      yield* Effect.sleep("11 seconds")
      assert.lengthOf(log, 2)
      assert.match(log[0]!, /"https:\/\/chat.example".*host "here".*option origins.*proxy_set_header Host/)
      assert.include(log[1], "and 19 more")
    })
)

const login = { cookie: "session=ada", authorization: "Basic YWRhOg==" }
const stranger = { origin: "https://any.example" }

itVirtual("The origin * admits every page, but without cookies or Basic auth", () =>
  Effect.gen(function* () {
    let seen: ReadonlyArray<string | undefined> = []
    const { ask } = yield* asking((yield* startFeeds).layer({
      origins: ["*", "https://chat.example"],
      allow: ({ headers }) => Effect.sync(() => (seen = [headers["cookie"], headers["authorization"]], true))
    }))
    const clear = (headers: Record<string, string>) => ask("POST /feeds/a/Clear", { headers: { ...login, ...headers } })
    const { headers, status } = yield* clear(stranger)
    assert.deepStrictEqual([status, seen], [204, [undefined, undefined]])
    assert.include(headers, { "access-control-allow-origin": "*", "access-control-expose-headers": "sworm-refused" })
    assert.notProperty(headers, "access-control-allow-credentials")
    yield* clear({ ...stranger, authorization: "Bearer token" })
    assert.deepStrictEqual(seen, [undefined, "Bearer token"])
    for (const origin of ["https://chat.example", "http://here"]) {
      yield* clear({ origin })
      assert.deepStrictEqual(seen, Object.values(login))
    }
    // an image or a link of another site states no origin
    assert.strictEqual((yield* ask("GET /feeds/a/Find", { headers: { "sec-fetch-site": "cross-site" } })).status, 403)
  }))

itVirtual(
  "Under the origin *, the server's middleware sees no credentials, or the request is rejected",
  () =>
    Effect.gen(function* () {
      const filters = new Set<RequestFilter>()
      const routes = (yield* startFeeds).layer({ origins: ["*"] })
      const { ask } = yield* asking(Layer.provide(routes, Layer.succeed(CurrentFilters)(filters)))
      const headers = { ...login, ...stranger }
      const keepsCookie = (path: string): boolean => {
        const request = HttpServerRequest.fromClientRequest(HttpClientRequest.get(`http://here${path}`, { headers }))
        return "cookie" in [...filters].reduce((request, filter) => filter(request), request).headers
      }
      const paths = ["/feeds", "/api/Feeds/?x", "/feeds/a/Clear", "/feeds/a/upload", "/login"]
      assert.deepStrictEqual(paths.filter(keepsCookie), ["/feeds/a/upload", "/login"])
      assert.strictEqual((yield* ask("POST /feeds/a/Clear", { headers })).status, 403)
    })
)

itVirtual("Responses vary by origin, and only preflight responses may be cached", () =>
  Effect.gen(function* () {
    const origin = "https://chat.example"
    const { ask } = yield* asking((yield* startFeeds).layer({ origins: [origin] }))
    const read = yield* ask("GET /feeds/a/Find?topics=x", { headers: { origin } })
    assert.strictEqual(read.status, 200)
    assert.include(read.headers, {
      "cache-control": "no-store",
      "vary": "origin",
      "access-control-allow-origin": origin,
      "access-control-allow-credentials": "true"
    })
    for (const path of ["/feeds/private/Find?topics=x", "/feeds/a/Find?topics=%ff"] as const) {
      const { headers, status } = yield* ask(`GET ${path}`)
      assert.isAtLeast(status, 400)
      assert.include(headers, { "cache-control": "no-store", "vary": "origin" })
    }
    const stream = yield* ask("GET /feeds/a/Events?topics=x")
    assert.include(stream.headers, { "cache-control": "no-store, no-transform", "x-accel-buffering": "no" })
    const preflight = yield* ask("OPTIONS /feeds/a/Clear", {
      headers: { origin, "access-control-request-headers": "authorization" }
    })
    assert.notProperty(preflight.headers, "cache-control")
    assert.include(preflight.headers, {
      "access-control-allow-methods": "GET, POST",
      "access-control-allow-headers": "authorization",
      "access-control-max-age": "600"
    })
  }))

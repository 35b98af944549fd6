// Plain HTTP: names in paths, payloads in queries, and the mark of refusals.
import { assert } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { HttpRouter, HttpServerResponse } from "effect/http"
import { itVirtual } from "../../support/virtualTime.ts"
import { asking, Feed, startFeeds } from "./routes.ts"

itVirtual(
  "Names of up to 512 bytes are reached, and other paths stay with the program's routes",
  () =>
    Effect.gen(function* () {
      const { feeds, layer } = yield* startFeeds
      const { ask } = yield* asking(Layer.merge(layer(), HttpRouter.add("GET", "/*", HttpServerResponse.text("page"))))
      const long = [99, 100, 101, 200, 201, 512].map((length) => "Ab/;?#%2F\n:".repeat(60).slice(0, length))
      for (const name of [...long, `x${"😀".repeat(127)}`, "İzmir", "İ/".repeat(170)]) {
        const path = `/feeds/${encodeURIComponent(name)}` as const
        assert.include((yield* ask(`POST ${path}/Clear`)).text, "NotRegistered")
        yield* feeds.register(name, Feed, {})
        assert.strictEqual((yield* ask(`POST ${path}/Clear`)).status, 204)
        assert.strictEqual((yield* ask(`GET ${path}/Find?topics=x`)).text, '["x"]')
        assert.strictEqual((yield* ask(`OPTIONS ${path}/Clear`)).status, 204)
        assert.strictEqual((yield* ask(`GET ${path}/about`)).text, "page")
      }
      assert.strictEqual((yield* ask(`POST /feeds/${"x".repeat(10_000)}/Clear`)).status, 404)
    })
)

itVirtual("A capital İ stays as it is in queries, and on the program's routes", () =>
  Effect.gen(function* () {
    const { feeds, layer } = yield* startFeeds
    const echo = HttpRouter.add("*", "/*", ({ url }) => Effect.succeed(HttpServerResponse.text(url)))
    const { ask } = yield* asking(Layer.merge(layer(), echo))
    yield* feeds.register("İ", Feed, {})
    assert.strictEqual((yield* ask("GET /feeds/%c4%b0/Find?topics=/%C4%B0/x")).text, '["/İ/x"]')
    for (const path of ["/feeds/%C4%B0/Clear", "/towns/%C4%B0/Find"] as const) {
      assert.strictEqual((yield* ask(`GET ${path}`)).text, path)
    }
  }))

itVirtual("A list in a query can have any number of elements", () =>
  Effect.gen(function* () {
    const { ask } = yield* asking((yield* startFeeds).layer())
    const found = (query: string) => Effect.map(ask(`GET /feeds/a/Find?${query}`), ({ text }) => JSON.parse(text))
    assert.deepStrictEqual(yield* found(""), [])
    assert.deepStrictEqual(yield* found("topics="), [""])
    assert.deepStrictEqual(yield* found("topics=x,y"), ["x,y"])
    assert.deepStrictEqual(yield* found("topics=x&topics=y&topics=z&max=2"), ["x", "y"])
    assert.include((yield* found("max=1&max=2")).error, "max")
  }))

itVirtual("Only requests that no handler has seen are marked as not begun", () =>
  Effect.gen(function* () {
    const { ask } = yield* asking((yield* startFeeds).layer())
    const outcomes = [
      [ask("POST /feeds/a/Clear", { headers: { origin: "https://evil.example" } }), 403, "not-begun"],
      [ask("POST /feeds/a/Clear", { headers: { "content-type": "text/plain" } }), 415, "not-begun"],
      [ask("POST /feeds/a/Post", { body: { text: "x".repeat(70_000) } }), 413, "not-begun"],
      [ask("GET /feeds/a/Find?max=many"), 400, "not-begun"],
      [ask("POST /feeds/a/Post", { body: { text: 2 } }), 400, "not-begun"],
      [ask("POST /feeds/private/Clear"), 403, "not-begun"],
      [ask("POST /feeds/nobody/Clear"), 404, "not-begun"],
      [ask("POST /feeds/a/Clear"), 204, undefined],
      [ask("POST /feeds/a/Post", { body: { text: "" } }), 422, undefined],
      [ask("POST /feeds/a/Forward"), 404, undefined],
      [ask("POST /feeds/a/Deny"), 403, undefined],
      [ask("POST /feeds/a/Break"), 500, undefined]
    ] as const
    for (const [request, ...expected] of outcomes) {
      const { headers, status } = yield* request
      assert.deepStrictEqual([status, headers["sworm-refused"]], expected)
    }
  }))

itVirtual("An idempotency key that is reused with another payload gets status 409", () =>
  Effect.gen(function* () {
    const { ask } = yield* asking((yield* startFeeds).layer())
    const responses = yield* Effect.forEach(
      [1, 1, 2],
      (cents) => ask("POST /feeds/a/Pay", { body: { id: "x", cents } })
    )
    assert.deepStrictEqual(responses.map(({ status }) => status), [204, 204, 409])
  }))

itVirtual("The OpenAPI document lists the methods and statuses of each message", () =>
  Effect.gen(function* () {
    const { ask } = yield* asking((yield* startFeeds).layer())
    const { paths } = JSON.parse((yield* ask("GET /feeds/openapi.json")).text)
    const operationsOf = (tag: string) => paths[`/feeds/{name}/${tag}`]
    const methods = ["Post", "Find", "Events", "Filtered"].map((tag) => Object.keys(operationsOf(tag)).sort().join())
    assert.deepStrictEqual(methods, ["post", "get,post", "get,post", "post"])
    const common = ["400", "403", "404", "500", "502", "503", "504"]
    assert.hasAllKeys(operationsOf("Post").post.responses, [...common, "200", "413", "415", "422"])
    assert.hasAllKeys(operationsOf("Pay").post.responses, [...common, "204", "409", "413", "415"])
    assert.hasAllKeys(operationsOf("Find").get.responses, [...common, "200"])
    assert.hasAllKeys(operationsOf("Count").get.responses["200"].content, ["text/event-stream"])
  }))

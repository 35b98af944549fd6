// Wrong methods, text that is not UTF-8, and caches.
import { assert, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { HttpRouter, HttpServerResponse } from "effect/http"
import { Buffer } from "node:buffer"
import { itVirtual } from "../../support/virtualTime.ts"
import { node, Room, serve } from "./rooms.ts"
import { asking, startFeeds } from "./routes.ts"

itVirtual("A wrong method gets 405, unless the program has a route for it", () =>
  Effect.gen(function* () {
    const own = HttpRouter.add("DELETE", "/feeds", HttpServerResponse.text("own"))
    const { ask } = yield* asking(Layer.merge((yield* startFeeds).layer(), own))
    for (
      const [line, ...expected] of [
        ["GET /feeds/a/Clear", 405, "OPTIONS, POST"],
        ["PUT /feeds/a/Find?max=1", 405, "GET, OPTIONS, POST"],
        ["DELETE /feeds", 200, undefined],
        ["PUT /feeds/a/Unknown", 404, undefined]
      ] as const
    ) {
      const { headers, status } = yield* ask(line)
      assert.deepStrictEqual([status, headers["allow"]], expected, line)
    }
  }))

itVirtual("A path that only ends like a route gets 404 with every method", () =>
  Effect.gen(function* () {
    const { ask } = yield* asking((yield* startFeeds).layer())
    for (const method of ["GET", "PUT"]) assert.strictEqual((yield* ask(`${method} /blog/feeds`)).status, 404, method)
  }))

itVirtual("GET responses forbid caching, and a query must be UTF-8", () =>
  Effect.gen(function* () {
    const { ask } = yield* asking((yield* startFeeds).layer())
    const { headers, text } = yield* ask("GET /feeds/a/Find?topics=caf%C3%A9&topics=5%")
    assert.deepStrictEqual([text, headers["cache-control"]], ['["café","5%"]', "no-store"])
    assert.strictEqual((yield* ask("GET /feeds/nobody/Find")).headers["cache-control"], "no-store")
    assert.strictEqual((yield* ask("GET /feeds/a/Find?topics=caf%E9")).status, 400)
  }))

it.live("A body that is not UTF-8 is rejected", () =>
  Effect.gen(function* () {
    const rooms = yield* node
    const { url } = yield* serve(rooms)
    for (const [charset, status] of [["latin1", 415], ["utf-8", 200]] as const) {
      const headers = { "content-type": `application/json; charset=${charset}` }
      const body = Buffer.from('{"text":"café"}', charset)
      const response = yield* Effect.promise(() => fetch(`${url}/kitchen/Say`, { method: "POST", headers, body }))
      assert.strictEqual(response.status, status, yield* Effect.promise(() => response.text()))
    }
    assert.deepStrictEqual(yield* rooms.client(Room, "kitchen").Lines(), ["café"])
  }))

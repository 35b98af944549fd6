// A fetch handler can't cut its connection, so only an error of the body shows that a download is incomplete.
import { expect, it } from "@effect/vitest"
import { Effect, Exit, Latch, Scope, Stream } from "effect"
import { HttpRouter, HttpServerResponse } from "effect/http"
import * as Web from "@sworm/sworm/web"

it.live("A download from `web.fetch` that outlasts the shutdown never looks complete without its last row", () =>
  Effect.gen(function* () {
    const closed = yield* Latch.make()
    const rows = Stream.concat(Stream.make("first\n"), Stream.fromEffect(Effect.as(closed.await, "last\n")))
    const route = HttpRouter.add("GET", "/rows", HttpServerResponse.stream(Stream.encodeText(rows)))
    const scope = yield* Scope.make()
    const web = yield* Scope.provide(Web.handlers(route, { leaveTimeout: 0 }), scope)
    const response = yield* Effect.promise(() => web.fetch(new Request("http://localhost/rows")))
    const outcome = response.text().catch(() => "an error")
    yield* Scope.close(scope, Exit.void)
    yield* closed.open
    expect(yield* Effect.promise(() => outcome)).toBeOneOf(["an error", "first\nlast\n"])
  }))

// A right that is withdrawn ends what is followed; middleware runs for views, and on the client's side.
import { assert, describe } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { Headers } from "effect/http"
import { RpcMiddleware } from "effect/rpc"
import * as Remote from "@sworm/sworm/remote"
import { itVirtual } from "../../../support/virtualTime.ts"
import { Auth, DeskApi, failureOf, Guarded, Last, office, reading } from "./desks.ts"
import { protocols, until } from "./wire.ts"

describe.for(protocols)("over %s", (protocol) => {
  itVirtual("a view and a stream end within 15 seconds once `allow` denies them", () =>
    Effect.gen(function* () {
      let isAllowed = true
      const { note, remote } = yield* office(protocol, { allow: () => Effect.succeed(isAllowed) })
      const [view, ticks] = [yield* reading(remote.follow(Last, "a")), yield* reading(remote("a").Ticks({ ms: 1000 }))]
      yield* Effect.sleep("16 seconds")
      assert.deepStrictEqual([view.end, ticks.end], [undefined, undefined])
      isAllowed = false
      yield* Effect.delay(note("secret"), "15 seconds")
      yield* Effect.sleep("1 second")
      assert.deepStrictEqual([view.values, view.end, ticks.end], [[""], "NotAllowed", "NotAllowed"])
    }))

  itVirtual("a view continues with a renewed token, and recheckEvery sets the interval", () =>
    Effect.gen(function* () {
      let token = "first"
      const { note, remote } = yield* office(
        protocol,
        { allow: ({ headers }) => Effect.succeed(headers["authorization"] === token), recheckEvery: "1 second" },
        { headers: Effect.sync(() => ({ authorization: token })) }
      )
      const view = yield* reading(remote.follow(Last, "a"))
      yield* until(() => view.values.length === 1)
      token = "second"
      yield* Effect.delay(note("news"), "2 seconds")
      yield* Effect.sleep("1 second")
      assert.deepStrictEqual(view, { values: ["", "", "news"] })
    }))

  itVirtual(
    "the middleware of a view checks each follower, and ends the view with its error",
    () =>
      Effect.gen(function* () {
        const { note, remote, tokens, wire } = yield* office(protocol)
        const view = yield* reading(remote.follow(Guarded, "a"))
        yield* until(() => view.values.length === 1)
        const stranger = yield* Remote.connect(DeskApi, wire.options(protocol))
        assert.strictEqual(yield* failureOf(Stream.runHead(stranger.follow(Guarded, "a"))), "Denied")
        tokens.clear()
        yield* Effect.delay(note("secret"), "15 seconds")
        yield* Effect.sleep("1 second")
        assert.deepStrictEqual(view, { values: [""], end: "Denied" })
      })
  )

  itVirtual(
    "the client side of a middleware runs if it is provided, for messages and views",
    () =>
      Effect.gen(function* () {
        const { wire } = yield* office(protocol)
        const seen: Array<unknown> = []
        const Token = RpcMiddleware.layerClient(Auth, ({ next, request, rpc }) => {
          seen.push([rpc._tag, { ...request.payload as object }])
          return next({ ...request, headers: Headers.set(request.headers, "authorization", "ada") })
        })
        const bare = yield* Remote.connect(DeskApi, wire.options(protocol))
        assert.strictEqual(yield* failureOf(bare("a").Pay({ text: "one" })), "Denied")
        const remote = yield* Effect.provide(Remote.connect(DeskApi, wire.options(protocol)), Token)
        yield* remote("a").Note({ text: "without middleware" })
        assert.strictEqual(yield* remote("a").Pay({ text: "two" }), "two")
        assert.deepStrictEqual(yield* Stream.runCollect(Stream.take(remote.follow(Guarded, "a"), 1)), ["two"])
        assert.deepStrictEqual(seen, [["Pay", { text: "two" }], ["Guarded", { everyMs: 0 }]])
      })
  )
})

itVirtual("A stream ends if `allow` fails or hangs when it is asked again", () =>
  Effect.gen(function* () {
    for (const [later, end] of [[Effect.die("away"), "NotAllowed"], [Effect.never, "MailboxFull"]] as const) {
      let asked = 0
      const { remote } = yield* office("websocket", { allow: () => asked++ === 0 ? Effect.succeed(true) : later })
      assert.strictEqual(yield* failureOf(Stream.runDrain(remote("a").Ticks({ ms: 10_000 }))), end)
    }
  }))

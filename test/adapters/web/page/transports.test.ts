// A page whose server accepts no WebSockets, rejects requests, or keeps closing sockets.
import { assert, describe } from "@effect/vitest"
import { Clock, Effect } from "effect"
import type { ClientPlatform } from "../../../../adapters/remote/platform.ts"
import { variants } from "../../../support/variants.ts"
import { itVirtual } from "../../../support/virtualTime.ts"
import { historyOf, outcomeOf, serveSite, untilAll } from "./site.ts"

const headers = { authorization: "ada" }

describe("the shared HTTP stream", () => {
  for (const count of variants([6, 60])) {
    itVirtual(
      `carries ${count} views in one request, and is the only open request after a reconnect`,
      () =>
        Effect.gen(function* () {
          const { Api, connect, process, Said, wire } = yield* serveSite("http")
          const client = yield* connect(Api, { headers })
          const stores = Array.from({ length: count }, (_, atMost) => client.view(Said, "r", { atMost }))
          stores.forEach(historyOf)
          yield* untilAll(stores, "live")
          assert.strictEqual(wire.connections, 1)
          wire.cut()
          yield* process.Say({ lines: ["a"] })
          yield* Effect.sleep("5 seconds")
          assert.deepStrictEqual(new Set(stores.map((store) => store.getSnapshot().value)), new Set([1]))
          assert.strictEqual(wire.openConnections, 1)
        })
    )
  }

  itVirtual("delivers each event once and in order while other stores come and go", () =>
    Effect.gen(function* () {
      const { checked, hooks, open, process, Said, wire } = yield* serveSite("http")
      const { client, histories, room, stores } = yield* open({ headers: Effect.delay(Effect.succeed(headers), 30) })
      yield* untilAll(stores, "live")
      const [lines, events] = [Array.from({ length: 40 }, (_, index) => `${index}`), [] as Array<string>]
      room.listen({ event: (line) => events.push(line) })
      const stops: Array<() => void> = []
      for (const line of lines) {
        stops.push(client.view(Said, "r", { atMost: 1 + Number(line) }).subscribe(() => {}))
        yield* Effect.delay(process.Say({ lines: [line] }), 130)
      }
      for (const stop of stops) stop()
      yield* Effect.sleep("3 seconds")
      assert.deepStrictEqual([events, yield* hooks, wire.openConnections], [lines, ["connect ada"], 1])
      assert.deepStrictEqual(histories, [["connecting", "live"], ["connecting", "live"]])
      checked.length = 0
      yield* Effect.sleep("15 seconds")
      assert.sameMembers(checked.map(({ tag }) => tag), ["Said", "join"])
    }))

  for (const [fault, check] of [["fails", Effect.die("away")], ["hangs", Effect.never]] as const) {
    itVirtual(
      `stays open, beside at most two other requests, while the check of other stores ${fault}`,
      () =>
        Effect.gen(function* () {
          const { checked, open, rules, Said, wire } = yield* serveSite("http")
          const { client, stores } = yield* open({ headers })
          yield* Effect.andThen(untilAll(stores, "live"), Effect.sleep("1 second"))
          rules.allow = ({ name }) => name === "r" ? Effect.succeed(true) : check
          for (let index = 0; index < 10; index++) {
            historyOf(client.view(Said, `broken ${index}`))
            yield* Effect.sleep(700)
            assert.isAtMost(wire.openConnections, 3)
          }
          assert.lengthOf(checked.filter(({ tag }) => tag === "join"), 1)
          assert.include(checked.map(({ name }) => name), "broken 9")
        })
    )
  }

  for (const status of [400, 403, 500]) {
    itVirtual(`falls back to separate requests if a server rejects it with ${status}`, () =>
      Effect.gen(function* () {
        const { open } = yield* serveSite("http")
        const { histories, stores } = yield* open({ headers }, {
          fetch: (url, init) =>
            url.endsWith("sworm-batch") ? Promise.resolve(new Response("", { status })) : fetch(url, init)
        })
        yield* untilAll(stores, "live")
        assert.deepStrictEqual(histories, [["connecting", "live"], ["connecting", "live"]])
      }))
  }

  itVirtual("is shared again after a proxy has sent 500 during a restart", () =>
    Effect.gen(function* () {
      const { Api, connect, Said, wire } = yield* serveSite("http")
      const client = yield* connect(Api, { headers })
      const stores = Array.from({ length: 10 }, (_, atMost) => client.view(Said, "r", { atMost }))
      stores.forEach(historyOf)
      yield* untilAll(stores, "live")
      wire.proxy = () => Promise.resolve(new Response("", { status: 500 }))
      wire.cut()
      yield* Effect.sleep("3 seconds")
      wire.proxy = (pass) => pass()
      yield* Effect.andThen(untilAll(stores, "live"), Effect.sleep("2 seconds"))
      assert.strictEqual(wire.openConnections, 1)
    }))

  itVirtual("is rejected before any request begins if one of its requests is invalid", () =>
    Effect.gen(function* () {
      const { checked } = yield* serveSite("http")
      const view = (id: number, name = "r") => ({ _tag: "Request", id, tag: "Said", payload: { name, payload: {} } })
      const tooMany = Array.from({ length: 1001 }, (_, id) => view(id))
      const others = [null, view(1), { ...view(2), tag: "Say" }, { _tag: "Ping" }, view(2, "x".repeat(500_000))]
      for (const batch of [view(1), [], tooMany, ...others.map((other) => [view(1), other])]) {
        const init = { method: "POST", headers: { "content-type": "application/json" }, body: JSON.stringify(batch) }
        assert.strictEqual(
          (yield* Effect.promise(() => fetch("http://server.test/rooms?sworm-batch", init))).status,
          400
        )
      }
      assert.isEmpty(checked)
    }))
})

itVirtual("a client falls back to HTTP within five seconds if its upgrade is ignored", () =>
  Effect.gen(function* () {
    const { Api, connect } = yield* serveSite("websocket")
    const webSocket = () => ({ send() {}, close() {}, onopen: null, onmessage: null, onclose: null, onerror: null })
    const client = yield* connect(Api, { protocol: undefined, webSocket })
    const beganMs = yield* Clock.currentTimeMillis
    assert.isUndefined(yield* outcomeOf(client("r").Say({ lines: [] })))
    assert.isBelow((yield* Clock.currentTimeMillis) - beganMs, 5000)
  }))

describe.for(["http", undefined] as const)("with the protocol %s", (protocol) => {
  const cases = [
    ["application/json", '{"error":"log in first"}', "403 (log in first)."],
    ["text/plain", `no\nentry${"!".repeat(999)}`, `403 (no entry${"!".repeat(292)}).`],
    ["text/html", "<h1>Forbidden</h1>", "403."]
  ] as const
  for (const [type, body, expected] of cases) {
    itVirtual(`the error describes a 403 with the content type ${type}`, () =>
      Effect.gen(function* () {
        const { Api, connect, setOnline } = yield* serveSite("websocket")
        setOnline(false)
        const fetch: ClientPlatform["fetch"] = () =>
          Promise.resolve(new Response(body, { status: 403, headers: { "content-type": type } }))
        const client = yield* connect(Api, { protocol, connectTimeout: "1 second" }, { fetch })
        assert.include(String((yield* Effect.promise(client("r").Who().result)).error), expected)
      }))
  }
})

itVirtual(
  "a client backs off while its sockets keep closing, and is quick again after a stable socket",
  () =>
    Effect.gen(function* () {
      const { open, wire } = yield* serveSite("websocket")
      const { stores } = yield* open({ headers })
      const cut = Effect.andThen(
        untilAll(stores, "live"),
        Effect.andThen(Effect.sync(() => wire.cut()), Effect.sleep(10))
      )
      yield* Effect.timeoutOption(Effect.forever(cut), "30 seconds")
      assert.isBelow(wire.connections, 20)
      yield* Effect.delay(cut, "15 seconds")
      yield* Effect.timeout(untilAll(stores, "live"), 300)
    })
)

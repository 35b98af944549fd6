// Views and rooms while the login of one user expires, is revoked, or can't be checked.
import { assert, describe } from "@effect/vitest"
import { Effect } from "effect"
import { vi } from "vitest"
import { variants } from "../../../support/variants.ts"
import { itVirtual } from "../../../support/virtualTime.ts"
import { protocols, until } from "../virtual/wire.ts"
import { historyOf, outcomeOf, serveSite, statusOf, untilAll } from "./site.ts"

describe.for(protocols)("over %s", (protocol) => {
  for (const kind of variants(["cookie", "token"])) {
    itVirtual(`stores stay live on the same connection when an old ${kind} expires`, () =>
      Effect.gen(function* () {
        const { hooks, open, process, revoked, setCookie } = yield* serveSite(protocol)
        const headers = { authorization: "" }
        const logIn = (login: string) => kind === "cookie" ? setCookie(login) : headers.authorization = login
        logIn("ada:1")
        const { histories, room, stores, view } = yield* open({ headers: Effect.succeed(headers) })
        yield* untilAll(stores, "live")
        logIn("ada:2")
        revoked.add("ada:1")
        yield* Effect.delay(process.Say({ lines: ["a"] }), "20 seconds")
        yield* Effect.sleep("1 second")
        assert.deepStrictEqual(histories, [["connecting", "live"], ["connecting", "live"]])
        assert.deepStrictEqual([view.getSnapshot().value, room.getSnapshot().value?.state], [1, 1])
        assert.deepStrictEqual(yield* hooks, ["connect ada"])
      }))
  }

  itVirtual(
    "stores reconnect with the current token if the old one expires during an outage",
    () =>
      Effect.gen(function* () {
        const { open, revoked, setOnline } = yield* serveSite(protocol)
        let authorization = "ada:1"
        const { stores } = yield* open({ headers: Effect.sync(() => ({ authorization })) }, { isPage: () => false })
        yield* untilAll(stores, "live")
        setOnline(false)
        yield* Effect.sleep("2 seconds")
        authorization = "ada:2"
        revoked.add("ada:1")
        setOnline(true)
        yield* untilAll(stores, "live")
      })
  )

  for (const delayMs of variants([0, 3000])) {
    itVirtual(
      `stores end and stop asking when \`allow\` denies the current login after ${delayMs} ms`,
      () =>
        Effect.gen(function* () {
          const { checked, open, rules, setCookie } = yield* serveSite(protocol)
          setCookie("ada")
          const { stores } = yield* open()
          yield* untilAll(stores, "live")
          rules.allow = () => Effect.delay(Effect.succeed(false), delayMs)
          yield* untilAll(stores, "ended NotAllowed")
          const count = checked.length
          yield* Effect.sleep("35 seconds")
          assert.strictEqual(checked.length, count)
        })
    )
  }

  for (const [check, error] of variants([["allow", "NotAllowed"], ["a middleware", "Crashed"]])) {
    itVirtual(
      `while ${check} dies, stores get no data, and afterwards they are live again`,
      () =>
        Effect.gen(function* () {
          const { logs, open, process, revoked, rules, setCookie } = yield* serveSite(protocol)
          setCookie("ada")
          const early = yield* open()
          yield* untilAll(early.stores, "live")
          const ends: Array<unknown> = []
          early.room.listen({ ended: (error) => ends.push(error) })
          const spy = check === "allow" ? vi.spyOn(rules, "allow") : vi.spyOn(revoked, "has")
          spy.mockImplementation(() => assert.fail("the database is down"))
          const late = yield* open()
          const stores = [...early.stores, ...late.stores]
          yield* untilAll([early.room, late.room], `ended ${error}`)
          yield* Effect.sleep("10 seconds")
          yield* process.Say({ lines: ["secret"] })
          yield* Effect.sleep("1 second")
          assert.deepStrictEqual([early.view.getSnapshot().value, early.room.getSnapshot().value?.state], [0, 0])
          assert.strictEqual(yield* outcomeOf(early.room.call.Who()), error)
          assert.isBelow(logs.filter((line) => line.includes("is down")).length, spy.mock.calls.length / 3)
          spy.mockRestore()
          yield* untilAll(stores, "live")
          assert.deepStrictEqual([early.histories[1], late.histories[1]], [
            ["connecting", "live", `reconnecting ${error}`, `ended ${error}`, "live"],
            ["connecting", `ended ${error}`, "live"]
          ])
          // The server itself retries a view whose middleware dies.
          if (check === "allow") assert.deepStrictEqual(early.histories[0], early.histories[1])
          else assert.deepStrictEqual(early.histories[0]!.slice(-2), ["reconnecting Timeout", "live"])
          assert.lengthOf(ends, 1)
        })
    )
  }

  itVirtual("stores become live although one call of `headers` hangs", () =>
    Effect.gen(function* () {
      const { open } = yield* serveSite(protocol)
      let calls = 0
      const headers = Effect.suspend(() => calls++ === 0 ? Effect.never : Effect.succeed({ authorization: "ada" }))
      yield* untilAll((yield* open({ headers, connectTimeout: "2 seconds" })).stores, "live")
    }))

  for (const [behavior, isRepeatRejected] of [["waits as well", false], ["throws", true]] as const) {
    itVirtual(
      `a call succeeds if \`headers\` waits a minute for a login, and a repeated \`headers\` ${behavior}`,
      () =>
        Effect.gen(function* () {
          const { Api, connect } = yield* serveSite(protocol)
          let calls = 0
          const login = Effect.delay(Effect.succeed({ authorization: "ada" }), "1 minute")
          const headers = Effect.suspend(() => calls++ > 0 && isRepeatRejected ? Effect.die("a dialog is open") : login)
          const client = yield* connect(Api, { headers })
          assert.isUndefined(yield* outcomeOf(client("r").Say({ lines: [] })))
        })
    )
  }

  itVirtual("stores become live if `headers` always takes longer than `connectTimeout`", () =>
    Effect.gen(function* () {
      const { open } = yield* serveSite(protocol)
      const headers = Effect.delay(Effect.succeed({ authorization: "ada" }), "3 seconds")
      const { stores } = yield* open({ headers, connectTimeout: "2 seconds" })
      yield* Effect.timeout(untilAll(stores, "live"), "1 minute")
    }))

  itVirtual("a call succeeds although its first two calls of `headers` hang", () =>
    Effect.gen(function* () {
      const { Api, connect } = yield* serveSite(protocol)
      let calls = 0
      const headers = Effect.suspend(() => calls++ < 2 ? Effect.never : Effect.succeed({ authorization: "ada" }))
      assert.isUndefined(yield* outcomeOf((yield* connect(Api, { headers }))("r").Say({ lines: [] })))
    }))

  itVirtual("`retry` uses the current cookie, and keeps the values and the connection", () =>
    Effect.gen(function* () {
      const { checked, hooks, open, setCookie } = yield* serveSite(protocol)
      setCookie("ada:1")
      const { stores } = yield* open()
      yield* untilAll(stores, "live")
      setCookie("ada:2")
      for (const store of stores) store.retry()
      for (const store of stores) assert.isDefined(store.getSnapshot().value)
      yield* untilAll(stores, "live")
      assert.strictEqual(checked.findLast(({ tag }) => tag === "join")!.headers["authorization"], "ada:2")
      assert.deepStrictEqual(yield* hooks, ["connect ada"])
    }))

  itVirtual("a call just before the first subscriber waits for the join", () =>
    Effect.gen(function* () {
      const { Api, connect } = yield* serveSite(protocol)
      const room = (yield* connect(Api, { headers: { authorization: "ada" } })).join("r")
      const outcome = outcomeOf(room.call.Who())
      historyOf(room)
      assert.strictEqual(yield* outcome, "ada")
    }))

  itVirtual("calls that wait for a server run before the page leaves the room", () =>
    Effect.gen(function* () {
      const { Api, connect, hooks, setOnline } = yield* serveSite(protocol)
      const room = (yield* connect(Api, { headers: { authorization: "ada" } })).join("r")
      const leave = room.subscribe(() => {})
      yield* untilAll([room], "live")
      setOnline(false)
      yield* untilAll([room], "reconnecting Unreachable")
      const outcomes = Array.from({ length: 8 }, () => outcomeOf(room.call.Who()))
      leave()
      yield* Effect.sleep(100)
      setOnline(true)
      assert.deepStrictEqual(new Set(yield* Effect.all(outcomes)), new Set(["ada"]))
      assert.deepStrictEqual(yield* Effect.delay(hooks, "2 seconds"), ["connect ada", "close ada Left"])
    }))
})

describe("a page's socket", () => {
  itVirtual("is replaced after a second without subscriptions", () =>
    Effect.gen(function* () {
      const { Api, connect, setCookie, wire } = yield* serveSite("websocket")
      const room = (yield* connect(Api)).join("r")
      for (const user of ["ada", "ben"]) {
        setCookie(user)
        const leave = room.subscribe(() => {})
        assert.strictEqual(yield* outcomeOf(room.call.Who()), user)
        leave()
        yield* Effect.sleep(1200)
      }
      assert.deepStrictEqual([wire.connections, wire.openConnections], [2, 1])
    }))

  for (const [isPage, sockets] of [[true, 3], [false, 1]] as const) {
    itVirtual(
      `is ${isPage ? "replaced every 5 seconds" : "kept outside a browser"} while calls are denied`,
      () =>
        Effect.gen(function* () {
          const { Api, connect, wire } = yield* serveSite("websocket")
          const client = yield* connect(Api, {}, { isPage: () => isPage })
          const call = Effect.suspend(() => outcomeOf(client("r").Who()))
          yield* Effect.timeoutOption(Effect.forever(Effect.delay(call, 200)), "13 seconds")
          assert.strictEqual(wire.connections, sockets)
        })
    )
  }

  for (const count of variants([4, 40])) {
    itVirtual(`is replaced once when ${count} stores lose access`, () =>
      Effect.gen(function* () {
        const { Api, connect, rules, Said, setCookie, wire } = yield* serveSite("websocket")
        setCookie("ada")
        const client = yield* connect(Api)
        const stores = Array.from({ length: count }, (_, atMost) => client.view(Said, "r", { atMost }))
        stores.forEach(historyOf)
        yield* untilAll(stores, "live")
        rules.allow = () => Effect.succeed(false)
        yield* untilAll(stores, "ended NotAllowed")
        assert.strictEqual(wire.connections, 2)
      }))

    itVirtual(`is replaced twice when allow slowly denies ${count} stores`, () =>
      Effect.gen(function* () {
        const { Api, connect, rules, Said, setCookie, wire } = yield* serveSite("websocket")
        setCookie("ada")
        rules.allow = ({ name }) =>
          name === "r" ? Effect.delay(Effect.succeed(true), 2000) : Effect.delay(Effect.succeed(false), Number(name))
        const client = yield* connect(Api)
        const denied = Array.from({ length: count }, (_, index) => client.view(Said, `${1100 + 10 * index}`))
        const allowed = client.view(Said, "r")
        for (const store of [...denied, allowed]) historyOf(store)
        yield* until(() => statusOf(allowed) === "live")
        yield* untilAll(denied, "ended NotAllowed")
        assert.strictEqual(wire.connections, 3)
      }))
  }

  itVirtual(
    "finishes its calls before later calls to the same process use the next socket",
    () =>
      Effect.gen(function* () {
        const { open, rules, setCookie } = yield* serveSite("websocket")
        setCookie("ada:1")
        const { client, room, stores, view } = yield* open()
        yield* untilAll(stores, "live")
        const events: Array<string> = []
        room.listen({ event: (line) => events.push(line) })
        rules.allow = ({ headers }) =>
          Effect.delay(Effect.succeed(true), headers["authorization"] === "ada:1" ? 2000 : 0)
        const first = outcomeOf(client("r").Say({ lines: ["first"] }))
        setCookie("ada:2")
        view.retry()
        yield* Effect.timeout(untilAll(stores, "live"), 500)
        yield* Effect.all([first, outcomeOf(client("r").Say({ lines: ["second"] })), Effect.sleep("1 second")])
        assert.deepStrictEqual(events, ["first", "second"])
      })
  )
})

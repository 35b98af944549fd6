// A page doubts the cookies of its WebSocket, and the server rejects the next handshake.
import { assert, describe } from "@effect/vitest"
import { Effect } from "effect"
import { HttpServerResponse } from "effect/http"
import * as Remote from "@sworm/sworm/remote"
import { itVirtual } from "../../../support/virtualTime.ts"
import { until } from "../virtual/wire.ts"
import { historyOf, outcomeOf, serveSite, untilAll } from "./site.ts"

const same = assert.deepStrictEqual

/** Opens a socket as Ada, and waits until a denied call may replace it. The server rejects all later handshakes. */
const openPage = Effect.fnUntraced(function* (query = "?ticket=1", rejectionMs = 200) {
  const site = yield* serveSite("websocket")
  const { Api, connect, rules, setCookie, wire } = site
  setCookie("ada")
  rules.allow = ({ name }) => Effect.succeed(name !== "secret")
  const client = yield* connect(Api, { url: `http://server.test/rooms${query}` })
  const say = (line: string, name = "r") => outcomeOf(client(name).Say({ lines: [line] }))
  yield* Effect.andThen(say("hello"), Effect.sleep("5 seconds"))
  const app = Effect.delay(Effect.succeed(HttpServerResponse.empty({ status: 401 })), rejectionMs)
  wire.server = { app, leave: Effect.void }
  return { ...site, client, say, deny: Effect.suspend(() => say("", "secret")) }
})

describe("a page with a ticket", () => {
  itVirtual("keeps its stores and the order of its calls after a denied call", () =>
    Effect.gen(function* () {
      const { client, deny, hooks, Said, say, wire } = yield* openPage()
      const stores = [client.view(Said, "r"), client.join("r")] as const
      const [histories, events] = [stores.map(historyOf), [] as Array<string>]
      stores[1].listen({ event: (line) => events.push(line) })
      yield* untilAll(stores, "live")
      same(yield* deny, "NotAllowed")
      same(yield* Effect.all([say("a"), say("b"), deny]), [undefined, undefined, "NotAllowed"])
      yield* Effect.andThen(say("c"), Effect.sleep("3 seconds"))
      same([events, yield* hooks], [["a", "b", "c"], ["connect ada"]])
      same(histories, [["connecting", "live"], ["connecting", "live"]])
      same([wire.connections, wire.openConnections], [2, 1])
    }))

  itVirtual("keeps its socket each time that it closes its last view", () =>
    Effect.gen(function* () {
      const { client, Said, wire } = yield* openPage()
      const view = client.view(Said, "r")
      for (let round = 0; round < 3; round++) {
        const unsubscribe = view.subscribe(() => {})
        yield* untilAll([view], "live")
        unsubscribe()
        yield* Effect.sleep(1200)
      }
      same([wire.connections, wire.openConnections], [3, 1])
    }))

  for (const [rejectionMs, handshakes] of [[200, 2], [2000, 4]]) {
    itVirtual(`ends a denied view if each handshake fails after ${rejectionMs} ms`, () =>
      Effect.gen(function* () {
        const { client, Said, say, wire } = yield* openPage(undefined, rejectionMs)
        const view = client.view(Said, "secret")
        historyOf(view)
        yield* untilAll([view], "ended NotAllowed")
        same([yield* say("a"), wire.connections], [undefined, handshakes])
      }))
  }

  itVirtual("returns from two handshakes that overlap", () =>
    Effect.gen(function* () {
      const { client, deny, Said, say, wire } = yield* openPage()
      yield* deny
      const first = say("a")
      yield* until(() => wire.connections === 2)
      client.view(Said, "r").retry()
      same(yield* Effect.all([say("b", "secret"), first]), ["NotAllowed", undefined])
      same([wire.connections, wire.openConnections], [3, 1])
    }))

  itVirtual("uses the new cookies and closes its old socket if the handshake succeeds", () =>
    Effect.gen(function* () {
      const { checked, deny, say, setCookie, setOnline, wire } = yield* openPage()
      setOnline(true)
      setCookie("ada:2")
      yield* Effect.andThen(deny, () => say("a"))
      same([checked.at(-1)!.headers["authorization"], wire.openConnections], ["ada:2", 1])
    }))

  for (const moment of ["before", "during", "after"]) {
    itVirtual(`drops its old socket at Remote.reconnect ${moment} the failed handshake`, () =>
      Effect.gen(function* () {
        const { checked, client, deny, say, wire } = yield* openPage()
        yield* deny
        if (moment === "during") yield* Effect.raceFirst(say("a"), until(() => wire.connections === 2))
        if (moment === "after") yield* say("a")
        const checkCount = checked.length
        Remote.reconnect(client)
        same(yield* say("b"), "Unreachable")
        yield* Effect.sleep("1 second")
        same([checked.length, wire.openConnections], [checkCount, 0])
      }))
  }
})

itVirtual("a page with only a cookie never returns to its old socket", () =>
  Effect.gen(function* () {
    const { deny, say } = yield* openPage("")
    same([yield* deny, yield* say("a")], ["NotAllowed", "Unreachable"])
  }))

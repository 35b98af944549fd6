// After `Remote.reconnect`, nothing of the previous user remains.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import * as Remote from "@sworm/sworm/remote"
import { itVirtual } from "../../../support/virtualTime.ts"
import { office, reading } from "../virtual/desks.ts"
import { protocols, until } from "../virtual/wire.ts"
import { outcomeOf, serveSite, untilAll } from "./site.ts"

describe.for(protocols)("over %s", (protocol) => {
  for (const kind of ["cookie", "token"]) {
    itVirtual(
      `Remote.reconnect with the next user's ${kind} clears all stores immediately, and rejoins on a new connection`,
      () =>
        Effect.gen(function* () {
          const { hooks, open, setCookie } = yield* serveSite(protocol)
          const headers = { authorization: "" }
          const logIn = (login: string) => kind === "cookie" ? setCookie(login) : headers.authorization = login
          logIn("ada")
          const { client, room, stores, view } = yield* open({ headers: Effect.succeed(headers) })
          room.setPresence({ mood: "private" })
          const heard: Array<string> = []
          room.listen({ snapshot: () => heard.push("snapshot"), reset: () => heard.push("reset") })
          yield* untilAll(stores, "live")
          const valuesInListeners: Array<unknown> = []
          view.subscribe(() => valuesInListeners.push(room.getSnapshot().value))
          room.subscribe(() => valuesInListeners.push(view.getSnapshot().value))
          valuesInListeners.length = 0
          logIn("ben")
          Remote.reconnect(client)
          assert.deepStrictEqual(valuesInListeners, [undefined, undefined])
          assert.strictEqual(yield* outcomeOf(room.call.Who()), "ben")
          yield* Effect.sleep("40 seconds")
          yield* untilAll(stores, "live")
          assert.deepStrictEqual(Object.values(room.getSnapshot().value!.peers), [{ user: "ben" }])
          assert.deepStrictEqual(heard, ["snapshot", "reset", "snapshot"])
          const reason = kind === "cookie" && protocol === "http" ? "Lost" : "Left"
          assert.sameMembers([...yield* hooks], ["connect ada", `close ada ${reason}`, "connect ben"])
        })
    )
  }

  itVirtual(
    "Remote.reconnect clears the values of ended stores, and makes them live after the next login",
    () =>
      Effect.gen(function* () {
        const { open, revoked, setCookie } = yield* serveSite(protocol)
        setCookie("ada")
        const { client, stores } = yield* open()
        yield* untilAll(stores, "live")
        revoked.add("ada")
        yield* untilAll(stores, "ended Denied")
        Remote.reconnect(client)
        yield* untilAll(stores, "ended Denied")
        for (const store of stores) assert.isUndefined(store.getSnapshot().value)
        setCookie("ben")
        Remote.reconnect(client)
        yield* untilAll(stores, "live")
      })
  )

  itVirtual(
    "calls that wait for a server, a join or their headers fail at Remote.reconnect, and never run as the next user",
    () =>
      Effect.gen(function* () {
        const { checked, open, setCookie, setOnline } = yield* serveSite(protocol)
        setCookie("ada")
        const { client, room, stores } = yield* open({ headers: Effect.delay(Effect.succeed({}), 10) })
        yield* untilAll(stores, "live")
        setOnline(false)
        yield* untilAll(stores, "reconnecting Unreachable")
        const results = [client("r").Say({ lines: [] }).result(), room.call.Say({ lines: [] }).result()]
        yield* Effect.sleep("1 second")
        results.push(client("r").Say({ lines: [] }).result())
        setCookie("ben")
        Remote.reconnect(client)
        setOnline(true)
        for (const { error } of yield* Effect.promise(() => Promise.all(results))) {
          assert.include(String(error), "the login has changed. It was not executed")
          assert.isFalse(Remote.isRetryable(error))
        }
        yield* untilAll(stores, "live")
        assert.notInclude(checked.map(({ tag }) => tag), "Say")
      })
  )

  for (const isCut of [false, true]) {
    itVirtual(
      `after Remote.reconnect, a running call ${
        isCut ? "is not resent if it is cut off" : "finishes as the previous user"
      }`,
      () =>
        Effect.gen(function* () {
          const { Api, checked, connect, rules, setCookie, wire } = yield* serveSite(protocol)
          setCookie("ada")
          rules.allow = () => Effect.delay(Effect.succeed(true), "1 second")
          const client = yield* connect(Api)
          const outcome = outcomeOf(client("r").Say({ lines: [] }))
          yield* until(() => checked.length > 0)
          setCookie("ben")
          Remote.reconnect(client)
          if (isCut) wire.restart()
          assert.strictEqual(yield* outcome, isCut ? "Unreachable" : undefined)
          assert.deepStrictEqual(checked.map(({ headers }) => headers["authorization"]), ["ada"])
        })
    )
  }

  itVirtual("Remote.reconnect ends a streaming call", () =>
    Effect.gen(function* () {
      const { remote } = yield* office(protocol)
      const ticks = yield* reading(remote("a").Ticks({ ms: 100 }))
      yield* until(() => ticks.values.length > 0)
      Remote.reconnect(remote)
      yield* Effect.sleep(100)
      assert.strictEqual(ticks.end, "may have run")
    }))
})

it("Remote.reconnect rejects an object that is not a client", () =>
  assert.throws(() => Remote.reconnect({}), /result of client or connect/))

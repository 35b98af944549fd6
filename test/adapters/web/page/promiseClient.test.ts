// The calls, iterators and stores of the client with promises.
import { assert, describe } from "@effect/vitest"
import { Effect, Exit, Scope } from "effect"
import * as Remote from "@sworm/sworm/remote"
import * as Web from "@sworm/sworm/web"
import { makeLink } from "../../../../adapters/remote/clientLink.ts"
import { clientsOf } from "../../../../adapters/remote/clients.ts"
import { makePromiseClient } from "../../../../adapters/remote/promiseClient.ts"
import { itVirtual } from "../../../support/virtualTime.ts"
import { Latest, node, Room, RoomApi, Rooms, Rude, SECRET } from "../rooms.ts"
import { protocols, serverOf, until, Wire } from "../virtual/wire.ts"
import { historyOf, outcomeOf, untilAll } from "./site.ts"

const same = assert.deepStrictEqual
const valueOf = <A>(promise: Promise<A>): Effect.Effect<A> => Effect.promise(() => promise)
const rejectionOf = (promise: Promise<unknown>): Effect.Effect<unknown> =>
  valueOf(promise.then(() => assert.fail("the promise has resolved"), (error) => error))

describe.for(protocols)("the client with promises over %s", (protocol) => {
  const start = Effect.gen(function* () {
    const sworm = yield* node
    const routes = Web.layer(Rooms, RoomApi, {
      path: "/rooms",
      allow: ({ name }) => Effect.succeed(name !== "private")
    })
    const wire = yield* Wire.make(yield* Effect.provideService(serverOf(routes), Rooms, sworm))
    const scope = yield* Scope.fork(yield* Effect.scope)
    const headers = { authorization: "ada", "x-address": "forged" }
    const link = yield* Scope.provide(makeLink({ ...wire.options(protocol), headers }), scope)
    const rooms = clientsOf(link, RoomApi, makePromiseClient(link), true) as Remote.PromiseClient<typeof RoomApi>
    // A room handles one message at a time, so this call times out while another handler runs.
    const isBusy = Effect.isFailure(Effect.timeout(sworm.client(Room, "kitchen").Wait({ ms: 0 }), "200 millis"))
    const untilBusy = Effect.repeat(Effect.delay(isBusy, 10), { until: (busy) => busy })
    return { close: Scope.close(scope, Exit.void), isBusy, kitchen: rooms("kitchen"), rooms, sworm, untilBusy, wire }
  })

  itVirtual("gets responses and typed errors", () =>
    Effect.gen(function* () {
      const { kitchen, rooms } = yield* start
      same(yield* valueOf(kitchen.Say({ text: "hello" })), 1)
      assert.instanceOf(yield* rejectionOf(kitchen.Say({ text: "damn" })), Rude)
      same(yield* outcomeOf(rooms("private").Lines()), "NotAllowed")
      same(yield* outcomeOf(rooms("nobody").Lines()), "NotRegistered")
      same(yield* outcomeOf(kitchen.Say({ text: "x".repeat(70_000) })), "Encoding")
      same(yield* outcomeOf(kitchen.Lines()), ["hello"])
    }))

  itVirtual("passes only the permitted headers to middleware", () =>
    Effect.gen(function* () {
      same(yield* valueOf((yield* start).kitchen.Who()), { user: "ada", address: "" })
    }))

  itVirtual("receives no details of a crash", () =>
    Effect.gen(function* () {
      const { kitchen, wire } = yield* start
      same([yield* outcomeOf(kitchen.Break()), yield* outcomeOf(kitchen.Misfit())], ["Crashed", "Encoding"])
      assert.notInclude(wire.received.join(""), SECRET)
    }))

  itVirtual(
    "interrupts the handler of an aborted call, and sends no call that is already aborted",
    () =>
      Effect.gen(function* () {
        const { isBusy, kitchen, untilBusy } = yield* start
        const controller = new AbortController()
        const { signal } = controller
        const rejection = rejectionOf(kitchen.Wait({ ms: 600_000 }, { signal }))
        yield* untilBusy
        controller.abort("enough")
        same([yield* rejection, yield* isBusy], ["enough", false])
        same(yield* rejectionOf(kitchen.Say({ text: "late" }, { signal })), "enough")
        same(yield* valueOf(kitchen.Lines()), [])
      })
  )

  itVirtual(
    "iterates over streams and views until the loop is left, aborted or rejected",
    () =>
      Effect.gen(function* () {
        const { kitchen, rooms, wire } = yield* start
        const lines = kitchen.Listen({ from: 0 })[Symbol.asyncIterator]()
        for (const text of ["one", "two"]) {
          yield* valueOf(kitchen.Say({ text }))
          same((yield* valueOf(lines.next())).value, text)
        }
        yield* valueOf(lines.return!())
        const controller = new AbortController()
        const follow = (name: string) =>
          rooms.follow(Latest, name, { signal: controller.signal })[Symbol.asyncIterator]()
        assert.instanceOf(yield* rejectionOf(follow("private").next()), Remote.NotAllowed)
        const values = follow("kitchen")
        same((yield* valueOf(values.next())).value, { count: 2, last: "two" })
        controller.abort("enough")
        same(yield* rejectionOf(values.next()), "enough")
        yield* Effect.sleep("1 second")
        yield* valueOf(kitchen.Say({ text: "unobserved" }))
        yield* Effect.sleep("1 second")
        assert.notInclude(wire.received.join(""), "unobserved")
      })
  )

  itVirtual("ends its calls and stores when it is closed", () =>
    Effect.gen(function* () {
      const { close, kitchen, rooms, untilBusy } = yield* start
      const store = rooms.view(Latest, "kitchen")
      const history = historyOf(store)
      yield* untilAll([store], "live")
      const rejection = rejectionOf(kitchen.Wait({ ms: 600_000 }))
      yield* untilBusy
      yield* close
      assert.include(yield* rejection, { _tag: "Unreachable", mayHaveRun: true })
      const error = yield* rejectionOf(kitchen.Lines())
      assert.include(error, { _tag: "Unreachable", mayHaveRun: false })
      assert.isFalse(Remote.isRetryable(error))
      same(history, ["connecting", "live", "ended"])
    }))

  itVirtual(
    "shares a store, which keeps its value during an outage and until its last subscriber leaves",
    () =>
      Effect.gen(function* () {
        const { rooms, sworm, wire } = yield* start
        const store = rooms.view(Latest, "kitchen")
        assert.strictEqual(rooms.view(Latest, "kitchen"), store)
        assert.notStrictEqual(rooms.view(Latest, "private"), store)
        const unsubscribe = store.subscribe(() => {})
        store.subscribe(() => {})()
        yield* untilAll([store], "live")
        const { server } = wire
        wire.server = undefined
        wire.cut()
        yield* untilAll([store], "reconnecting Unreachable")
        yield* sworm.client(Room, "kitchen").Say({ text: "one" })
        same(store.getSnapshot().value?.count, 0)
        wire.server = server
        yield* until(() => store.getSnapshot().value?.count === 1)
        unsubscribe()
        yield* until(() => store.getSnapshot().value === undefined)
      })
  )

  itVirtual("ends the store of a missing process, and subscribes again on `retry`", () =>
    Effect.gen(function* () {
      const { rooms, sworm } = yield* start
      const store = rooms.view(Latest, "attic")
      store.subscribe(() => {})
      yield* untilAll([store], "ended NotRegistered")
      yield* sworm.register("attic", Room, {})
      store.retry()
      yield* untilAll([store], "live")
    }))

  itVirtual(
    "resolves each call with `waitForViews` as soon as its store shows the change",
    () =>
      Effect.gen(function* () {
        const { kitchen, rooms } = yield* start
        const store = rooms.view(Latest, "kitchen", { atMost: "1 minute" })
        const history = historyOf(store)
        yield* untilAll([store], "live")
        const say = Effect.promise(async () =>
          assert.isAtMost(await kitchen.Say({ text: "a" }, { waitForViews: true }), store.getSnapshot().value!.count)
        )
        yield* Effect.timeout(Effect.replicateEffect(say, 6, { concurrency: 3 }), "4 seconds")
        same(history, ["connecting", "live"])
      })
  )
})

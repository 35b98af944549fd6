import { expect, it } from "@effect/vitest"
import { Context, Effect, Metric } from "effect"
import { TestClock } from "effect/testing"
import type { FromServer } from "../../../adapters/remote/frames.ts"
import { Connections, type RateLimitedHandler } from "../../../adapters/web/connections.ts"
import { ServerSockets } from "../../../adapters/web/sockets.ts"
import { Alarms, later } from "../../../src/util/time/alarms.ts"
import { stub, timeParts, times } from "../../support/stubs.ts"
import { forkNow } from "../../support/testClock.ts"
import { outcomeOf } from "../remote/support.ts"

const settle = TestClock.adjust(0)

const handlerOf = (fields: Partial<RateLimitedHandler>): RateLimitedHandler => ({
  method: "test",
  isStream: false,
  outlivesClient: false,
  budget: undefined,
  run: (payload) => Effect.as(Effect.sleep(payload as number), "done"),
  ...fields
})

const handlers = new Map(Object.entries({
  Call: handlerOf({}),
  Leave: handlerOf({ outlivesClient: true }),
  Watch: handlerOf({ isStream: true }),
  Headers: handlerOf({ run: (_, { headers }) => Effect.succeed({ ...headers }) })
}))

/** Returns the connections of a server. The payload of a request is the time that its handler takes. */
const start = Effect.gen(function* () {
  const { fork, nowMs } = yield* timeParts
  const connections = new Connections({
    handlers,
    rateLimits: undefined,
    messageHeaders: new Set(["authorization", "cookie", "tenant"]),
    services: Context.make(Metric.MetricRegistry, new Map()),
    isTraced: false,
    alarms: new Alarms(nowMs, (millis, run) => void fork(later(millis, run))),
    nowMs
  })
  const open = Effect.gen(function* () {
    const [responses, heartbeatsMs] = [new Map<unknown, unknown>(), [] as Array<number>]
    const connection = yield* connections.open({
      send: (response: FromServer) =>
        Effect.sync(() => void ("exit" in response && responses.set(response.requestId, response.exit))),
      sendText: () => {},
      heartbeat: () => Effect.sync(() => void heartbeatsMs.push(nowMs()))
    }, { cookie: "of the socket" })
    const request = (id: unknown, tag: unknown = "Call", payload = Infinity, headers: unknown = []) =>
      connection.receive({ _tag: "Request", id, tag, payload, headers })
    return { connection, heartbeatsMs, request, responses }
  })
  return { connections, open, ...yield* open }
})

const failedWith = (error: object) => ({ cause: [{ error }] })

it.effect("Each connection may have 1,000 running requests, and a response makes room for another", () =>
  Effect.gen(function* () {
    const { connections, open, request, responses } = yield* start
    yield* Effect.all(times(1001, (id) => request(id, "Call", id === 0 ? 10 : Infinity)))
    expect([...responses]).toMatchObject([[1000, failedWith({ reason: "MailboxFull", mayHaveRun: false })]])
    yield* (yield* open).request(0)
    yield* Effect.all([TestClock.adjust(10), request(1001)])
    expect([responses.size, connections.running.size]).toEqual([2, 1001])
  }))

it.effect("A request violates the protocol if its id is in use, or if its id or tag has the wrong type", () =>
  Effect.gen(function* () {
    const { connection, request } = yield* start
    yield* Effect.all([request(1), request(2, "Call", 10), TestClock.adjust(10)])
    expect(yield* Effect.all([request(1), request(null), request(3, 3), connection.receive({})])).not.toContain(true)
    expect(yield* Effect.all([request("1"), request(2), connection.receive({ _tag: "Later" })])).not.toContain(false)
  }))

it.effect("A message adds only the permitted headers, in any case, and replaces none of its socket's", () =>
  Effect.gen(function* () {
    const { request, responses } = yield* start
    const headers = [null, ["origin", "forged"], ["Cookie", "forged"], ["tenant", 1], ["AUTHORIZATION", "token"]]
    yield* Effect.all([request(1, "Headers", 0, headers), settle])
    expect(responses.get(1)).toEqual({ _tag: "Success", value: { authorization: "token", cookie: "of the socket" } })
  }))

it.effect("A leaving server ends the old and new streams of all connections, and still serves calls", () =>
  Effect.gen(function* () {
    const { connections, open, request, responses } = yield* start
    const other = yield* open
    yield* Effect.all([request(1, "Call", 10), request(2, "Watch"), other.request(1, "Watch")])
    connections.leave()
    yield* Effect.all([request(3, "Watch"), request(4, "Call", 10), TestClock.adjust(10)])
    const [served, ended] = [{ value: "done" }, failedWith({ _tag: "Unreachable" })]
    expect([...[1, 2, 3, 4].map((id) => responses.get(id)), other.responses.get(1)])
      .toMatchObject([served, ended, ended, served, ended])
  }))

it.effect("A leaving connection begins nothing, and has drained after the last of its responses", () =>
  Effect.gen(function* () {
    const { connection, request, responses } = yield* start
    yield* Effect.all([request(1, "Call", 10), request(2, "Call", 20)])
    const leaving = yield* forkNow(connection.leave)
    yield* request(3, "Call", 1)
    const outcomes = yield* Effect.forEach([19, 1], (ms) => Effect.map(TestClock.adjust(ms), () => outcomeOf(leaving)))
    expect([outcomes, [...responses.keys()]]).toEqual([["pending", true], [1, 2]])
  }))

it.effect("A closed connection hasn't drained, gets no response, and keeps only requests that outlive it", () =>
  Effect.gen(function* () {
    const { connection, connections, request, responses } = yield* start
    yield* Effect.all([request(1), request(2, "Leave", 10), request(3, "Watch")])
    const leaving = yield* forkNow(connection.leave)
    connection.close()
    yield* settle
    expect([outcomeOf(leaving), [...connections.running].map(({ id }) => id)]).toEqual([false, [2]])
    yield* TestClock.adjust(10)
    expect([responses.size, connections.running.size]).toEqual([0, 0])
  }))

it.effect("A heartbeat follows five seconds after the last heartbeat or pushed message, until the close", () =>
  Effect.gen(function* () {
    const { connection, heartbeatsMs } = yield* start
    connection.startHeartbeats(0)
    yield* TestClock.adjust(7000)
    connection.sendText("", () => {})
    yield* TestClock.adjust(10_000)
    connection.close()
    yield* TestClock.adjust(10_000)
    expect(heartbeatsMs).toEqual([0, 5000, 12_000, 17_000])
  }))

it.each([[undefined, 0, 2 ** 20], [undefined, 2 ** 20 + 1, 2 ** 20 + 1], [100, 2 ** 21, 100]])(
  "With maxMessageBytes %s, a route that needs %i bytes accepts messages of %i bytes",
  (maxMessageBytes, neededBytes, limit) => {
    expect(new ServerSockets(maxMessageBytes, 15_000, stub({})).limitFor(neededBytes)).toBe(limit)
  }
)

import { expect, it } from "@effect/vitest"
import { Clock, Effect, Latch } from "effect"
import { TestClock } from "effect/testing"
import { makeChannels } from "../../../adapters/remote/channels.ts"
import type { RemoteRequest } from "../../../adapters/remote/requests.ts"
import { stub } from "../../support/stubs.ts"
import { forkNow } from "../../support/testClock.ts"
import { outcomeOf, requestOf } from "./support.ts"

const CONNECT_MS = 5000
const settle = TestClock.adjust(0)
const SUBSCRIPTION: Partial<RemoteRequest> = { subscription: stub({}), isStream: true }

/** Returns channels whose requests run until `respond`. `events` says which channel has got a request, or has closed. */
const start = Effect.fnUntraced(function* (hasSockets = true) {
  const clock = yield* Clock.Clock
  const nowMs = () => clock.currentTimeMillisUnsafe()
  const events: Array<string> = []
  const responses = new Map<number, Latch.Latch>()
  let count = 0
  const makeChannel = () => {
    const [channel, openedMs] = [++count, nowMs()]
    const send = ({ id }: RemoteRequest) => {
      events.push(`${id} on ${channel}`)
      return Effect.as(responses.set(id, Latch.makeUnsafe()).get(id)!.await, "done" as never)
    }
    const run = Effect.ensuring(Effect.never, Effect.sync(() => events.push(`${channel} closes`)))
    return { send, run, ...hasSockets && { handshakeAtMs: () => openedMs } }
  }
  const channels = makeChannels(makeChannel, yield* Effect.context(), nowMs, CONNECT_MS, false)
  yield* Effect.addFinalizer(() => channels.close)
  return {
    channels,
    events,
    send: (id: number, fields?: Partial<RemoteRequest>) =>
      Effect.tap(forkNow(channels.send(requestOf(id, fields))), settle),
    respond: (id: number) => Effect.andThen(responses.get(id)!.open, settle)
  }
})

it.effect("A socket is retired from the given age on, and closes after the last of its requests", () =>
  Effect.gen(function* () {
    const { channels, events, respond, send } = yield* start()
    yield* Effect.all([send(1), send(2), TestClock.adjust(100)])
    expect([101, 100, 0].map(channels.retire)).toEqual([false, true, false])
    yield* Effect.all([respond(1), send(3, { name: "b" })])
    yield* Effect.all([respond(2), respond(3)])
    expect(events).toEqual(["1 on 1", "2 on 1", "3 on 2", "1 closes"])
  }))

it.effect.each<[string, Partial<RemoteRequest>, Partial<RemoteRequest>, boolean]>([
  ["A call waits for a call", {}, {}, true],
  ["A call doesn't wait for another process", { name: "b" }, {}, false],
  ["A call doesn't wait for a stream", { isStream: true }, {}, false],
  ["A subscription doesn't wait for a call", {}, SUBSCRIPTION, false],
  ["A subscription waits for a leave", { followsCalls: true }, SUBSCRIPTION, true],
  ["A subscription waits for the previous user's call", { isAbandoned: true }, SUBSCRIPTION, true]
])("%s on a retired socket", ([, earlier, later, waits]) =>
  Effect.gen(function* () {
    const { channels, events, respond, send } = yield* start()
    yield* send(1, earlier)
    channels.retire(0)
    yield* send(2, later)
    expect(events.includes("2 on 2")).toBe(!waits)
    yield* respond(1)
    expect(events).toContain("2 on 2")
  }))

it.effect("A retired socket holds calls back for one connectTimeout from its retirement", () =>
  Effect.gen(function* () {
    const { channels, events, send } = yield* start()
    yield* Effect.all([send(1), send(2)])
    channels.retire(0)
    yield* Effect.all([TestClock.adjust(1000), send(3), TestClock.adjust(CONNECT_MS - 1001)])
    expect(events).not.toContain("3 on 2")
    yield* TestClock.adjust(1)
    expect(events).toContain("3 on 2")
  }))

it.effect.each([true, false])(
  "Over HTTP, a leave gives a call a head start of a second, but only if that call is in flight (%s)",
  (isInFlight) =>
    Effect.gen(function* () {
      const { events, send } = yield* start(false)
      yield* Effect.all([send(1, { isInFlight }), send(2, { followsCalls: true }), TestClock.adjust(999)])
      expect(events).toEqual(["1 on 1"])
      yield* TestClock.adjust(1)
      expect(events.includes("2 on 1")).toBe(isInFlight)
    })
)

it.effect("A new login fails waiting calls and streams of messages, but no running call and no subscription", () =>
  Effect.gen(function* () {
    const { channels, send } = yield* start()
    const kinds = [{}, { mayHaveRun: true }, { isStream: true, isInFlight: true }, { isInFlight: true }, SUBSCRIPTION]
    const fibers = yield* Effect.forEach(kinds, (fields, id) => send(id, fields))
    channels.abandon()
    yield* settle
    expect(fibers.map(outcomeOf))
      .toMatchObject([{ mayHaveRun: false }, { mayHaveRun: true }, { mayHaveRun: true }, "pending", "pending"])
  }))

it.effect("Closing interrupts the requests of all channels, and later ones", () =>
  Effect.gen(function* () {
    const { channels, events, send } = yield* start()
    const first = yield* send(1)
    channels.retire(0)
    const second = yield* send(2, { name: "b" })
    yield* channels.close
    expect([first, second, yield* send(3)].map(outcomeOf)).toEqual(["interrupted", "interrupted", "interrupted"])
    expect(events.toSorted()).toEqual(["1 closes", "1 on 1", "2 closes", "2 on 2"])
  }))

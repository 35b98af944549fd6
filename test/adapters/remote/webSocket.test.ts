import { expect, it } from "@effect/vitest"
import { Clock, Effect, Fiber } from "effect"
import { TestClock } from "effect/testing"
import { HEARTBEAT, RESTARTING } from "../../../adapters/remote/frames.ts"
import type { RemoteRequest } from "../../../adapters/remote/requests.ts"
import { makeWebSocketChannel } from "../../../adapters/remote/webSocket.ts"
import { stub, times } from "../../support/stubs.ts"
import { forkNow } from "../../support/testClock.ts"
import { outcomeOf, requestOf, withoutJitter } from "./support.ts"

const BROKEN = { code: 1006, reason: "" }
const settle = TestClock.adjust(0)

const exitOf = (requestId: number, exit = "done") => JSON.stringify({ _tag: "Exit", requestId, exit })
const chunkOf = (requestId: number, fields = {}) => JSON.stringify({ _tag: "Chunk", requestId, values: [1], ...fields })

/** Runs a channel. Each of its sockets stays silent until the test fires an event on the latest one. */
const start = Effect.fnUntraced(function* (connectMs = 20_000) {
  withoutJitter()
  const clock = yield* Clock.Clock
  const nowMs = () => clock.currentTimeMillisUnsafe()
  const [sent, openedMs, closedMs] = [[] as Array<string>, [] as Array<number>, [] as Array<number>]
  let socket: Record<string, ((event: never) => void) | null>
  const openSocket = () => {
    openedMs.push(nowMs())
    return socket = { send: (data: string) => sent.push(data), close: () => closedMs.push(nowMs()) }
  }
  const channel = makeWebSocketChannel(
    stub({ url: "ws://server.test", connectMs, nowMs, openSocket, platform: { isPage: () => false } }),
    { onOpen: () => {}, fallbackAfter: () => undefined }
  )
  yield* forkNow(channel.run)
  const fire = (name: string, event = {}) =>
    Effect.andThen(Effect.sync(() => socket[`on${name}`]!(event as never)), settle)
  return {
    sent,
    openedMs,
    closedMs,
    fire,
    receive: (...messages: ReadonlyArray<string>) => Effect.forEach(messages, (data) => fire("message", { data })),
    send: (id: number, fields?: Partial<RemoteRequest>) =>
      Effect.tap(forkNow(channel.send(requestOf(id, fields))), settle)
  }
})

it.effect("Waiting requests follow the Accept in order, and each gets its own response", () =>
  Effect.gen(function* () {
    const { fire, openedMs, receive, send, sent } = yield* start()
    yield* settle
    expect(openedMs).toEqual([])
    const calls = [yield* send(1), yield* send(2)]
    yield* fire("open")
    yield* receive('{"_tag":"Unknown","requestId":1}', exitOf(9), exitOf(2, "second"))
    expect([sent, calls.map(outcomeOf)]).toEqual([["request 1", "request 2"], ["pending", "second"]])
  }))

it.effect("Split messages are joined, although other messages arrive between their parts", () =>
  Effect.gen(function* () {
    const { fire, receive, send } = yield* start()
    const calls = [yield* send(1), yield* send(2), yield* send(3)]
    yield* fire("open")
    const split = (text: string) =>
      [`<${text.slice(0, 5)}`, `+${text.slice(5, 9)}`, `+${text.slice(9, 20)}`, `>${text.slice(20)}`] as const
    const [first, ...others] = split(exitOf(1, "one"))
    yield* receive(HEARTBEAT, first, exitOf(2, "two"), HEARTBEAT, ...others, ...split(exitOf(3, "three")))
    expect(calls.map(outcomeOf)).toEqual(["one", "two", "three"])
  }))

it.effect("A chunk is acknowledged once it is read unless it was pushed, and an interruption reaches the server", () =>
  Effect.gen(function* () {
    const { fire, receive, send, sent } = yield* start()
    const stream = yield* send(1, { onElements: () => Effect.sleep(100) })
    yield* send(2)
    yield* fire("open")
    sent.length = 0
    yield* receive(chunkOf(1), chunkOf(2, { pushed: 1 }), exitOf(2))
    expect(sent).toEqual([])
    yield* TestClock.adjust(100)
    yield* Fiber.interrupt(stream)
    expect(sent).toEqual(['{"_tag":"Ack","requestId":1}', '{"_tag":"Interrupt","requestId":1}'])
  }))

it.effect.each([
  { request: "a call", end: BROKEN, isResent: false },
  { request: "a call", end: RESTARTING, isResent: true },
  { request: "a call", end: { ...RESTARTING, reason: "a proxy restarts" }, isResent: false },
  { request: "a call", end: { ...RESTARTING, code: 1001 }, isResent: false },
  { request: "a repeatable call", end: BROKEN, isResent: true },
  { request: "a repeatable stream that has begun", end: RESTARTING, isResent: false }
])("After $end, $request is sent again: $isResent", ({ end, isResent, request }) =>
  Effect.gen(function* () {
    const { fire, receive, send } = yield* start()
    const call = yield* send(1, { isRepeatable: request.includes("repeatable") })
    yield* fire("open")
    if (request.includes("stream")) yield* receive(chunkOf(1))
    yield* fire("close", end)
    expect(outcomeOf(call)).toEqual(isResent ? "pending" : expect.objectContaining({ mayHaveRun: true }))
  }))

it.effect("A request survives ten broken connections, each of which restarts its connectTimeout", () =>
  Effect.gen(function* () {
    const { fire, send } = yield* start(3000)
    const call = yield* send(1, { isRepeatable: true })
    const isPending = []
    for (let count = 0; count < 11; count++) {
      yield* Effect.all([fire("open"), fire("close", BROKEN), TestClock.adjust(2500)])
      isPending.push(outcomeOf(call) === "pending")
    }
    expect(isPending).toEqual([...times(10, () => true), false])
  }))

it.effect("Each request waits for its own connectTimeout, and then has not run", () =>
  Effect.gen(function* () {
    const { send } = yield* start(1000)
    const first = yield* send(1)
    yield* TestClock.adjust(500)
    const second = yield* send(2)
    yield* TestClock.adjust(499)
    expect(outcomeOf(first)).toBe("pending")
    yield* TestClock.adjust(1)
    expect([first, second].map(outcomeOf)).toMatchObject([{ _tag: "Unreachable", mayHaveRun: false }, "pending"])
  }))

it.effect("A handshake may take ten seconds, and the pause after each failure doubles", () =>
  Effect.gen(function* () {
    const { closedMs, openedMs, send } = yield* start(Infinity)
    yield* send(1)
    yield* TestClock.adjust(21_000)
    expect([openedMs, closedMs]).toEqual([[0, 10_100, 20_300], [10_000, 20_100]])
  }))

it.effect("A socket may be silent for 20 seconds", () =>
  Effect.gen(function* () {
    const { closedMs, fire, openedMs, receive, send, sent } = yield* start()
    yield* send(1, { isRepeatable: true })
    yield* Effect.all([fire("open"), TestClock.adjust(20_050)])
    expect(sent.filter((frame) => frame.includes("Ping"))).toHaveLength(2)
    yield* Effect.all([fire("open"), receive(HEARTBEAT), TestClock.adjust(20_000)])
    expect(closedMs.map((atMs, index) => atMs - openedMs[index]!)).toEqual([20_000, 20_000])
  }))

it.effect.each([HEARTBEAT, '{"_tag":"Pong"}', chunkOf(1), "+part"])(
  "The message %s ends a silence",
  (message) =>
    Effect.gen(function* () {
      const { closedMs, fire, receive, send } = yield* start()
      yield* send(1)
      yield* Effect.all([fire("open"), receive(HEARTBEAT), TestClock.adjust(16_000)])
      yield* Effect.all([receive(message), TestClock.adjust(20_000)])
      expect(closedMs).toEqual([35_000])
    })
)

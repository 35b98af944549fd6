// A client's side of a room, against a server whose frames the tests write.
import { describe, expect, it, vi } from "@effect/vitest"
import { Clock, Context, Effect, Logger, Queue, Random, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { TestClock } from "effect/testing"
import { SwormError } from "@sworm/sworm"
import { Unreachable } from "../../../adapters/remote/errors.ts"
import { ClientLogins } from "../../../adapters/remote/logins.ts"
import { conversionOf, type SendMessage } from "../../../adapters/remote/sender.ts"
import { NotConnected } from "../../../adapters/room/errors.ts"
import { settingsOf } from "../../../adapters/room/options.ts"
import type { ClientFrame } from "../../../adapters/room/protocol.ts"
import { RoomSession } from "../../../adapters/room/session.ts"
import { stub } from "../../support/stubs.ts"
import { forkNow } from "../../support/testClock.ts"
import { outcomeOf } from "../remote/support.ts"

const WELCOME = { id: 7, seq: 10, snapshot: 100 }
const BROKEN = new Unreachable({ name: "room", mayHaveRun: true, detail: "" })
const settle = Effect.andThen(TestClock.adjust(0), TestClock.adjust(0))
const errorOf = (reason: SwormError.CallFailure) => new SwormError.CallError({ name: "room", reason, detail: "" })

const Presence = Schema.Struct({ text: Schema.String })
const decodeInt = conversionOf("decode", Schema.Int, "")
const conversions = {
  decodeSnapshot: decodeInt,
  decodeEvent: decodeInt,
  decodeSignal: decodeInt,
  decodePeer: decodeInt,
  encodePresence: conversionOf("encode", Presence, "")
}

/** Starts a session whose state is the sum of its snapshot and its events. The pauses between joins have no jitter. */
const start = Effect.fnUntraced(function* (options: object = { reduce: (sum: number, event: number) => sum + event }) {
  const clock = yield* Clock.Clock
  const nowMs = () => clock.currentTimeMillisUnsafe()
  const joins: Array<{ readonly token: string; readonly after?: number; readonly id?: number }> = []
  const requests: Array<string> = []
  const server = { joinError: undefined as unknown, presenceErrors: [] as Array<unknown> }
  let chunks: Queue.Queue<ReadonlyArray<ClientFrame>, unknown>
  const join: SendMessage = Effect.fnUntraced(function* (_, request, onFrames) {
    joins.push(request as never)
    if (server.joinError !== undefined) return yield* Effect.fail(server.joinError)
    chunks = yield* Queue.unbounded<ReadonlyArray<ClientFrame>, unknown>()
    yield* Stream.runForEach(Stream.fromQueue(chunks), onFrames!)
  })
  const presence = (_: string, { value, version }: { value: typeof Presence.Type; version: number }) => {
    requests.push(`${value.text} as ${version} at ${nowMs()}`)
    return server.presenceErrors.length > 0 ? Effect.fail(server.presenceErrors.shift()) : Effect.void
  }
  const leave = () => (requests.push("leave"), Effect.never)
  const services = (yield* Effect.context()).pipe(
    Context.add(Random.Random, stub({ nextDoubleUnsafe: () => 0 })),
    Context.add(Logger.CurrentLoggers, new Set())
  )
  const logins = new ClientLogins(stub({}), nowMs, false)
  const session = new RoomSession(
    {
      ...conversions,
      link: stub({ closed: Effect.never, connectMs: 1000, logins, nowMs, services }),
      isStore: true,
      settings: settingsOf("Chat", { join: Rpc.make("Join"), event: Schema.Int, presence: Presence, ...options }),
      send: stub({ join, leave, presence }),
      open: new Set()
    },
    "room",
    undefined
  )
  session.start()
  yield* settle
  return {
    joins,
    requests,
    server,
    session,
    receive: (...frames: ReadonlyArray<ClientFrame>) =>
      Effect.andThen(Effect.suspend(() => Queue.offer(chunks, frames)), settle),
    cut: Effect.andThen(Effect.suspend(() => Queue.fail(chunks, BROKEN)), settle),
    call: (text: string) =>
      forkNow(session.fromConnection(() => Effect.sync(() => void requests.push(text)))("room", undefined))
  }
})

describe("The value", () => {
  it.effect("has all frames of a chunk at once, and isn't published for signals and positions", () =>
    Effect.gen(function* () {
      const { receive, session } = yield* start()
      const states: Array<unknown> = []
      session.subscribe(({ value }) => states.push(value?.state))
      yield* receive(WELCOME, { seq: 11, event: 1 }, { seq: 12, event: 2 })
      yield* receive({ signal: 1 }, { seq: 13 })
      yield* receive({ signal: 1 }, { seq: 14, event: 4 })
      expect(states).toEqual([undefined, 103, 107])
    }))

  it.effect.each<[ClientFrame, object]>([
    [{ peers: { 2: 22, 3: 3 } }, { 1: 1, 2: 22, 3: 3 }],
    [{ peers: { 1: null, 3: 3 } }, { 2: 2, 3: 3 }],
    [{ peers: { 1: "undecodable" } }, { 2: 2 }],
    [{ peers: { 3: 3 }, all: true }, { 3: 3 }]
  ])("merges changes of the peers, and a full list replaces them: %j", ([frame, peers]) =>
    Effect.gen(function* () {
      const { receive, session } = yield* start()
      yield* receive(WELCOME, { peers: { 1: 1, 2: 2 } }, frame)
      expect(session.snapshot.value?.peers).toEqual(peers)
    }))

  it.effect("stays while the web server can't reach the room", () =>
    Effect.gen(function* () {
      const { receive, session } = yield* start()
      yield* receive(WELCOME, { reachable: false })
      expect(session.snapshot)
        .toMatchObject({ value: { state: 100 }, connection: "reconnecting", error: { _tag: "Unreachable" } })
      yield* receive({ reachable: true })
      expect(session.snapshot).toMatchObject({ connection: "live", error: undefined })
    }))

  it.effect("skips the events after an unknown one, until the same connection has a new snapshot", () =>
    Effect.gen(function* () {
      const { joins, receive, session } = yield* start()
      yield* receive(WELCOME, { seq: 11, event: "unknown" }, { seq: 12, event: 2 })
      yield* Effect.all([TestClock.adjust(50), settle])
      expect([session.snapshot.value?.state, joins]).toEqual([100, [joins[0], joins[0]]])
      yield* receive({ ...WELCOME, snapshot: 200 }, { seq: 13, event: 3 })
      expect(session.snapshot.value?.state).toBe(203)
    }))

  it.effect.each([
    { options: undefined, methods: ["snapshot", "signal"], joinCount: 1, snapshots: [[101]] },
    { options: {}, methods: ["snapshot", "signal"], joinCount: 2, snapshots: [] },
    { options: {}, methods: ["signal"], joinCount: 1, snapshots: [] }
  ])(
    "serves a late listener unless it needs events that the state lacks (%#)",
    ({ methods, options, ...expected }) =>
      Effect.gen(function* () {
        const { joins, receive, session } = yield* start(options)
        yield* receive(WELCOME, { seq: 11, event: 1 })
        const listen = vi.fn()
        session.listen(Object.fromEntries(methods.map((method) => [method, listen])))
        yield* settle
        expect({ joinCount: joins.length, snapshots: listen.mock.calls }).toEqual(expected)
      })
  )
})

describe("A broken stream", () => {
  it.effect("resumes its connection from the latest position", () =>
    Effect.gen(function* () {
      const { cut, joins, receive } = yield* start()
      yield* Effect.all([receive(WELCOME, { seq: 11, event: 1 }, { seq: 15 }), cut, TestClock.adjust(50), settle])
      expect(joins[1]).toMatchObject({ token: joins[0]!.token, id: 7, after: 15 })
    }))

  it.effect.each(
    [
      { reason: "NotRegistered", hasJoined: true, attempts: 5 },
      { reason: "NotRegistered", hasJoined: false, attempts: 1 },
      { reason: "Encoding", hasJoined: true, attempts: 1 }
    ] as const
  )(
    "ends after $attempts attempts with $reason (joined: $hasJoined)",
    ({ attempts, hasJoined, reason }) =>
      Effect.gen(function* () {
        const { cut, joins, receive, server, session } = yield* start()
        if (hasJoined) yield* receive(WELCOME)
        server.joinError = errorOf(reason)
        yield* Effect.all([cut, TestClock.adjust(10_000)])
        expect([joins.length - 1, session.snapshot]).toMatchObject([attempts, {
          connection: "ended",
          error: { reason }
        }])
      })
  )

  it.effect.each([["Kicked", "ended"], ["Lost", "reconnecting"]] as const)(
    "after a close is %j",
    ([closed, connection]) =>
      Effect.gen(function* () {
        const { cut, receive, session } = yield* start()
        yield* Effect.all([receive(WELCOME, { closed }), cut])
        expect(session.snapshot.connection).toBe(connection)
      })
  )
})

describe("The presence", () => {
  it.effect("waits for the join, and then only its latest value is sent, at most every 50 ms", () =>
    Effect.gen(function* () {
      const { cut, receive, requests, session } = yield* start()
      const set = (text: string) => Effect.andThen(Effect.sync(() => session.setPresence({ text })), settle)
      yield* Effect.all([set("a"), TestClock.adjust(100), receive(WELCOME), set("b"), set("c"), TestClock.adjust(100)])
      yield* Effect.all([cut, TestClock.adjust(50), settle, receive({ id: 7, seq: 10 })])
      expect(requests).toEqual(["a as 1 at 100", "c as 2 at 150", "c as 3 at 250"])
    }))

  it.effect.each([
    { error: BROKEN, isRetried: true },
    { error: new NotConnected({ name: "room" }), isRetried: true },
    { error: errorOf("UnknownMessage"), isRetried: true },
    { error: errorOf("Encoding"), isRetried: false }
  ])("is sent again a second after a transient error (%#)", ({ error, isRetried }) =>
    Effect.gen(function* () {
      const { receive, requests, server, session } = yield* start()
      server.presenceErrors.push(error)
      session.setPresence({ text: "a" })
      yield* Effect.all([receive(WELCOME), TestClock.adjust(5000)])
      expect(requests).toEqual(["a as 1 at 0", ...isRetried ? ["a as 2 at 1050"] : []])
    }))

  it.effect("may have exactly maxPresenceBytes bytes", () =>
    Effect.gen(function* () {
      const { session } = yield* start({ maxPresenceBytes: '{"text":""}'.length + 3 })
      session.setPresence({ text: "€" })
      expect(() => session.setPresence({ text: "€." })).toThrow("maxPresenceBytes")
    }))
})

describe("Calls", () => {
  it.effect("wait for the join in order, each for at most its own connectTimeout", () =>
    Effect.gen(function* () {
      const { call, receive, requests } = yield* start()
      const first = yield* call("first")
      yield* Effect.all([TestClock.adjust(1), call("second"), call("third"), TestClock.adjust(999)])
      yield* Effect.all([receive(WELCOME), settle])
      expect([outcomeOf(first), requests]).toMatchObject([{ mayHaveRun: false }, ["second", "third"]])
    }))

  it.effect("precede the leave, which waits two seconds for its response and is sent only once", () =>
    Effect.gen(function* () {
      const { call, requests, session } = yield* start()
      yield* Effect.all([call("first"), call("second")])
      const leaving = yield* forkNow(session.leave("ended"))
      yield* Effect.all([session.leave("ended"), settle, settle, TestClock.adjust(1999)])
      expect([requests, outcomeOf(leaving)]).toEqual([["first", "second", "leave"], "pending"])
      yield* TestClock.adjust(1)
      expect(outcomeOf(leaving)).toBeUndefined()
    }))
})

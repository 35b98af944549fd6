// The clients with effects and with promises, on a transport whose responses the tests write.
import { describe, expect, it } from "@effect/vitest"
import { Clock, Effect, Random, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { TestClock } from "effect/testing"
import { Process, SwormError } from "@sworm/sworm"
import * as Remote from "@sworm/sworm/remote"
import { CallTurns } from "../../../adapters/remote/callOrder.ts"
import type { ClientLink } from "../../../adapters/remote/clientLink.ts"
import { elementsOf, valuesOf } from "../../../adapters/remote/connect.ts"
import { followView, type ViewFollower } from "../../../adapters/remote/followView.ts"
import { ClientLogins } from "../../../adapters/remote/logins.ts"
import { makePromiseClient } from "../../../adapters/remote/promiseClient.ts"
import type { RemoteRequest } from "../../../adapters/remote/requests.ts"
import { makeSender, type SendMessage } from "../../../adapters/remote/sender.ts"
import { stub, times } from "../../support/stubs.ts"
import { forkNow } from "../../support/testClock.ts"
import { outcomeOf } from "./support.ts"

const settle = TestClock.adjust(0)

const makeLink = Effect.fnUntraced(function* (transport?: (request: RemoteRequest) => Effect.Effect<unknown>) {
  const clock = yield* Clock.Clock
  const nowMs = () => clock.currentTimeMillisUnsafe()
  return stub<ClientLink>({
    transport,
    nowMs,
    connectMs: 1000,
    closed: Effect.never,
    headers: Effect.succeed({}),
    logins: new ClientLogins(stub({}), nowMs, false),
    services: yield* Effect.context(),
    turns: new CallTurns()
  })
})

describe("A client with promises", () => {
  /** Returns a client whose views fail until their process is created, and which records the streams that it opens. */
  const start = Effect.gen(function* () {
    const link = yield* makeLink()
    const [created, streams] = [new Set<string>(), [] as Array<string>]
    const source = {
      link,
      decode: (_: string, value: unknown) => Effect.succeed(value),
      follow: (name: string, { everyMs, onValue }: ViewFollower) =>
        Effect.suspend(() => {
          streams.push(`${name} every ${everyMs}`)
          return created.has(name) ? Effect.andThen(onValue(1), Effect.never) : Effect.fail("missing")
        })
    }
    const create = (name: string, input: unknown) =>
      input === "invalid" ? Effect.fail("rejected") : Effect.sync(() => !created.has(name) && !!created.add(name))
    const client = makePromiseClient(link)(stub({ view: () => source, create })) as {
      readonly view: (view: object, name: string, options?: object) => Remote.ViewStore<unknown, unknown>
      readonly create: (name: string, input?: unknown) => Promise<boolean>
    }
    const follow = (view: string, name: string, options?: object) => {
      const store = client.view({ name: view }, name, options)
      store.subscribe(() => {})
      return () => store.getSnapshot().connection
    }
    return { client, created, follow, streams }
  })

  it.effect.each([
    { result: "succeeds", isTaken: false, expected: "live" },
    { result: "finds the name taken", isTaken: true, expected: "live" },
    { result: "fails", isTaken: true, input: "invalid", expected: "ended" }
  ])(
    "has all views of a name $expected after a `create` that $result",
    ({ expected, input, isTaken }) =>
      Effect.gen(function* () {
        const { client, created, follow } = yield* start
        const stores = [follow("Count", "a"), follow("Total", "a"), follow("Count", "b")]
        yield* settle
        created.add("b")
        if (isTaken) created.add("a")
        yield* Effect.promise(() => Promise.allSettled([client.create("a", input)]))
        yield* settle
        expect(stores.map((connection) => connection())).toEqual([expected, expected, "ended"])
      })
  )

  it.effect("opens a stream for each pace of a view", () =>
    Effect.gen(function* () {
      const { follow, streams } = yield* start
      for (const atMost of [undefined, "2 seconds", 2000]) follow("Count", "a", { atMost })
      yield* settle
      expect(streams).toEqual(["a every 0", "a every 2000"])
    }))

  it("rejects a declaration whose name would hide `close`", () => {
    expect(() => Remote.client({ close: stub<never>({} as never) }, { url: "/" })).toThrow('"close" is taken')
  })
})

describe("A client with effects", () => {
  it.effect.each([16, 17])(
    "buffers 16 unread elements of a stream before the server has to wait (%i)",
    (count) =>
      Effect.gen(function* () {
        let isAccepted = false
        const send: SendMessage = Effect.fnUntraced(function* (_name, _input, onElements) {
          yield* Effect.all([onElements!([0]), Effect.sleep(1), onElements!(times(count, () => 0))])
          isAccepted = true
        })
        yield* Effect.flatten(Stream.toPull(elementsOf(send, "a", undefined)))
        yield* Effect.all([TestClock.adjust(1), settle])
        expect(isAccepted).toBe(count === 16)
      })
  )

  it.effect("decodes only the latest value of a view for a slow reader", () =>
    Effect.gen(function* () {
      const decoded: Array<unknown> = []
      const follow = (_: string, { onValue }: ViewFollower) => Effect.forEach([1, 2, 3], (value) => onValue(value))
      const decode = (_: string, value: unknown) => Effect.sync(() => (decoded.push(value), value))
      expect([yield* Stream.runCollect(valuesOf(stub({ decode, follow }), "a", undefined)), decoded]).toEqual([[3], [
        3
      ]])
    }))
})

describe("A view", () => {
  const errorOf = (reason: string) =>
    reason === "Unreachable" || reason === "Broken"
      ? new Remote.Unreachable({ name: "", mayHaveRun: reason === "Broken", detail: "" })
      : new SwormError.CallError({ name: "a", reason: reason as SwormError.CallFailure, detail: "" })

  it.effect.each([
    { error: "Unreachable", ends: "immediately" },
    { error: "Unreachable", isStore: true, ends: "never" },
    { error: "Broken", ends: "after connectTimeout" },
    { error: "NotRegistered", isStore: true, ends: "immediately" },
    ...["Unreachable", "Timeout", "OutcomeUnknown", "MailboxFull", "Stopped"]
      .map((error) => ({ error, valueEndedBy: "Broken", ends: "never" })),
    { error: "NotRegistered", valueEndedBy: "Broken", ends: "after connectTimeout" },
    { error: "UnknownMessage", valueEndedBy: "Stopped", ends: "after connectTimeout" },
    { error: "NotRegistered", valueEndedBy: "Stopped", ends: "immediately" },
    { error: "Crashed", valueEndedBy: "Broken", ends: "immediately" }
  ] as ReadonlyArray<{ error: string; ends: string; isStore?: boolean; valueEndedBy?: string }>)(
    "ends $ends if $error persists (store: $isStore, earlier stream: $valueEndedBy)",
    ({ ends, error, isStore, valueEndedBy }) =>
      Effect.gen(function* () {
        let attempts = 0
        const send: SendMessage = (_name, _input, onFrames) =>
          attempts++ === 0 && valueEndedBy !== undefined
            ? Effect.andThen(onFrames!([{ all: 1 }]), Effect.fail(errorOf(valueEndedBy)))
            : Effect.fail(errorOf(error))
        const follower = { everyMs: 0, onValue: () => Effect.void, onBreak: isStore ? () => {} : undefined }
        const fiber = yield* followView(yield* makeLink(), send, "a", follower)
          .pipe(Effect.provideService(Random.Random, stub({ nextDoubleUnsafe: () => 0 })), forkNow)
        const hasEndedAfter = (millis: number) =>
          Effect.map(TestClock.adjust(millis), () => outcomeOf(fiber) !== "pending")
        expect(yield* Effect.forEach([50, 950, 1000], hasEndedAfter))
          .toEqual([ends === "immediately", ends === "immediately", ends !== "never"])
      })
  )
})

describe("A message", () => {
  const Say = Rpc.make("Say", { payload: { text: Schema.String } })
  const type = Process.make("Chat", { protocol: [Say] })

  it.effect.each(["x", "€"])(
    "of %s may have exactly maxBytes bytes, and is not sent with one more",
    (character) =>
      Effect.gen(function* () {
        const frames: Array<string> = []
        const link = yield* makeLink(({ frame }) =>
          Effect.sync(() => (frames.push(frame), { _tag: "Success", value: null }))
        )
        const sendWithin = (maxBytes: number) =>
          makeSender(link, stub({ maxBytes, type }), Say, false)("a", { text: character.repeat(999) })
        yield* sendWithin(Infinity)
        // The id of each request is one higher, and may have another digit.
        const nextBytes = () => {
          const message = JSON.parse(frames.at(-1)!)
          return new TextEncoder().encode(JSON.stringify({ ...message, id: message.id + 1 })).length
        }
        yield* sendWithin(nextBytes())
        expect(yield* Effect.flip(sendWithin(nextBytes() - 1))).toMatchObject({ reason: "Encoding", mayHaveRun: false })
        expect(frames).toHaveLength(2)
      })
  )
})

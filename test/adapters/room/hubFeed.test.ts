import { expect, it } from "@effect/vitest"
import { Clock, Effect, Latch, Queue, Stream } from "effect"
import { TestClock } from "effect/testing"
import { SwormError } from "@sworm/sworm"
import { HubFeed } from "../../../adapters/room/hubFeed.ts"
import type { ClaimRequest, FeedItem, FeedRequest } from "../../../adapters/room/protocol.ts"
import { stub } from "../../support/stubs.ts"
import { forkNow } from "../../support/testClock.ts"
import { outcomeOf } from "../remote/support.ts"

const HEAD = { head: 5, room: "room" }
const settle = Effect.andThen(TestClock.adjust(0), TestClock.adjust(0))
const errorOf = (reason: SwormError.CallFailure) => new SwormError.CallError({ name: "room", reason, detail: "" })

/** Runs the feed of a hub with two clients. The room's stream has begun with `first`. */
const start = Effect.fnUntraced(function* (name = "room", first: ReadonlyArray<FeedItem> = [HEAD]) {
  const clock = yield* Clock.Clock
  const nowMs = () => clock.currentTimeMillisUnsafe()
  const frames: Array<string> = []
  const opened: Array<FeedRequest & { readonly atMs: number }> = []
  const claims: Array<ClaimRequest & { readonly atMs: number }> = []
  const room = { isDown: false, failingClaims: 0, name: Effect.succeed("room") as Effect.Effect<string, unknown> }
  let items = yield* Queue.unbounded<FeedItem, unknown>()
  const client = {
    "~Feed": (request: FeedRequest) => {
      opened.push({ ...request, atMs: nowMs() })
      return room.isDown ? Stream.fail(errorOf("Timeout")) : Stream.fromQueue(items)
    },
    "~Claim": (request: ClaimRequest) =>
      claims.push({ ...request, atMs: nowMs() }) <= room.failingClaims ? Effect.fail(errorOf("Timeout")) : Effect.void,
    "~Name": () => room.name
  }
  const members = {
    all: [1, 2].map((id) => ({ id, onNewFeed: () => {} })),
    socketReportLatch: Latch.makeUnsafe(),
    append: (frame: string) => frames.push(frame),
    deliver: () => {}
  }
  const settings = { maxReplayEvents: 8, maxReplayBytes: 1e6, presence: {} }
  const feed = new HubFeed(name, stub(client), stub(settings), stub(members))
  const fiber = yield* forkNow(Effect.raceAllFirst(feed.tasks()))
  const send = (...sent: ReadonlyArray<FeedItem>) =>
    Effect.andThen(Effect.suspend(() => Queue.offerAll(items, sent)), settle)
  const fail = Effect.fnUntraced(function* (reason: SwormError.CallFailure = "Stopped") {
    const broken = items
    items = yield* Queue.unbounded<FeedItem, unknown>()
    yield* Effect.andThen(Queue.fail(broken, errorOf(reason)), settle)
  })
  yield* send(...first)
  const welcome = () => feed.firstFrames(stub({ frames: "welcome" }))
  return { claims, fail, frames, opened, room, send, welcome, outcome: () => outcomeOf(fiber) }
})

it.effect("Clients get each entry once, also where the log skips positions", () =>
  Effect.gen(function* () {
    const { frames, send } = yield* start()
    yield* send({ seq: 5, event: "0" }, { seq: 6, event: "1" }, { seq: 6, event: "1" }, {
      seq: 90,
      previous: 6,
      event: "2"
    })
    expect(frames).toEqual(['{"seq":6,"event":1}', '{"seq":90,"event":2}'])
  }))

it.effect.each<FeedItem>([{ seq: 7 }, { seq: 90, previous: 4 }, { gap: true }, { head: 5, room: "other" }])(
  "The item %j makes all clients resume, and nothing after it is delivered",
  (item) =>
    Effect.gen(function* () {
      const { frames, outcome, send } = yield* start()
      yield* send(item, { seq: 6, event: "1" })
      expect([outcome(), frames]).toMatchObject([{ reason: "Stopped" }, []])
    })
)

it.effect("The repeated close of a connection still removes its repeated presence", () =>
  Effect.gen(function* () {
    const { send, welcome } = yield* start()
    yield* send({ peer: 1, presence: "1" }, { peer: 2, presence: "2" }, { seq: 5, closed: { id: 1, reason: "Left" } })
    expect(welcome()).toBe('welcome,{"all":true,"peers":{"2":2}}')
  }))

it.effect("A feed is reopened from its position, after pauses that double up to a second and then start over", () =>
  Effect.gen(function* () {
    const { fail, opened, room, send } = yield* start()
    yield* send({ seq: 6 })
    room.isDown = true
    yield* Effect.all([fail(), TestClock.adjust(2270)])
    room.isDown = false
    yield* Effect.all([TestClock.adjust(1000), send({ ...HEAD, head: 6 }), fail(), TestClock.adjust(10)])
    expect(opened.map(({ atMs }) => atMs)).toEqual([0, 10, 30, 70, 150, 310, 630, 1270, 2270, 3270, 3280])
    expect(new Set(opened.map(({ after }) => after))).toEqual(new Set([undefined, 6]))
  }))

it.effect.each<[SwormError.CallFailure, ReadonlyArray<FeedItem>]>([["NotRegistered", [HEAD]], ["Timeout", []]])(
  "A feed ends if its room is gone, or if its first attempt fails: %j",
  ([reason, first]) =>
    Effect.gen(function* () {
      const { fail, outcome } = yield* start("room", first)
      yield* fail(reason)
      expect(outcome()).toMatchObject({ reason })
    })
)

it.effect.each([999, 1000])(
  "Old and new clients learn of an outage after a second (%i ms)",
  (outageMs) =>
    Effect.gen(function* () {
      const { fail, frames, send, welcome } = yield* start()
      const notices = outageMs < 1000 ? [] : ['{"reachable":false}']
      yield* Effect.all([fail(), TestClock.adjust(outageMs)])
      expect(welcome().split(",").slice(3)).toEqual(notices)
      yield* Effect.all([send(HEAD), TestClock.adjust(2000)])
      expect([frames, welcome().includes("reachable")]).toEqual([[...notices, '{"reachable":true}'], false])
    })
)

it.effect("A failed report of the sockets is repeated every 250 ms, and each new feed gets a report", () =>
  Effect.gen(function* () {
    const { claims, fail, opened, room, send } = yield* start("room", [])
    room.failingClaims = 2
    yield* Effect.all([send(HEAD), TestClock.adjust(1000), fail(), TestClock.adjust(10), send(HEAD)])
    expect(claims).toEqual(
      [0, 250, 500, 1010].map((atMs, i) => ({ atMs, version: i + 1, ids: [1, 2], feed: opened[i < 3 ? 0 : 1]!.feed }))
    )
  }))

it.effect("Entries for others lead to a position, at most once a second", () =>
  Effect.gen(function* () {
    const { frames, send } = yield* start()
    yield* Effect.all([send({ seq: 6 }), send({ seq: 7 }), send({ seq: 8 }, { seq: 9 }), TestClock.adjust(999)])
    expect(frames).toEqual(['{"seq":7}'])
    yield* Effect.all([TestClock.adjust(1), send({ seq: 10 }), TestClock.adjust(2000)])
    expect(frames).toEqual(['{"seq":7}', '{"seq":9}'])
  }))

it.effect.each<{ name: string; error: SwormError.CallFailure; isFeedOpen?: false; endsWith?: string }>([
  { name: "alias", error: "Timeout" },
  { name: "alias", error: "UnknownMessage", endsWith: "Stopped" },
  { name: "alias", error: "Crashed", isFeedOpen: false },
  { name: "alias", error: "NotRegistered", endsWith: "NotRegistered" },
  { name: "room", error: "NotRegistered" }
])(
  "Only an alias is checked each second, and ends only if it has lost its room: %j",
  (check) =>
    Effect.gen(function* () {
      const { fail, outcome, room } = yield* start(check.name)
      room.name = Effect.fail(errorOf(check.error))
      if (check.isFeedOpen === false) yield* fail()
      yield* TestClock.adjust(999)
      expect(outcome()).toBe("pending")
      yield* Effect.all([TestClock.adjust(1), settle])
      expect(outcome()).toEqual(check.endsWith ? expect.objectContaining({ reason: check.endsWith }) : "pending")
    })
)

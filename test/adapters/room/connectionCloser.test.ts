import { expect, it } from "@effect/vitest"
import { Clock, DateTime, Effect, HashMap, Logger, Metric, Option, Semaphore } from "effect"
import { TestClock } from "effect/testing"
import { type ClosingSelf, ConnectionCloser } from "../../../adapters/room/connectionCloser.ts"
import type { ConnectionRecord } from "../../../adapters/room/records.ts"
import { stub, times } from "../../support/stubs.ts"

/** Returns a room whose turns run one at a time and can be rolled back, and whose timer fires during `runUntil`. */
const makeRoom = Effect.fnUntraced(
  function* (graceMs: number, onClose = (_id: number): Effect.Effect<void> => Effect.void) {
    const clock = yield* Clock.Clock
    const nowMs = () => clock.currentTimeMillisUnsafe()
    let stored = {
      open: HashMap.empty<string, ConnectionRecord>(),
      closing: HashMap.empty<number, ConnectionRecord>(),
      sweepAtMs: Infinity
    }
    const change = (fields: () => Partial<typeof stored>) =>
      Effect.sync(() => void (stored = { ...stored, ...fields() }))
    const seen = { closes: [] as Array<string>, sweepsMs: [] as Array<number>, commits: 0 }
    const mailbox = Semaphore.makeUnsafe(1)
    const commit = (turn: Effect.Effect<unknown>) => {
      seen.commits++
      return mailbox.withPermit(Effect.suspend(() => {
        const before = stored
        return Effect.onError(turn, () => change(() => before))
      }))
    }
    const timers = {
      after: (_: string, inMs: number) => change(() => ({ sweepAtMs: nowMs() + inMs })),
      cancel: () => change(() => ({ sweepAtMs: Infinity })),
      dueAt: () => Effect.sync(() => DateTime.make(stored.sweepAtMs) as Option.Option<unknown>)
    }
    const self = { ...stub<ClosingSelf>({ name: "room", timers }), commit }
    const records = {
      read: () => Effect.sync(() => stored),
      beginClose: (_: unknown, record: ConnectionRecord, closing: "Lost") =>
        change(() => ({
          open: HashMap.remove(stored.open, record.key),
          closing: HashMap.set(stored.closing, record.id, { ...record, closing })
        })),
      remove: (_: unknown, id: number) => change(() => ({ closing: HashMap.remove(stored.closing, id) }))
    }
    const feeds = new Map<string, { readonly claimed: ReadonlyArray<number>; readonly version: number }>()
    const closer = new ConnectionCloser(stub(records), stub({ open: feeds }), graceMs)
    const hook = ({ id }: ConnectionRecord, reason: string) => {
      seen.closes.push(`${id} ${reason} at ${nowMs()}`)
      return onClose(id)
    }
    const recordOf = (id: number): ConnectionRecord => ({ id, key: `key ${id}`, since: 0, data: {} })
    return {
      seen,
      sweepAtMs: () => stored.sweepAtMs,
      join: (...ids: ReadonlyArray<number>) =>
        Effect.forEach(ids, (id) =>
          Effect.andThen(
            change(() => ({ open: HashMap.set(stored.open, recordOf(id).key, recordOf(id)) })),
            closer.joined(self, id)
          )),
      leave: (id: number) => closer.leave(self, recordOf(id), hook),
      /** Reports the sockets of a web server. Version 0 is that of a web server that hasn't reported yet. */
      claim: (server: string, claimed: ReadonlyArray<number>, version = 1) =>
        Effect.suspend(() => (feeds.set(server, { claimed, version }), closer.review(self))),
      runUntil: Effect.fnUntraced(
        function* (endMs: number) {
          while (stored.sweepAtMs <= endMs) {
            yield* TestClock.setTime(Math.max(nowMs(), stored.sweepAtMs))
            seen.sweepsMs.push(nowMs())
            yield* Effect.andThen(timers.cancel(), closer.sweep(self, hook))
            for (let turn = 0; turn < 3; turn++) yield* TestClock.adjust(0)
          }
          yield* TestClock.setTime(endMs)
        },
        Effect.provide(Logger.layer([])),
        Effect.provideService(Metric.MetricRegistry, new Map())
      )
    }
  }
)

it.effect("Each connection is lost one grace period after its own join, or after the end of its last claim", () =>
  Effect.gen(function* () {
    const { claim, join, runUntil, seen } = yield* makeRoom(10_000)
    yield* Effect.all([join(1, 2, 3), claim("a", [2, 3]), claim("b", [3]), runUntil(4000)])
    yield* Effect.all([join(4), runUntil(6000)])
    yield* Effect.all([claim("a", []), runUntil(60_000)])
    expect(seen.closes).toEqual(["1 Lost at 10000", "4 Lost at 14000", "2 Lost at 16000"])
  }))

it.effect("A room checks every 25 seconds during a grace period, and otherwise every five minutes", () =>
  Effect.gen(function* () {
    const { claim, join, runUntil, seen } = yield* makeRoom(60_000)
    yield* Effect.all([join(1, 2), claim("a", [2]), runUntil(700_000)])
    expect(seen.sweepsMs).toEqual([25_000, 50_000, 60_000, 61_000, 361_000, 661_000])
  }))

it.effect("The timer stays until the last connection has left", () =>
  Effect.gen(function* () {
    const { join, leave, seen, sweepAtMs } = yield* makeRoom(1000)
    yield* join(1, 2)
    expect(yield* Effect.forEach([1, 2], (id) => Effect.map(leave(id), sweepAtMs))).toEqual([1000, Infinity])
    expect(seen.closes).toEqual(["1 Left at 0", "2 Left at 0"])
  }))

it.effect.each([
  { lateMs: 100, closesAtMs: 1100 },
  { lateMs: 101, closesAtMs: 3101 },
  { lateMs: 101, lateAgainAtMs: 9000, closesAtMs: 9000 }
])(
  "A grace period whose check is over 100 ms late is extended once, by two seconds: %j",
  ({ closesAtMs, lateAgainAtMs, lateMs }) =>
    Effect.gen(function* () {
      const { join, runUntil, seen } = yield* makeRoom(1000)
      yield* Effect.all([join(1), TestClock.setTime(1000 + lateMs), runUntil(2000)])
      yield* Effect.all([TestClock.setTime(lateAgainAtMs ?? 2000), runUntil(20_000)])
      expect(seen.closes).toEqual([`1 Lost at ${closesAtMs}`])
    })
)

it.effect("No connection is lost while any one web server has yet to report", () =>
  Effect.gen(function* () {
    const { claim, join, runUntil, seen } = yield* makeRoom(1000)
    yield* Effect.all([join(1), claim("a", []), claim("b", [], 0), runUntil(5000)])
    yield* Effect.all([claim("b", []), runUntil(6000)])
    expect(seen.closes).toEqual(["1 Lost at 5000"])
  }))

it.effect("The pause before the retry of a close hook doubles from a second to five minutes", () =>
  Effect.gen(function* () {
    const { join, runUntil, seen } = yield* makeRoom(1000, () => Effect.die("bug"))
    yield* Effect.all([join(1), runUntil(1_200_000)])
    expect(seen.closes).toEqual([1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 812, 1112].map((s) => `1 Lost at ${s * 1000}`))
  }))

it.effect("Hooks begin with the lowest id, and at most 16 are in the mailbox, even after further checks", () =>
  Effect.gen(function* () {
    const { join, runUntil, seen } = yield* makeRoom(1000, () => Effect.never)
    yield* Effect.all([join(...times(20, (index) => 20 - index)), runUntil(4000)])
    expect(seen).toMatchObject({ closes: ["1 Lost at 1000"], commits: 16 })
  }))

it.effect("A connection that resumes while its close waits in the mailbox stays open", () =>
  Effect.gen(function* () {
    const { claim, join, runUntil, seen } = yield* makeRoom(1000, () => Effect.sleep(500))
    yield* Effect.all([join(1, 2), runUntil(1100)])
    yield* Effect.all([join(2), claim("a", [2]), runUntil(9000)])
    expect(seen.closes).toEqual(["1 Lost at 1000"])
  }))

import { expect, it, vi } from "@effect/vitest"
import { Effect, Fiber, Queue } from "effect"
import { TestClock } from "effect/testing"
import { ViewStores } from "../../../adapters/remote/viewStores.ts"
import { stub } from "../../support/stubs.ts"
import { forkNow } from "../../support/testClock.ts"

interface Follower {
  readonly onValue: (value: unknown) => Effect.Effect<void>
  readonly onBreak: (error: unknown, hasEnded: boolean) => void
}

const settle = Effect.andThen(Effect.promise(() => Promise.resolve()), TestClock.adjust(0))

const subscribe = Effect.gen(function* () {
  const followers = yield* Queue.unbounded<Follower>()
  const logins = { stores: new Set(), renew: vi.fn() }
  const source = {
    decode: (_: string, value: unknown) => Effect.succeed(value),
    follow: (_: string, follower: Follower) => Effect.andThen(Queue.offer(followers, follower), Effect.never),
    link: { logins, services: yield* Effect.context() }
  }
  const stores = new ViewStores()
  const get = (name = "a", everyMs = 0, view = "view") => stores.get(view, stub(source), name, everyMs)
  const store = get()
  const listen = Effect.acquireRelease(Effect.sync(() => store.subscribe(() => {})), (stop) => Effect.sync(stop))
  const unsubscribe = yield* listen
  const nextStream = Queue.take(followers)
  return { get, logins, store, stores, unsubscribe, nextStream, stream: yield* nextStream }
})

it.effect("Only equal arguments share a store", () =>
  Effect.gen(function* () {
    const { get, store } = yield* subscribe
    expect([get(), get("b"), get("a", 1), get("a", 0, "other")].map((other) => other === store)).toEqual([
      true,
      false,
      false,
      false
    ])
  }))

it.effect("A broken store is connecting before its first value, and later keeps its value", () =>
  Effect.gen(function* () {
    const { store, stream } = yield* subscribe
    stream.onBreak("lost", false)
    expect(store.getSnapshot().connection).toBe("connecting")
    yield* stream.onValue(1)
    stream.onBreak("lost", false)
    expect(store.getSnapshot()).toEqual({ value: 1, error: "lost", connection: "reconnecting" })
  }))

it.effect("A store survives a resubscription in the same tick, and is cleared after its last subscriber", () =>
  Effect.gen(function* () {
    const { logins, store, stream, unsubscribe } = yield* subscribe
    yield* stream.onValue(1)
    unsubscribe()
    const unsubscribeAgain = store.subscribe(() => {})
    yield* settle
    expect([store.getSnapshot().value, logins.stores.size]).toEqual([1, 1])
    unsubscribeAgain()
    yield* settle
    expect([store.getSnapshot().value, logins.stores.size]).toEqual([undefined, 0])
  }))

it.effect("A refresh waits for a stream that has begun after the refresh, but at most five seconds", () =>
  Effect.gen(function* () {
    const { nextStream, stores } = yield* subscribe
    const first = yield* forkNow(stores.refresh("a"))
    const stream = yield* nextStream
    const second = yield* forkNow(stores.refresh("a"))
    yield* stream.onValue(1)
    yield* Fiber.join(first)
    yield* TestClock.adjust(4999)
    expect(second.pollUnsafe()).toBeUndefined()
    yield* TestClock.adjust(1)
    yield* Fiber.join(second)
  }))

it.effect("A new value shares its unchanged parts with the previous value", () =>
  Effect.gen(function* () {
    const { store, stream } = yield* subscribe
    const items = ["tea"]
    yield* stream.onValue({ items, count: 1 })
    yield* stream.onValue({ items: ["tea"], count: 2 })
    expect((store.getSnapshot().value as { items: unknown }).items).toBe(items)
  }))

it.effect("The creation of a process restarts only its own stores that aren't live", () =>
  Effect.gen(function* () {
    const { store, stores, stream } = yield* subscribe
    yield* stream.onValue(1)
    stores.retry("a")
    expect(store.getSnapshot().connection).toBe("live")
    stream.onBreak("deleted", true)
    stores.retry("b")
    expect(store.getSnapshot().connection).toBe("ended")
    stores.retry("a")
    expect(store.getSnapshot()).toEqual({ value: 1, error: undefined, connection: "reconnecting" })
  }))

it.effect("A retry renews the login, and opens a new stream", () =>
  Effect.gen(function* () {
    const { logins, nextStream, store } = yield* subscribe
    store.retry()
    yield* (yield* nextStream).onValue(2)
    expect([logins.renew.mock.calls.length, store.getSnapshot().value]).toEqual([1, 2])
  }))

it.effect("A refresh doesn't wait for a broken store", () =>
  Effect.gen(function* () {
    const { stores, stream } = yield* subscribe
    const before = yield* forkNow(stores.refresh("a"))
    stream.onBreak("lost", false)
    const after = yield* forkNow(stores.refresh("a"))
    yield* settle
    expect([before, after].map((refresh) => refresh.pollUnsafe()?._tag)).toEqual(["Success", "Success"])
  }))

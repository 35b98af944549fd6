import { expect, it } from "@effect/vitest"
import { Effect, Fiber, Latch } from "effect"
import { TestClock } from "effect/testing"
import { shareStreams } from "../../../adapters/remote/sharedStream.ts"
import { MAX_BATCH_BYTES } from "../../../adapters/remote/frames.ts"
import { stub } from "../../support/stubs.ts"
import { forkNow } from "../../support/testClock.ts"

/** A channel to a server on which each stream becomes live, unless the server rejects batches. */
const connect = Effect.fnUntraced(function* (rejectsBatches: boolean) {
  const open = new Set<string>()
  const channel = shareStreams(
    (({ frame }: { frame: string }, deliver?: (response: object) => Effect.Effect<void>) =>
      Effect.gen(function* () {
        open.add(frame)
        if (deliver !== undefined) {
          if (rejectsBatches) return yield* Effect.fail("rejected")
          for (const requestId of JSON.parse(frame)) yield* deliver({ _tag: "Chunk", requestId, values: [] })
        }
        return yield* Effect.never
      }).pipe(Effect.ensuring(Effect.sync(() => open.delete(frame))))) as never
  )
  yield* forkNow(channel.run)
  const subscribe = (id: number, frame = String(id)) =>
    forkNow(Effect.forever(Effect.suspend(() => {
      const reopened = Latch.makeUnsafe()
      const subscription = { reopen: () => reopened.openUnsafe() }
      return Effect.raceFirst(
        channel.send(stub({ id, frame, subscription, onQueued: () => {}, onElements: () => Effect.void })),
        reopened.await
      )
    })))
  const openAfter = Effect.fnUntraced(function* (ms: number) {
    for (let step = 0; step < 5; step++) yield* TestClock.adjust(ms / 5)
    return [...open]
  })
  return { subscribe, openAfter }
})

it.effect("Live subscriptions merge into one request, which shrinks and ends as they leave", () =>
  Effect.gen(function* () {
    const { openAfter, subscribe } = yield* connect(false)
    const first = [yield* subscribe(1), yield* subscribe(2)]
    expect(yield* openAfter(50)).toEqual(["[1,2]"])
    const last = yield* subscribe(3)
    expect(yield* openAfter(50)).toEqual(["[1,2]", "[3]"])
    expect(yield* openAfter(1500)).toEqual(["[1,2,3]"])
    yield* Fiber.interruptAll(first)
    expect(yield* openAfter(1500)).toEqual(["[3]"])
    yield* Fiber.interrupt(last)
    expect(yield* openAfter(0)).toEqual([])
  }))

it.effect("The subscriptions of a rejected batch are sent one by one", () =>
  Effect.gen(function* () {
    const { openAfter, subscribe } = yield* connect(true)
    for (const id of [1, 2]) yield* subscribe(id)
    expect(yield* openAfter(50)).toEqual(["1", "2"])
  }))

it.effect("A subscription that doesn't fit into a batch is sent alone, and a departure frees its space", () =>
  Effect.gen(function* () {
    const { openAfter, subscribe } = yield* connect(false)
    const subscribeLarge = (id: number) => subscribe(id, String(id).padEnd(MAX_BATCH_BYTES / 2))
    const first = yield* subscribeLarge(1)
    yield* subscribeLarge(2)
    yield* Fiber.interrupt(first)
    yield* subscribeLarge(3)
    expect((yield* openAfter(50)).map((frame) => frame.replace(/ +/g, ""))).toEqual(["2", "[3]"])
  }))

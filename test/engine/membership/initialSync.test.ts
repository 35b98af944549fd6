import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber, Stream } from "effect"
import { TestClock } from "effect/testing"
import type { Members } from "../../../src/membership/backend.ts"
import { AWAIT_SYNCED_MS, InitialSync } from "../../../src/membership/initialSync.ts"

const unsynced = { self: () => ({ synced: false }), changes: Stream.never } as unknown as Members

describe("a node that joins", () => {
  it.effect("keeps waiting for its first sync while registry data arrives, and stops waiting when no more arrives", () =>
    Effect.gen(function* () {
      let names = 0
      const waiting = yield* Effect.forkChild(new InitialSync(unsynced).awaitWhileReceiving(() => names), {
        startImmediately: true
      })
      for (let round = 0; round < 5; round++) {
        names += 1000
        yield* TestClock.adjust(AWAIT_SYNCED_MS)
        assert.isUndefined(waiting.pollUnsafe(), `round ${round}`)
      }
      yield* TestClock.adjust(AWAIT_SYNCED_MS)
      assert.isFalse(yield* Fiber.join(waiting))
    }))

  it.effect("doesn't wait for ever to sync, even if data keeps arriving", () =>
    Effect.gen(function* () {
      let names = 0
      const waiting = yield* Effect.forkChild(new InitialSync(unsynced).awaitWhileReceiving(() => ++names))
      yield* TestClock.adjust("1 hour")
      assert.isFalse(yield* Fiber.join(waiting))
    }))
})

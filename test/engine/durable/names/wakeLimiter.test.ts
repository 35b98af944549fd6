import { expect, it } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { TestClock } from "effect/testing"
import { WakeLimiter } from "../../../../src/durable/names/wakeLimiter.ts"
import { UNREADABLE_RECORD } from "../../../../src/durable/names/storeAccess.ts"
import { stub, timeParts, times } from "../../../support/stubs.ts"

const limiterOf = (wake: () => Effect.Effect<unknown>) =>
  Effect.map(
    timeParts,
    (time) =>
      new WakeLimiter(
        stub({
          parts: {
            ...time,
            directory: {
              find: () => undefined,
              changed: () => Effect.never,
              isClaimed: () => false,
              whyNot: () => undefined
            }
          }
        }),
        stub({ wake })
      )
  )

it.effect("256 processes wake concurrently, and a finished wake frees its permit", () =>
  Effect.gen(function* () {
    const limiter = yield* limiterOf(() => Effect.as(Effect.sleep(100), "absent"))
    let finished = 0
    yield* Effect.forkChild(limiter.each("s", times(257, String), () => Effect.sync(() => void finished++)))
    yield* Effect.repeat(TestClock.adjust(10), { times: 17 })
    expect(finished).toEqual(256)
    yield* TestClock.adjust(200)
    expect(finished).toEqual(257)
  }))

it.effect.each([{ wake: Effect.never, why: "it has not started within 5000 ms", isLasting: false }, {
  wake: Effect.succeed({ lookupError: "down" }),
  why: "down",
  isLasting: false
}, { wake: Effect.succeed({ lookupError: UNREADABLE_RECORD }), why: UNREADABLE_RECORD, isLasting: true }])(
  "the failure $why is lasting: $isLasting",
  ({ isLasting, wake, why }) =>
    Effect.gen(function* () {
      const limiter = yield* limiterOf(() => wake)
      const attempt = yield* Effect.forkChild(yield* limiter.admit("s", "a", {}))
      yield* TestClock.adjust(5000)
      expect(yield* Fiber.join(attempt)).toEqual({ _tag: "Failed", why, isLasting })
    })
)

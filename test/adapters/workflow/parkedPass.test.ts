import { expect, it } from "@effect/vitest"
import { Clock, Effect, Fiber } from "effect"
import { TestClock } from "effect/testing"
import { stayAwakeWhileParked } from "../../../adapters/workflow/parkedPass.ts"
import { stub } from "../../support/stubs.ts"
import { forkNow } from "../../support/testClock.ts"

it.effect.each([[100, 13_000], [5000, 300_000]] as const)(
  "A parked pass with %i entries stays awake for %i ms",
  ([size, ms]) =>
    Effect.gen(function* () {
      let lastCommitMs = 0
      const commit = () => Effect.flip(Effect.map(Clock.currentTimeMillis, (nowMs) => lastCommitMs = nowMs))
      const fiber = yield* forkNow(
        Effect.andThen(stayAwakeWhileParked({ commit } as never, stub({ size })), Clock.currentTimeMillis)
      )
      yield* TestClock.adjust(600_000)
      expect(yield* Fiber.join(fiber)).toBe(ms)
      // The commits continue although each of them fails.
      expect(lastCommitMs).toBeGreaterThanOrEqual(ms - 3000)
    })
)

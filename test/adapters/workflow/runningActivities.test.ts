import { expect, it } from "@effect/vitest"
import { Clock, Effect, Fiber } from "effect"
import { TestClock } from "effect/testing"
import { RunningActivities } from "../../../adapters/workflow/runningActivities.ts"
import { logged } from "../../support/logged.ts"

it.effect.each([
  { durationsMs: [], waitMs: 0, warnings: [] },
  { durationsMs: [100, 300], waitMs: 300, warnings: [] },
  { durationsMs: [100, 2000, 3000], waitMs: 1000, warnings: [expect.stringContaining('2 activities of "Order"')] }
])(
  "A leaving node waits $waitMs ms for activities of $durationsMs ms",
  ({ durationsMs, waitMs, warnings }) =>
    Effect.gen(function* () {
      const activities = new RunningActivities()
      for (const ms of durationsMs) {
        yield* Effect.forkChild(activities.count(Effect.sleep(ms), () => false), { startImmediately: true })
      }
      const { effect, lines } = logged(activities.finish("Order", 1000))
      expect(activities.isLeaving).toBe(false)
      const finishedAt = yield* Effect.forkChild(Effect.andThen(effect, Clock.currentTimeMillis), {
        startImmediately: true
      })
      yield* TestClock.adjust(5000)
      expect([yield* Fiber.join(finishedAt), activities.isLeaving, lines]).toEqual([waitMs, true, warnings])
    })
)

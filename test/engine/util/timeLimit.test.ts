// Operations that share the timer of their timeout.
import { assert, describe, it } from "@effect/vitest"
import { Clock, Effect, Exit, Fiber, Scope } from "effect"
import { TestClock } from "effect/testing"
import { afterInScope, Alarms } from "../../../src/util/time/alarms.ts"
import { monotonicMs } from "../../../src/util/time/clocks.ts"
import { keepAlarmsRunning, within } from "../../../src/util/time/timeLimit.ts"

const LATE = Effect.succeed("late")

const start = Effect.gen(function* () {
  const scope = yield* Scope.fork(yield* Effect.scope)
  const alarms = new Alarms(monotonicMs(yield* Clock.Clock), yield* Scope.provide(afterInScope, scope))
  const interrupted: Array<number> = []
  const begin = (ms: number) => {
    const work = Effect.onInterrupt(Effect.as(Effect.sleep(ms), "done"), () => Effect.sync(() => interrupted.push(ms)))
    return Effect.forkChild(within(alarms, 1000, work, LATE), { startImmediately: true })
  }
  return { alarms, begin, interrupted, scope }
})

describe("a time limit", () => {
  it.effect("counts from the start of each operation, and interrupts those that are late or whose caller is interrupted", () =>
    Effect.gen(function* () {
      const { begin, interrupted } = yield* start
      const slow = yield* begin(1001)
      yield* TestClock.adjust(500)
      const inTime = yield* begin(999)
      yield* Fiber.interrupt(yield* begin(10))
      yield* TestClock.adjust(1000)
      assert.deepStrictEqual(yield* Fiber.joinAll([slow, inTime]), ["late", "done"])
      assert.deepStrictEqual(interrupted, [10, 1001])
    }))

  it.effect("still times out an operation after the scope in which its timer started has closed", () =>
    Effect.gen(function* () {
      const { alarms, begin, scope } = yield* start
      yield* begin(1)
      yield* TestClock.adjust(1)
      yield* Scope.close(scope, Exit.void)
      yield* keepAlarmsRunning(alarms)
      const slow = yield* begin(2000)
      yield* TestClock.adjust(2000)
      assert.strictEqual(yield* Fiber.join(slow), "late")
    }))
})

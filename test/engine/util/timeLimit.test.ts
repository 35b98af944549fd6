// Operations that share the timer of their timeout.
import { assert, describe, it } from "@effect/vitest"
import { Clock, Effect, Exit, Fiber, Scope } from "effect"
import { TestClock } from "effect/testing"
import { SharedResult } from "../../../src/util/concurrency/sharedResult.ts"
import { afterInScope, Alarms } from "../../../src/util/time/alarms.ts"
import { monotonicMs } from "../../../src/util/time/clocks.ts"
import { abandonAfter, keepAlarmsRunning, within } from "../../../src/util/time/timeLimit.ts"
import { forkNow } from "../../support/testClock.ts"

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

it.effect.each([[999, "done", 1499], [1501, "late", 1500]] as const)(
  "work of %i ms with a slow finalizer is abandoned at its limit, with or without shared alarms",
  ([workMs, result, endMs]) =>
    Effect.gen(function* () {
      const { alarms } = yield* start
      const work = Effect.ensuring(Effect.as(Effect.sleep(workMs), "done"), Effect.sleep(500))
      const fibers = yield* Effect.forEach(
        [alarms, undefined],
        (alarms) => forkNow(Effect.all([abandonAfter(alarms, 1500, work, LATE), Clock.currentTimeMillis]))
      )
      yield* TestClock.adjust(5000)
      assert.deepStrictEqual(yield* Fiber.joinAll(fibers), [[result, endMs], [result, endMs]])
    })
)

it.effect("a limit that is a function is asked again whenever its time has passed", () =>
  Effect.gen(function* () {
    const { alarms } = yield* start
    const stages = [100, 400, 50, 0]
    const limited = abandonAfter(alarms, () => stages.shift()!, Effect.never, LATE)
    const fiber = yield* forkNow(Effect.all([limited, Clock.currentTimeMillis]))
    yield* TestClock.adjust(5000)
    assert.deepStrictEqual(yield* Fiber.join(fiber), ["late", 550])
  }))

it.effect("the wait for a shared result needs no fiber under a time limit, and its timeout leaves other waits alone", () =>
  Effect.gen(function* () {
    const { alarms } = yield* start
    const result = new SharedResult<string>()
    const early = yield* forkNow(within(alarms, 100, result.await(), LATE))
    const patient = yield* forkNow(within(alarms, 1000, result.await(), LATE))
    assert.strictEqual(Effect.runFork(Effect.void).id, patient.id + 1)
    const lazy = result.await()
    yield* TestClock.adjust(500)
    result.complete(Exit.succeed("first"))
    result.complete(Exit.succeed("second"))
    assert.deepStrictEqual(yield* Fiber.joinAll([early, patient]), ["late", "first"])
    assert.deepStrictEqual([yield* lazy, result.await()], ["first", Exit.succeed("first")])
  }))

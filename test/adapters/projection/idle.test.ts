/** Tests that a projection doesn't poll a store that only its own node can change, so that a test can skip days. */
import { assert, it } from "@effect/vitest"
import { Clock, Effect, Layer } from "effect"
import { TestClock } from "effect/testing"
import * as Setup from "@sworm/sworm/setup"
import { billing, MemoryTable, plainProgram } from "./billing.ts"
import type { Program } from "./cluster.ts"

/** Counts the sleeps of an idle hour, which lies between two changes of one account. */
const countIdleSleeps = Effect.fnUntraced(function* (program: Program) {
  const clock = yield* Clock.Clock
  let sleepCount = 0
  const countingClock: Clock.Clock = { ...clock, sleep: (duration) => (sleepCount++, clock.sleep(duration)) }
  const change = Effect.andThen(billing.add("ada"), TestClock.adjust("5 minutes"))
  return yield* Effect.gen(function* () {
    yield* change
    sleepCount = 0
    yield* TestClock.adjust("1 hour")
    return yield* Effect.as(change, sleepCount)
  }).pipe(
    Effect.provide(Layer.provide(program, Setup.layer({ database: ":memory:" }))),
    Effect.provideService(Clock.Clock, countingClock)
  )
})

it.effect("an idle projection adds no sleep on a test clock, and still writes the next change by itself", () =>
  Effect.gen(function* () {
    const table = new MemoryTable()
    const plainCount = yield* countIdleSleeps(plainProgram().layer)
    assert.isAtMost(yield* countIdleSleeps(billing.layer), plainCount)
    assert.isAtMost(yield* countIdleSleeps(billing.writingTo(table)), plainCount)
    assert.deepStrictEqual(table.totals, { ada: 2 })
  }))

import { expect, it, vi } from "@effect/vitest"
import { Effect, FiberSet, Metric } from "effect"
import { TestClock } from "effect/testing"
import { dropped, DroppedCasts, lost } from "../../../src/messaging/calls/droppedCasts.ts"
import { logged } from "../../support/logged.ts"

/** Returns a reader of a global counter's increase, and undoes that increase when the test ends. */
const increaseOf = Effect.fnUntraced(function* (counter: typeof lost) {
  const before = yield* Metric.value(counter)
  const increase = Effect.map(Metric.value(counter), ({ count }) => count - before.count)
  yield* Effect.addFinalizer(() => Effect.flatMap(increase, (count) => Metric.update(counter, -count)))
  return increase
})

const start = Effect.gen(function* () {
  const counts = Effect.all({ dropped: yield* increaseOf(dropped), lost: yield* increaseOf(lost) })
  const { effect, lines } = logged(FiberSet.makeRuntime())
  const onDropped = vi.fn()
  return { casts: new DroppedCasts("node", yield* effect, onDropped), counts, lines, onDropped }
})

it.effect("Each dropped or lost cast counts in its own metric, and in an event", () =>
  Effect.gen(function* () {
    const { casts, counts, onDropped } = yield* start
    casts.add("S", "a", "Ping", "full")
    casts.addMissed("S", "b", 3)
    expect(yield* counts).toEqual({ dropped: 1, lost: 3 })
    expect(onDropped.mock.calls).toEqual([
      ["S", "a", { message: "Ping", count: 1, detail: "full" }],
      ["S", "b", { message: undefined, count: 3, detail: expect.stringContaining("did not arrive in time") }]
    ])
  }))

it.effect("The first cast after a quiet period is logged at once, and later casts together after ten seconds", () =>
  Effect.gen(function* () {
    const { casts, lines } = yield* start
    casts.add("S", "a", "Ping", "full")
    yield* TestClock.adjust(0)
    casts.addMissed("S", "b", 3)
    casts.add("S", "c", "Ping", "full")
    yield* TestClock.adjust(9999)
    expect(lines).toEqual(['A cast was dropped, "Ping" to "a" of "S": full'])
    yield* TestClock.adjust(1)
    expect(lines.slice(1)).toEqual(['4 casts were dropped, the last "Ping" to "c" of "S": full'])
    yield* TestClock.adjust(10_000)
    casts.add("S", "d", "Ping", "full")
    yield* TestClock.adjust(0)
    expect(lines.slice(2)).toEqual(['A cast was dropped, "Ping" to "d" of "S": full'])
  }))

it.effect("A flush logs the remaining casts once", () =>
  Effect.gen(function* () {
    const { casts } = yield* start
    casts.addMissed("S", "a", 1)
    yield* TestClock.adjust(0)
    casts.addMissed("S", "a", 2)
    const { effect, lines } = logged(Effect.andThen(casts.flush, casts.flush))
    yield* effect
    expect(lines).toEqual([expect.stringContaining("2 casts were dropped")])
  }))

import { expect, it } from "@effect/vitest"
import { Clock, Effect } from "effect"
import { TestClock } from "effect/testing"
import { CallTurns } from "../../../adapters/remote/callOrder.ts"
import { CallConcurrency } from "../../../adapters/web/callConcurrency.ts"
import { times } from "../../support/stubs.ts"
import { forkNow } from "../../support/testClock.ts"

const WINDOW = 64

/** Returns one page's window at one process. Each call records when it began, and how much of its timeout was left. */
const start = Effect.gen(function* () {
  const clock = yield* Clock.Clock
  const nowMs = () => clock.currentTimeMillisUnsafe()
  const [windows, turns] = [new CallConcurrency(nowMs), new CallTurns()]
  const call = (runMs: number, { isRead = false, timeoutMs = 1000 } = {}) => {
    const seen: { atMs?: number; leftMs?: number | undefined } = {}
    const run = windows[isRead ? "useForRead" : "use"](
      "a",
      (enter) =>
        turns.use("a", (turn) =>
          Effect.flatMap(enter(turn, timeoutMs), (leftMs) => {
            Object.assign(seen, { atMs: nowMs(), leftMs })
            turn.end()
            return leftMs === undefined ? Effect.void : Effect.sleep(runMs)
          }))
    )
    return Effect.as(forkNow(run), seen)
  }
  /** Takes all slots. One of them is free again after `firstMs`. */
  const fill = (firstMs: number, isRead = false) =>
    Effect.all(times(WINDOW, (index) => call(index === 0 ? firstMs : Infinity, { isRead })))
  return { call, fill }
})

it.effect.each([
  { freeAtMs: 300, atMs: 300, leftMs: 700 },
  { freeAtMs: 899, atMs: 899, leftMs: 101 },
  { freeAtMs: 901, atMs: 900, leftMs: undefined }
])(
  "A call that could begin after $freeAtMs of its 1,000 ms has $leftMs ms left",
  ({ freeAtMs, ...expected }) =>
    Effect.gen(function* () {
      const { call, fill } = yield* start
      expect((yield* fill(freeAtMs)).at(-1)).toEqual({ atMs: 0, leftMs: 1000 })
      const seen = yield* call(0)
      yield* TestClock.adjust(2000)
      expect(seen).toEqual(expected)
    })
)

it.effect("Each call loses only the time for which it has waited itself, over several stalls", () =>
  Effect.gen(function* () {
    const { call, fill } = yield* start
    yield* fill(300)
    const first = yield* call(200)
    yield* TestClock.adjust(100)
    const second = yield* call(1000)
    yield* TestClock.adjust(900)
    const third = yield* call(0)
    yield* TestClock.adjust(1000)
    expect([first, second, third])
      .toEqual([{ atMs: 300, leftMs: 700 }, { atMs: 500, leftMs: 600 }, { atMs: 1500, leftMs: 500 }])
  }))

it.effect.each([[20, 20], [Infinity, 50]])(
  "A read takes the slot of one that ends or has run for 50 ms, and keeps its whole timeout: %j",
  ([firstMs, atMs]) =>
    Effect.gen(function* () {
      const { call, fill } = yield* start
      expect((yield* fill(firstMs!, true)).at(-1)?.atMs).toBe(0)
      const seen = yield* call(0, { isRead: true })
      yield* TestClock.adjust(100)
      expect(seen).toEqual({ atMs, leftMs: 1000 })
    })
)

it.effect("A read waits one second behind stalled calls, however long those have waited before", () =>
  Effect.gen(function* () {
    const { call, fill } = yield* start
    yield* Effect.all([fill(Infinity), call(0, { timeoutMs: 60_000 }), TestClock.adjust(3000)])
    const seen = yield* call(0, { isRead: true })
    yield* TestClock.adjust(2000)
    expect(seen.atMs).toBe(4000)
  }))

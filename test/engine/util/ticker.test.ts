import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { polling } from "../../../src/util/time/pollingLoops.ts"
import { cleanupIntervalMs, makeTicker } from "../../../src/util/time/ticker.ts"
import { timeParts, times } from "../../support/stubs.ts"

it.effect("ticks pause ten seconds after the last work, and resume at their regular times", () =>
  Effect.gen(function* () {
    const { nowMs } = yield* timeParts
    const events: Array<number | string> = []
    const wake = yield* makeTicker({
      everyMs: 5000,
      tick: () => events.push(nowMs() / 1000),
      isIdle: () => nowMs() > 5000,
      onResume: () => events.push("resume")
    })
    yield* TestClock.adjust(62_000)
    times(2, wake)
    yield* TestClock.adjust(60_000)
    expect(events).toEqual([5, 10, 15, "resume", 65, 70, 75])
  }))

it.each([[0, 10], [400, 100], [1e6, 1440]])(
  "after %i idle minutes, cleanup runs every %i minutes",
  (idle, interval) => {
    expect(cleanupIntervalMs(idle * 60_000)).toEqual(interval * 60_000)
  }
)

it.effect("an idle ticker can tick at once, and then at intervals that depend on its idle time", () =>
  Effect.gen(function* () {
    const { nowMs } = yield* timeParts
    const seconds: Array<number> = []
    const tick = () => seconds.push(nowMs() / 1000)
    yield* makeTicker({ everyMs: 5000, startsNow: true, tick, isIdle: () => true, restMs: (idleMs) => 2 * idleMs })
    yield* TestClock.adjust(100_000)
    expect(seconds).toEqual([0, 5, 10, 30, 90])
  }))

it.effect("a polling loop runs once however often it is started, and ends with its work", () =>
  Effect.gen(function* () {
    const { fork, nowMs } = yield* timeParts
    const polledMs: Array<number> = []
    let work = 0
    const start = polling(100, () => work > 0, () => void (work--, polledMs.push(nowMs())))
    for (work of [2, 0, 1]) {
      times(2, () => start(fork))
      yield* TestClock.adjust(1000)
    }
    expect(polledMs).toEqual([100, 200, 2100])
  }))

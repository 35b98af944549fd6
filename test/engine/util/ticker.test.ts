import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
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

// The limits of warnings and notices.
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { currentNotices, lastWarnings, showNoticeInScope, throttledWarnings } from "../../../src/util/log.ts"
import { timeParts, times } from "../../support/stubs.ts"

const latest = (count: number) => lastWarnings().slice(-count).map(({ atMs, text }) => [atMs, text])

it.effect("each kind of warning has one line in 10 seconds, which counts the lines that it replaces", () =>
  Effect.gen(function* () {
    const { fork, nowMs } = yield* timeParts
    const warn = throttledWarnings(nowMs, fork)
    for (const text of ["a1", "a2", "b1", "a3", "a4"]) {
      warn(text[0]!, text)
      yield* TestClock.adjust(3000)
    }
    yield* TestClock.adjust(60_000)
    expect(latest(4)).toEqual([[0, "a1"], [6000, "b1"], [10_000, "a3 (and 1 more like this, not logged)"], [
      20_000,
      "a4"
    ]])
  }))

it.effect("the last 100 warnings are kept", () =>
  Effect.gen(function* () {
    const { fork, nowMs } = yield* timeParts
    const warn = throttledWarnings(nowMs, fork)
    times(101, (at) => warn(`${at}`, `${at}`))
    yield* TestClock.adjust(0)
    expect(latest(101)).toEqual(times(100, (at) => [0, `${at + 1}`]))
  }))

it.effect("a notice of two nodes is shown once, until both have closed", () =>
  Effect.gen(function* () {
    const show = () => showNoticeInScope({ text: "shared", advice: "" })
    const count = Effect.sync(() => currentNotices().filter(({ text }) => text === "shared").length)
    const inside = Effect.andThen(show(), Effect.all([Effect.scoped(Effect.andThen(show(), count)), count]))
    expect([yield* Effect.scoped(inside), yield* count]).toEqual([[1, 1], 0])
  }))

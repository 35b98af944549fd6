import { expect, it } from "@effect/vitest"
import { Clock, Effect, Latch } from "effect"
import { TestClock } from "effect/testing"
import { runWhenOpened } from "../../../adapters/room/hubCommon.ts"
import { forkNow } from "../../support/testClock.ts"

it.effect("All requests during a pause share one run after that pause", () =>
  Effect.gen(function* () {
    const latch = Latch.makeUnsafe()
    const runs: Array<number> = []
    yield* forkNow(runWhenOpened(latch, 100, () => Effect.map(Clock.currentTimeMillis, (ms) => runs.push(ms))))
    for (const ms of [10, 10, 1000]) {
      latch.openUnsafe()
      yield* TestClock.adjust(ms)
    }
    expect(runs).toEqual([0, 100])
  }))

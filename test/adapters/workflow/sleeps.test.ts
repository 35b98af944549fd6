import { expect, it } from "@effect/vitest"
import { Effect, Fiber, Latch } from "effect"
import { TestClock } from "effect/testing"
import { Sleeps } from "../../../adapters/workflow/sleeps.ts"
import { stub } from "../../support/stubs.ts"
import { forkNow } from "../../support/testClock.ts"

it.effect("A replay cuts short the nearest sleep among siblings, and only finished sleeps count", () =>
  Effect.gen(function* () {
    const parent = {}
    const owedResults = Latch.makeUnsafe()
    const sleeps = new Sleeps(stub({ fibers: { parentOf: () => parent }, awaitOwedResults: owedResults.await }))
    const fibers = yield* Effect.forEach([100, 500, 900], (ms) => forkNow(sleeps.run(stub({}), ms, Effect.sleep(ms))))
    const siblings = sleeps.siblingsOf(stub({}))
    expect(siblings.endNearest(600)).toBe(true)
    yield* Fiber.interrupt(fibers[2]!)
    yield* TestClock.adjust(1000)
    expect(siblings).toMatchObject({ endedCount: 1, lastMs: 500 })
    // A sleep whose timer has fired ends only after the pending results of activities.
    yield* owedResults.open
    yield* Fiber.join(fibers[0]!)
    expect([siblings.endedCount, siblings.lastMs, siblings.endNearest(900)]).toEqual([2, 100, false])
  }))

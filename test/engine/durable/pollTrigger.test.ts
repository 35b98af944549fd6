import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { PollTrigger } from "../../../src/durable/projections/pollTrigger.ts"
import { timeParts } from "../../support/stubs.ts"

it.effect("a trigger ends one pause, even if it fires during the step before the pause", () =>
  Effect.gen(function* () {
    const { fork, nowMs } = yield* timeParts
    const trigger = new PollTrigger()
    const stepsMs: Array<number> = []
    fork(trigger.poll(
      100,
      Effect.sync(() => {
        if (stepsMs.length === 0) trigger.fire()
        return stepsMs.push(nowMs()) === 5
      })
    ))
    yield* TestClock.adjust(130)
    trigger.fire()
    yield* TestClock.adjust(1000)
    expect(stepsMs).toEqual([0, 0, 100, 130, 230])
  }))

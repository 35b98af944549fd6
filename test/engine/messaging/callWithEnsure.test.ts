import { expect, it } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { TestClock } from "effect/testing"
import { callWithEnsure } from "../../../src/messaging/calls/callWithEnsure.ts"
import { notRun } from "../../../src/process/messages/notRunErrors.ts"
import { stub, timeParts } from "../../support/stubs.ts"

const stopped = Effect.fail(notRun("p", "Stopped", ""))

it.effect("the first start doesn't count against the timeout, but later starts do", () =>
  Effect.gen(function* () {
    const { nowMs } = yield* timeParts
    const timeouts: Array<unknown> = []
    const call = callWithEnsure(
      stub({ name: "p", timeoutMs: 1000, start: Effect.as(Effect.sleep(5000), true) }),
      false,
      ({ timeoutMs }) => {
        timeouts.push(timeoutMs)
        return stopped
      },
      nowMs
    )
    const failure = yield* Effect.forkChild(Effect.map(Effect.flip(call), (error) => [nowMs(), error]))
    yield* TestClock.adjust(20_000)
    expect(timeouts).toEqual([1000, 1000])
    expect(yield* Fiber.join(failure)).toMatchObject([6000, {
      reason: "Stopped",
      detail: expect.stringContaining("attempts: 2")
    }])
  }))

it.effect("the caller gets the error of a failed start", () =>
  Effect.gen(function* () {
    const call = callWithEnsure(stub({ timeoutMs: 1000, start: Effect.fail("init failed") }), false, () =>
      stopped, () =>
      0)
    expect(yield* Effect.flip(call)).toEqual("init failed")
  }))

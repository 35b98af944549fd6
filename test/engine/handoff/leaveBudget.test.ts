import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { makeLeaveBudget } from "../../../src/handoff/leaveBudget.ts"
import { stub, timeParts } from "../../support/stubs.ts"

it.effect("stuck steps share the shutdown timeout and the overtime, and the budget refills between steps", () =>
  Effect.gen(function* () {
    const { fork, nowMs } = yield* timeParts
    const within = makeLeaveBudget(stub({ parts: { nowMs, options: { shutdownTimeoutMs: 20_000 } } }))
    const limitsMs: Array<number> = []
    const stuck = (overtimeMs?: number) =>
      within(
        () => "a step",
        (limitMs) => Effect.andThen(Effect.sync(() => limitsMs.push(limitMs)), Effect.never),
        overtimeMs
      )
    fork(Effect.all([Effect.sleep(5000), stuck(), stuck(), stuck(), stuck(0), Effect.sleep(15_100), stuck()]))
    yield* TestClock.adjust("1 minute")
    expect(limitsMs).toEqual([20_000, 3000, 2000, 100, 10_000])
  }))

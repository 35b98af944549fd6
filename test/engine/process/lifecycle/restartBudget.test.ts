import { expect, it } from "@effect/vitest"
import { Effect, Schedule } from "effect"
import { TestClock } from "effect/testing"
import type { ResolvedProcessOptions } from "../../../../src/model/hosted/hostedSworm.ts"
import { RestartBudget } from "../../../../src/process/lifecycle/restartBudget.ts"
import { stub, timeParts } from "../../../support/stubs.ts"

const optionsWith = (max: number, backoff?: unknown) =>
  stub<ResolvedProcessOptions>({ backoff, restartLimit: { max, withinMs: 1000 } })

it.effect("the restart limit applies to a sliding window", () =>
  Effect.gen(function* () {
    const budget = new RestartBudget()
    const allowed = yield* Effect.forEach([0, 500, 999, 1000, 1499], (atMs) => budget.allow(optionsWith(2), atMs))
    expect(allowed).toEqual([true, true, false, true, false])
  }))

it.effect("the backoff schedule begins again after a window without crashes", () =>
  Effect.gen(function* () {
    const [budget, options] = [new RestartBudget(), optionsWith(9, Schedule.recurs(2))]
    const allowed = yield* Effect.forEach([0, 999, 1998, 2998], (atMs) => budget.allow(options, atMs))
    expect(allowed).toEqual([true, true, false, true])
  }))

it.effect("pauses double up to a minute, until the process has run for a minute", () =>
  Effect.gen(function* () {
    const { fork, nowMs } = yield* timeParts
    const budget = new RestartBudget()
    const seconds = []
    for (const ranMs of [0, 0, 0, 0, 0, 0, 0, 59_999, 60_000]) {
      yield* TestClock.adjust(budget.pauseMs + ranMs)
      expect(budget.pauseCause).toEqual(undefined)
      fork(budget.pause("crash", nowMs()))
      seconds.push(budget.pauseMs / 1000)
    }
    expect(seconds).toEqual([1, 2, 4, 8, 16, 32, 60, 60, 1])
  }))

it.effect.each([true, false])(
  "a resumed process has a new budget (drops its state: %s)",
  (dropsState) =>
    Effect.gen(function* () {
      const budget = new RestartBudget()
      yield* budget.allow(optionsWith(1), 0)
      const pause = budget.pause("crash", 0)
      expect([budget.pauseCause, budget.resume(dropsState), yield* pause]).toEqual(["crash", true, dropsState])
      expect([budget.resume(true), yield* budget.allow(optionsWith(1), 0)]).toEqual([false, true])
    })
)

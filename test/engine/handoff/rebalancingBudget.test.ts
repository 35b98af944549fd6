import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { RebalancingBudget } from "../../../src/handoff/rebalancingBudget.ts"
import { stub, timeParts } from "../../support/stubs.ts"

const options = { minResidenceMs: 500, movesPerSecond: 4 }

it.effect("moves are spaced evenly, and idle time allows no burst", () =>
  Effect.gen(function* () {
    const { fork, nowMs } = yield* timeParts
    const budget = new RebalancingBudget(stub({ parts: { nowMs, options } }))
    const movesMs: Array<number> = []
    const move = Effect.map(budget.awaitNextMove, () => movesMs.push(nowMs()))
    fork(Effect.all([move, move, Effect.sleep(4750), move, move]))
    yield* TestClock.adjust(9000)
    expect(movesMs).toEqual([0, 250, 5000, 5250])
  }))

it.each([[0, 500], [499, 1], [900, 0]])(
  "%i ms after its arrival, a process stays for %i ms more",
  (ageMs, remainingMs) => {
    let nowMs = 100
    const budget = new RebalancingBudget(stub({ parts: { nowMs: () => nowMs, options } }))
    const process = stub<Parameters<typeof budget.recordArrival>[0]>({})
    expect(budget.remainingResidenceMs(process)).toEqual(0)
    budget.recordArrival(process)
    nowMs += ageMs
    expect(budget.remainingResidenceMs(process)).toEqual(remainingMs)
  }
)

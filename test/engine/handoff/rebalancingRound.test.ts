import { expect, it } from "@effect/vitest"
import { inWaves, RebalancingRound } from "../../../src/handoff/rebalancingRound.ts"
import type { LocalProcess } from "../../../src/process/localProcess.ts"
import { stub } from "../../support/stubs.ts"

const type = { implementation: { acquire: () => {} } }

it("two processes with resources move to each target one by one before the rest, and other processes don't wait", () => {
  const processes = [
    ...["a1", "a2", "a3", "a4", "b1"].map((name) => stub<LocalProcess>({ name, type })),
    stub<LocalProcess>({ name: "a5", type: {}, lifecycle: {} })
  ]
  expect(inWaves(processes, ({ name }) => name[0]).map((wave) => wave.map(({ name }) => name))).toEqual([
    ["a1", "b1", "a5"],
    ["a2"],
    ["a3", "a4"]
  ])
})

it("a postponement applies to one type on one target", () => {
  const round = new RebalancingRound()
  expect(round.hasPostponedMoves).toEqual(false)
  round.onPostponed(stub({ type }), "a")
  expect([round.hasPostponedMoves, round.isPostponed(stub({ type }), "a")]).toEqual([true, true])
  expect([round.isPostponed(stub({ type }), "b"), round.isPostponed(stub({ type: {} }), "a")]).toEqual([false, false])
})

// Nightly only.
/** Seeds of the bank that have shown a fault. */
import { assert, describe, it } from "@effect/vitest"
import { simulate } from "./simulate.ts"
import { earlierPlanOf } from "./earlierPlan.ts"

const TIMEOUT_MS = 240_000

describe("the bank simulation", () => {
  it("acknowledges no deposit to a deleted account on a node that has started in a partition", async () => {
    assert.deepStrictEqual((await simulate(earlierPlanOf(3302025, 3))).violations, [])
  }, TIMEOUT_MS)

  it("continues if a lost instance has written the snapshot, and the current one the name's record", async () => {
    assert.deepStrictEqual((await simulate(earlierPlanOf(2605036, 2))).violations, [])
  }, TIMEOUT_MS)

  it("shows followers nothing of an outdated instance that has got the highest epoch", async () => {
    assert.deepStrictEqual((await simulate(earlierPlanOf(3661037, 3))).violations, [])
  }, TIMEOUT_MS)

  it.each([
    ["keeps no timer of a turn that a superseded instance could not store", 3509033, 3],
    ["keeps the state of a name whose deletion a leaving node could not store", 3680090, 3],
    ["keeps what an instance of a withdrawn move has acknowledged", 3681043, 3],
    ["continues when a process crashes while the resolution of a conflict waits for its turn", 5681067, 5],
    ["continues when a lost instance has written the record, and this one the snapshots", 2693042, 2]
  ])("%s", async (_, seed, nodes) => {
    assert.deepStrictEqual((await simulate(earlierPlanOf(seed, nodes))).violations, [])
  }, TIMEOUT_MS)
})

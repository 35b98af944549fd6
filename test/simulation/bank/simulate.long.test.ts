/** Seeds of the bank that have shown a fault. */
import { assert, describe, it } from "@effect/vitest"
import { simulate } from "./simulate.ts"
import { earlierPlanOf } from "./earlierPlan.ts"

const TIMEOUT_MS = 240_000

describe("a seed of the bank", () => {
  it("keeps the state of a copy that fell asleep before it met an outdated one, with resolveConflict", async () => {
    assert.deepStrictEqual((await simulate(earlierPlanOf(2200063, 2))).violations, [])
  }, TIMEOUT_MS)

  it("acknowledges no deposit after an end on a node that has started behind a split", async () => {
    assert.deepStrictEqual((await simulate(earlierPlanOf(3302025, 3))).violations, [])
  }, TIMEOUT_MS)

  it("keeps a turn that a failover has stored from a replica, when its first copy has undone it", async () => {
    assert.deepStrictEqual((await simulate(earlierPlanOf(2501098, 2))).violations, [])
  }, TIMEOUT_MS)

  it("goes on when a lost copy has written the snapshot, and this one the record", async () => {
    assert.deepStrictEqual((await simulate(earlierPlanOf(2605036, 2))).violations, [])
  }, TIMEOUT_MS)

  it("shows followers nothing of an outdated copy that has got the highest epoch", async () => {
    assert.deepStrictEqual((await simulate(earlierPlanOf(3661037, 3))).violations, [])
  }, TIMEOUT_MS)

  it.each([
    ["merges no timer of a turn that a superseded copy could not store", 3509033, 3],
    ["keeps the state of a name whose end a leaving node could not store", 3680090, 3],
    ["keeps what a copy of a withdrawn move has acknowledged", 3681043, 3],
    ["goes on when a process crashes while a merge waits for its turn", 5681067, 5],
    ["goes on when a lost copy has written the record, and this one the snapshots", 2693042, 2]
  ])("%s", async (_, seed, nodes) => {
    assert.deepStrictEqual((await simulate(earlierPlanOf(seed, nodes))).violations, [])
  }, TIMEOUT_MS)
})

/** The bank's histories can be repeated, and give its checkers something to judge. */
import { assert, describe, it } from "@effect/vitest"
import { type Feature, type Plan, planOf } from "./plan.ts"
import { simulate } from "./simulate.ts"

const TIMEOUT_MS = 240_000
const faults: ReadonlyArray<Feature> = ["crash", "leave", "roll", "hold", "cut", "part", "weather", "store"]

/** The plan of a seed that has shown its fault without transfers and safes. */
const earlierPlanOf = (seed: number, nodes: number): Plan =>
  planOf(seed, { nodes, without: ["transfers", "rivals", "safes", "transactions", "groupCommit", "streams"] })

describe("a seed of the bank", () => {
  it.each(["gossip", "strict"] as const)(
    "has one history, and keeps its promises in a calm, without %s",
    async (other) => {
      const without = [...faults, "blackout", "deaths", "impatience", "distant", "merges", "safes", other] as const
      const plan = planOf(1, { nodes: 2, steps: 30, without })
      const { counts, hash, violations } = await simulate(plan)
      assert.deepStrictEqual(violations, [])
      const judged = counts.filter(({ excuse }) => excuse === undefined).map(({ checker }) => checker)
      assert.includeMembers(judged, ["answers", "deposits", "timers", "shown", "transfers", "order", "settled"])
      assert.strictEqual((await simulate(plan, true)).hash, hash)
    },
    TIMEOUT_MS
  )

  it("has one history with safes, which keep their promises in a calm", async () => {
    const plan = planOf(16, { nodes: 2, steps: 4, without: [...faults, "distant", "reset"] })
    const { counts, hash, violations } = await simulate(plan)
    assert.deepStrictEqual(violations, [])
    assert.includeMembers(counts.map(({ checker }) => checker), ["puts", "metadata", "group", "logs", "erased"])
    assert.strictEqual((await simulate(plan, true)).hash, hash)
  }, TIMEOUT_MS)

  it("keeps the state of a copy that fell asleep before it met an outdated one, with resolveConflict", async () => {
    assert.deepStrictEqual((await simulate(earlierPlanOf(2200063, 2))).violations, [])
  }, TIMEOUT_MS)

  it("acknowledges no deposit after an end on a node that has started behind a split", async () => {
    assert.deepStrictEqual((await simulate(earlierPlanOf(3302025, 3))).violations, [])
  }, TIMEOUT_MS)

  it("keeps a turn that a failover has stored from a replica, when its first copy has undone it", async () => {
    assert.deepStrictEqual((await simulate(earlierPlanOf(2501098, 2))).violations, [])
  }, TIMEOUT_MS)

  it("merges no timer of a turn that a superseded copy could not store", async () => {
    assert.deepStrictEqual((await simulate(earlierPlanOf(3509033, 3))).violations, [])
  }, TIMEOUT_MS)

  it("goes on when a lost copy has written the snapshot, and this one the record", async () => {
    assert.deepStrictEqual((await simulate(earlierPlanOf(2605036, 2))).violations, [])
  }, TIMEOUT_MS)

  it("shows followers nothing of an outdated copy that has got the highest epoch", async () => {
    assert.deepStrictEqual((await simulate(earlierPlanOf(3661037, 3))).violations, [])
  }, TIMEOUT_MS)

  it.each([
    ["keeps the state of a name whose end a leaving node could not store", 3680090, 3],
    ["keeps what a copy of a withdrawn move has acknowledged", 3681043, 3],
    ["goes on when a process crashes while a merge waits for its turn", 5681067, 5],
    ["goes on when a lost copy has written the record, and this one the snapshots", 2693042, 2]
  ])("%s", async (_, seed, nodes) => {
    assert.deepStrictEqual((await simulate(earlierPlanOf(seed, nodes))).violations, [])
  }, TIMEOUT_MS)

  it.each([["reads", "Read"], ["transfers", "Transfer"], ["streams", "Stream"]] as const)(
    "keeps the rest of its script without %s",
    (feature, tag) => {
      const rest = planOf(1).script.filter((step) => !("operation" in step) || step.operation._tag !== tag)
      assert.isBelow(rest.length, planOf(1).script.length)
      assert.deepStrictEqual(planOf(1, { without: [feature] }).script, rest)
    }
  )
})

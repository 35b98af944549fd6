/** The bank's histories can be repeated, and give its checkers something to judge. */
import { assert, describe, it } from "@effect/vitest"
import { type Feature, planOf } from "./plan.ts"
import { simulate } from "./simulate.ts"

const TIMEOUT_MS = 240_000
const faults: ReadonlyArray<Feature> = ["crash", "leave", "roll", "hold", "cut", "part", "weather", "store"]

describe("the bank simulation", () => {
  it.each(["gossip", "strict"] as const)(
    "is deterministic, and keeps its guarantees without faults and without %s",
    async (other) => {
      const without = [...faults, "blackout", "deaths", "impatience", "distant", "safes", other] as const
      const plan = planOf(1, { nodes: 2, steps: 30, without })
      const { counts, hash, violations } = await simulate(plan)
      assert.deepStrictEqual(violations, [])
      const judged = counts.filter(({ excuse }) => excuse === undefined).map(({ checker }) => checker)
      assert.includeMembers(judged, ["answers", "deposits", "timers", "shown", "transfers", "order", "settled"])
      assert.strictEqual((await simulate(plan, true)).hash, hash)
    },
    TIMEOUT_MS
  )

  it("is deterministic with safes, which keep their guarantees without faults", async () => {
    const plan = planOf(16, { nodes: 2, steps: 4, without: [...faults, "distant", "reset"] })
    const { counts, hash, violations } = await simulate(plan)
    assert.deepStrictEqual(violations, [])
    assert.includeMembers(counts.map(({ checker }) => checker), ["puts", "metadata", "group", "logs", "erased"])
    assert.strictEqual((await simulate(plan, true)).hash, hash)
  }, TIMEOUT_MS)

  it.each([["reads", "Read"], ["transfers", "Transfer"], ["streams", "Stream"]] as const)(
    "generates an otherwise identical script without %s",
    (feature, tag) => {
      const rest = planOf(1).script.filter((step) => !("operation" in step) || step.operation._tag !== tag)
      assert.isBelow(rest.length, planOf(1).script.length)
      assert.deepStrictEqual(planOf(1, { without: [feature] }).script, rest)
    }
  )
})

/** The bank keeps its sum if the database loses its last commits. */
import { assert, it } from "@effect/vitest"
import { planWithFailovers } from "./plan.ts"
import { simulate } from "./simulate.ts"

/** In the seeds 41, 56, 75 and 231, the database loses a deletion. */
it.each([1, 2, 5, 41, 56, 75, 231])("no transfer is torn with seed %i", async (seed) => {
  const { counts, violations } = await simulate(planWithFailovers(seed, { nodes: 3 }))
  assert.deepStrictEqual(violations, [])
  assert.includeMembers(counts.map(({ checker }) => checker), ["whole", "sum"])
}, 240_000)

// Nightly only.
import { assert, it } from "@effect/vitest"
import { planOf } from "./plan.ts"
import { simulate } from "./simulate.ts"

it.each([1, 2, 3, 4, 5, 6, 7, 8])("the eviction simulation keeps all guarantees: seed %i", async (seed) => {
  assert.deepStrictEqual((await simulate(planOf(seed))).violations, [])
})

it("the eviction simulation is deterministic", async () => {
  assert.strictEqual((await simulate(planOf(9))).hash, (await simulate(planOf(9))).hash)
})

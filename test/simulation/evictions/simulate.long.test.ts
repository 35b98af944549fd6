import { assert, it } from "@effect/vitest"
import { planOf } from "./plan.ts"
import { simulate } from "./simulate.ts"

it.each([1, 2, 3, 4, 5, 6, 7, 8])("a seed of evictions keeps all promises: %i", async (seed) => {
  assert.deepStrictEqual((await simulate(planOf(seed))).violations, [])
})

it("a seed of evictions has one history", async () => {
  assert.strictEqual((await simulate(planOf(9))).hash, (await simulate(planOf(9))).hash)
})

// Nightly only.
import { assert, describe, it } from "@effect/vitest"
import { planOf } from "./plan.ts"
import { simulate } from "./simulate.ts"

const TIMEOUT_MS = 120_000

describe("the load simulation", () => {
  it.each([1, 3, 5, 11, 15, 16, 23, 24, 42, 5055].map(planOf))("survives $trouble on $backend", async (plan) => {
    assert.deepStrictEqual((await simulate(plan)).violations, [])
  }, TIMEOUT_MS)

  it("is deterministic", async () => {
    assert.strictEqual((await simulate(planOf(8))).hash, (await simulate(planOf(8))).hash)
  }, TIMEOUT_MS)
})

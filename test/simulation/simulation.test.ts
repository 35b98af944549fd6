/** The regression histories that catch a mutant, and that the simulation can fail at all. */
import { assert, describe, it } from "@effect/vitest"
import { report } from "./report.ts"
import { type Plan, simulate } from "./simulate.ts"
import { quickRegressions } from "./seeds.ts"

const TIMEOUT_MS = 240_000

describe(
  "a bug that a simulation once found stays fixed",
  () => {
    it.each(quickRegressions)("$what", async ({ what: _, ...plan }) => {
      assert.deepStrictEqual((await simulate(plan)).violations, [])
    }, TIMEOUT_MS)
  }
)

describe("a history that breaks a guarantee", () => {
  /** A script that breaks a promise: a registered name doesn't run in the end, and no end was reported. */
  const broken = (): Plan => {
    const nodes = ["n1", "n2"]
    return {
      seed: 1,
      nodes,
      script: [
        { atMs: 0, fault: { _tag: "Start", node: "n1" } },
        { atMs: 0, fault: { _tag: "Start", node: "n2" } },
        { atMs: 3000, node: "n1", operation: { _tag: "Register", sworm: "Cells", name: "ant" } },
        { atMs: 4000, node: "n1", operation: { _tag: "Forget", sworm: "Cells", name: "ant" } },
        { atMs: 5000, node: "n2", operation: { _tag: "Put", sworm: "Cells", name: "dog", value: 1 } }
      ]
    }
  }

  it("is reported with its seed, the shortest script, and the command to repeat it", async () => {
    const plan = broken()
    const result = await simulate(plan)
    assert.isAbove(result.violations.length, 0)
    const text = await report(plan, result, {})
    assert.include(text, "FAILED seed 1")
    assert.include(text, "npm run sim -- --from 1 --seeds 1")
    assert.notInclude(text, '"Put"', "what does not matter is left out")
  }, TIMEOUT_MS)
})

/** The histories that catch mutants keep all promises without them. */
import { assert, it } from "@effect/vitest"
import { mutants } from "../mutants/all.ts"
import { shapeOf } from "../mutants/mutant.ts"
import { planOf, simulate } from "./simulate.ts"

const histories = new Map(mutants.flatMap((mutant) => {
  const shape = shapeOf(mutant)
  return (mutant.seeds ?? []).map((seed) =>
    [`seed ${seed} with ${shape.nodes} nodes and ${shape.steps} steps`, planOf(seed, shape)] as const
  )
}))

it.each([...histories])("%s", async (_, plan) => {
  assert.deepStrictEqual((await simulate(plan)).violations, [])
})

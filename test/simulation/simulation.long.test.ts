// Nightly only.
/** Regression histories: faults that were found once don't occur any more. */
import { assert, it } from "@effect/vitest"
import { simulate } from "./simulate.ts"
import { regressions } from "./seeds.ts"

it.each(regressions)("fixed bug: $what", async ({ what: _, ...plan }) => {
  assert.deepStrictEqual((await simulate(plan)).violations, [])
}, 240_000)

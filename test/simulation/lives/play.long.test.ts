// Nightly only.
/** Seeds of lives that have shown a fault. */
import { assert, it } from "@effect/vitest"
import { planOf } from "./plan.ts"
import { play } from "./play.ts"

it.each([70, 207, 216, 10506, 13461, 14071, 21306, 24451, 24647, 26495, 35166])(
  "the simulation of deletion and re-registration keeps all guarantees: seed %i",
  async (seed) => {
    assert.deepStrictEqual((await play(planOf(seed))).violations, [])
  }
)

/** The histories that catch mutants keep all promises without them. */
import { assert, it } from "@effect/vitest"
import { mutants } from "../mutants/all.ts"
import { SHAPE } from "../mutants/mutant.ts"
import { planOf as livesPlanOf } from "./lives/plan.ts"
import { play } from "./lives/play.ts"
import { planOf as roomPlanOf } from "./rooms/plan.ts"
import { simulate as simulateRoom } from "./rooms/simulate.ts"
import { planOf, type Result, simulate } from "./simulate.ts"

const histories = new Map<string, () => Promise<Result>>(
  mutants.flatMap((mutant) =>
    (mutant.seeds ?? []).map((seed) =>
      mutant.lives === true
        ? [`seed ${seed} of lives`, () => play(livesPlanOf(seed))] as const
        : mutant.rooms === true
        ? [`seed ${seed} of rooms`, () => simulateRoom(roomPlanOf(seed))] as const
        : [`seed ${seed} with ${SHAPE.nodes} nodes and ${SHAPE.steps} steps`, () =>
          simulate(planOf(seed, SHAPE))] as const
    )
  )
)

it.each([...histories])("%s", async (_, run) => {
  assert.deepStrictEqual((await run()).violations, [])
})

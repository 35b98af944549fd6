/** Collects what the checks of `/doctor` need, and runs them. */
import { Clock, Effect } from "effect"
import { differences, Membership } from "../../src/Membership.ts"
import { lookInside } from "../../src/inspection/inside.ts"
import { lastWarnings } from "../../src/util/log.ts"
import { diagnose, type Finding } from "./doctor.ts"
import { goingBack } from "./goingBack.ts"
import type { MetricsRefresh } from "./metrics.ts"

export const makeDiagnosis = (
  membership: Membership,
  refresh: MetricsRefresh
): Effect.Effect<ReadonlyArray<Finding>> => {
  const inside = lookInside(membership)
  return Effect.gen(function* () {
    return diagnose({
      self: yield* membership.self,
      members: yield* membership.members,
      replaced: yield* refresh.replaced,
      outside: inside?.outside(),
      conditions: yield* inside?.conditionsWithProblems ?? Effect.succeed([]),
      differences: yield* Effect.provideService(differences, Membership, membership),
      warnings: lastWarnings(),
      nowMs: yield* Clock.currentTimeMillis
    })
  })
}

/** The same with the check that reads the stores, which is too costly for each refresh of the page. */
export const makeFullDiagnosis = (
  membership: Membership,
  refresh: MetricsRefresh
): Effect.Effect<ReadonlyArray<Finding>> =>
  Effect.zipWith(
    makeDiagnosis(membership, refresh),
    lookInside(membership)?.marked ?? Effect.succeed([]),
    (found, marked) => [...found, ...goingBack(marked)],
    { concurrent: true }
  )

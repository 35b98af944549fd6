import { Effect } from "effect"
import type { TestCluster } from "@sworm/sworm/testing"

/** Repeats an effect until its result satisfies a condition. A stuck test reports the condition and the last result. */
export const until = <A, E>(
  cluster: Pick<TestCluster.Cluster<never>, "eventually">,
  effect: Effect.Effect<A, E>,
  condition: (result: A) => boolean
): Effect.Effect<A> =>
  cluster.eventually(Effect.filterOrFail(effect, condition, (result) => `${JSON.stringify(result)} for ${condition}`))

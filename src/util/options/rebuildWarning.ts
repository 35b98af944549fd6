/** Detects a layer that a program builds for each request, by mistake: each build is a new, empty cluster. */
import { Effect } from "effect"
import { warn } from "../log.ts"

/**
 * A warning is logged when a program has built the same layer this many times. Two builds are normal in a program that
 * retries or has two clusters.
 */
const WARN_AT_BUILDS = 3

/** Returns an effect that must run with each build of a layer, and that warns once if the builds are too many. */
export const makeRebuildWarning = (layer: string): Effect.Effect<void> => {
  let builds = 0
  return Effect.suspend(() =>
    ++builds === WARN_AT_BUILDS
      ? warn(
        `${layer} has been built ${builds} times in this program. Each build is a separate node, which knows nothing of what ` +
          "the others registered. If this happens for each request, build it once: const runtime = ManagedRuntime.make(App), " +
          "then runtime.runPromise(…). In tests, use TestCluster.run"
      )
      : Effect.void
  )
}

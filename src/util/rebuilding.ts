/** Detects a layer that a program builds for each request, by mistake: each build is a new, empty cluster. */
import { Effect } from "effect"
import { warn } from "./log.ts"

/** The number of builds that gives a warning: two are normal in a program that retries or has two clusters. */
const SUSPICIOUS = 3

/** To be run with each build of a layer. */
export const noticeRebuilding = (layer: string): Effect.Effect<void> => {
  let builds = 0
  return Effect.suspend(() =>
    ++builds === SUSPICIOUS
      ? warn(
        `${layer} has been built ${builds} times in this program. Each build is a separate node, which knows nothing of what ` +
          "the others registered. If this happens for each request, build it once: const runtime = ManagedRuntime.make(App), " +
          "then runtime.runPromise(…). In tests, use Memory.layerTest"
      )
      : Effect.void
  )
}

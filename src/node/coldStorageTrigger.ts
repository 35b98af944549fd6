/**
 * Reduces the registry's memory: moves names that haven't changed recently to cold storage, and frees dropped entries.
 */
import { Effect } from "effect"
import type { CoreParts } from "./coreParts.ts"

/**
 * Returns a function that starts moving unchanged names to the registry's cold storage. The first batch runs
 * synchronously, and further batches run in the background, yielding between them.
 */
export const makeColdStorageTrigger = ({ directory, fork, sections }: CoreParts): () => void => {
  let isCooling = false
  /** Runs one batch, and returns whether more work remains. */
  const runBatch = (): boolean => {
    const isDiscarding = sections.replica.runCleanupBatch() || sections.replica.compactCold()
    return directory.cool() || isDiscarding
  }
  const remainingBatches = Effect.repeat(Effect.andThen(Effect.yieldNow, Effect.sync(runBatch)), {
    until: (hasMore) => !hasMore
  })
  return () => {
    if (isCooling || !runBatch()) return
    isCooling = true
    fork(Effect.andThen(remainingBatches, Effect.sync(() => void (isCooling = false))))
  }
}

/** Keeps the registry small: moves resting names to cold storage, and frees the memory of dropped entries. */
import { Effect } from "effect"
import type { CoreParts } from "./parts.ts"

/** Returns the function that begins a pass. It does one batch at once and the others in the background, with breaks. */
export const makeCool = ({ directory, fork, sections }: CoreParts): () => void => {
  let isCooling = false
  /** Returns whether more is due. */
  const batch = (): boolean => {
    const isDiscarding = sections.replica.discardMore() || sections.replica.compactCold()
    return directory.cool() || isDiscarding
  }
  const batches = Effect.repeat(Effect.andThen(Effect.yieldNow, Effect.sync(batch)), { until: (isMore) => !isMore })
  return () => {
    if (isCooling || !batch()) return
    isCooling = true
    fork(Effect.andThen(batches, Effect.sync(() => void (isCooling = false))))
  }
}

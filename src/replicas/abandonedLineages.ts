/** Keeps a state that was given up as lost from replacing the state with which its process has continued. */
import type { Core } from "../node/core.ts"
import type { Claim } from "../protocol/rules/claims.ts"
import type { Snapshot } from "../protocol/rules/snapshots.ts"

/**
 * Whether a fenced sworm has continued without the lineage of a snapshot, and may have acknowledged changes since. The
 * older lineage would win a merge, unless the type has `resolveConflict`. `top` is the highest claim of the process.
 */
export const isAbandoned = (core: Core, sworm: string, top: Claim | undefined, snapshot: Snapshot): boolean => {
  const hosted = core.parts.processes.hosted(sworm)
  return top?.extras?.replicas !== undefined && snapshot.isComplete && snapshot.continuity < top.continuity &&
    hosted !== undefined && core.quorum.needsCheck(hosted) &&
    hosted.types.get(snapshot.type)?.implementation?.resolveConflict === undefined
}

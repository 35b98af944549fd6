/**
 * Decides whether a failover has found a process's state, and which nodes may have that state otherwise
 * (`test/model/cutOffStates.ts`). A process acknowledges a change only after the replicas in its claim have the change,
 * so a snapshot that is older than that list is from a former replica, and lacks acknowledged changes.
 */
import { type NameView, type Replicas, union } from "./claims.ts"
import type { SectionId } from "./ids.ts"
import { isNewer, type SnapshotId } from "./snapshots.ts"

/**
 * Returns the nodes that may have a newer state than the snapshots in `found`: the instances since the latest list of
 * replicas, and the nodes in that list. The result is empty if the state was found, or if none was ever replicated.
 */
export const keepersOfMissingState = (
  { claims, deletedEpoch }: Pick<NameView, "claims" | "deletedEpoch">,
  found: ReadonlyArray<SnapshotId>
): ReadonlyArray<SectionId> => {
  // The claims of an earlier lineage are skipped, since the process has already continued without their state.
  const lineage = claims.filter(({ claim }) => claim.continuity === claims[0]!.claim.continuity)
  const latest = lineage.reduce<Replicas | undefined>((newest, { claim: { extras } }) => {
    const listed = extras?.replicas
    return listed !== undefined && (newest === undefined || isNewer(listed, newest)) ? listed : newest
  }, undefined)
  if (latest === undefined || latest.epoch <= deletedEpoch || found.some((one) => !isNewer(latest, one))) return []
  const instances = lineage.filter(({ claim }) => claim.epoch >= latest.epoch)
  return union(instances.map(({ section }) => section), latest.nodes)
}

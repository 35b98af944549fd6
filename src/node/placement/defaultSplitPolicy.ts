/** Decides which side of a network partition runs a sworm whose placement doesn't say so. */
import type { Hosted, HostedType } from "../../model/hosted/hostedSworm.ts"
import type { Placement } from "../../Placement.ts"
import { majority } from "../../protocol/rules/majority.ts"

const hasChosen = ({ keepsAllSides, quorum = 0, survives }: Placement): boolean =>
  keepsAllSides === true || quorum > 0 || survives !== undefined

/**
 * Whether two instances could both acknowledge changes of which only one side's would remain. A type without replicas
 * either has a store that rejects one of the instances, or accepts losses.
 */
const couldLoseChanges = ({ implementation, options: { snapshot } }: HostedType): boolean =>
  snapshot?.everyMs === 0 && snapshot.replicas > 0 && implementation?.resolveConflict === undefined

/**
 * Lets only the majority run a sworm that two sides must not run at the same time. The placement keeps its name,
 * because it selects the same nodes.
 */
export const withDefaultSplitPolicy = (hosted: Hosted): Hosted => {
  const { isExclusive = false, placement, types } = hosted
  if (hasChosen(placement) || !(isExclusive || types.values().some(couldLoseChanges))) return hosted
  return { ...hosted, placement: { ...placement, survives: majority } }
}

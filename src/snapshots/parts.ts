/** Builds the parts that keep and restore states. `Stored.onRefusal` reports the snapshots that the store refuses. */
import type { Core } from "../node/core.ts"
import { SnapshotTable } from "../protocol/rules/snapshots.ts"
import type { SnapshotStore } from "../SnapshotStore.ts"
import { SnapshotKeeper } from "./keptForOthers.ts"
import { Snapshots } from "./ownSnapshots.ts"
import { Recall } from "./recall.ts"
import type { IsFinal } from "./removals.ts"
import { makeSetAside } from "./setAside.ts"
import { Stored } from "./stored.ts"

export interface SnapshotParts {
  readonly stored: Stored
  readonly recall: Recall
  readonly keeper: SnapshotKeeper
  readonly snapshots: Snapshots
}

export const makeSnapshots = (
  core: Core,
  store: SnapshotStore | undefined,
  { storedEnds }: { readonly storedEnds: { readonly isFinal: IsFinal } }
): SnapshotParts => {
  const table = new SnapshotTable(core.parts.options.snapshotBytes)
  const stored = new Stored(core, store, (...end) => storedEnds.isFinal(...end))
  const recall = new Recall(core, table, stored, makeSetAside(store, stored))
  return {
    stored,
    recall,
    keeper: new SnapshotKeeper(core, table, (sworm, name, unmerged) => recall.takeIn(sworm, name, unmerged)),
    snapshots: new Snapshots(core, stored, table, (...merge) => recall.mergeStored(...merge))
  }
}

/** Builds the parts that keep and restore states. `Stored.onRefusal` reports the snapshots that the store refuses. */
import type { Core } from "../node/core.ts"
import { SnapshotTable } from "../protocol/rules/snapshots.ts"
import type { SnapshotStore } from "../SnapshotStore.ts"
import { Gathering } from "./gathering.ts"
import { SnapshotKeeper } from "./keptForOthers.ts"
import { Snapshots } from "./ownSnapshots.ts"
import { Recall } from "./recall.ts"
import type { FinalEpoch } from "./removals.ts"
import { makeSetAside } from "./setAside.ts"
import { SnapshotMerger } from "./snapshotMerger.ts"
import { Stored } from "./stored.ts"

export interface SnapshotParts {
  readonly stored: Stored
  readonly recall: Recall
  readonly merger: SnapshotMerger
  readonly keeper: SnapshotKeeper
  readonly snapshots: Snapshots
}

export const makeSnapshots = (
  core: Core,
  store: SnapshotStore | undefined,
  { storedEnds }: { readonly storedEnds: { readonly finalEpoch: FinalEpoch } }
): SnapshotParts => {
  const table = new SnapshotTable(core.parts.options.snapshotBytes)
  const stored = new Stored(core, store, (...end) => storedEnds.finalEpoch(...end))
  const gathering = new Gathering(core, table, stored)
  const merger = new SnapshotMerger(core, table, gathering)
  return {
    stored,
    recall: new Recall(core, gathering, stored, makeSetAside(store, stored)),
    merger,
    keeper: new SnapshotKeeper(core, table, (sworm, name, unmerged) => merger.takeIn(sworm, name, unmerged)),
    snapshots: new Snapshots(core, stored, table, (...merge) => merger.mergeStored(...merge))
  }
}

/** Builds the parts that replicate, store and restore states. */
import type { SnapshotStore } from "../../SnapshotStore.ts"
import type { Core } from "../../node/core.ts"
import { SnapshotTable } from "../../protocol/rules/snapshots.ts"
import { FinalStates } from "./finalStates.ts"
import { HeldReplicas } from "./heldReplicas.ts"
import { SnapshotReplication } from "./replication.ts"
import { RowStore } from "./rowStore.ts"
import { SnapshotCollector } from "./snapshotCollector.ts"
import { SnapshotMerger } from "./snapshotMerger.ts"
import { StateRestorer } from "./stateRestorer.ts"
import { StoreSharing } from "./storeSharing.ts"
import { Sweeper } from "./sweeper.ts"

export interface SnapshotParts {
  /**
   * Reads and writes the rows of processes in the snapshot store. The value is `undefined` if the node has no such
   * store.
   */
  readonly rows: RowStore | undefined
  readonly sweeper: Sweeper | undefined
  readonly sharing: StoreSharing
  readonly finalStates: FinalStates
  readonly collector: SnapshotCollector
  readonly restorer: StateRestorer
  readonly merger: SnapshotMerger
  readonly heldReplicas: HeldReplicas
  readonly replication: SnapshotReplication
}

export const makeSnapshots = (core: Core, store: SnapshotStore | undefined): SnapshotParts => {
  const table = new SnapshotTable(core.parts.options.snapshotBytes)
  const rows = store && new RowStore(core, store)
  const sharing = new StoreSharing(core, rows)
  const finalStates = new FinalStates(core, table)
  const collector = new SnapshotCollector(core, table, finalStates, rows)
  const merger = new SnapshotMerger(core, finalStates, collector, sharing, rows)
  return {
    rows,
    sweeper: rows && new Sweeper(core, rows),
    sharing,
    finalStates,
    collector,
    restorer: new StateRestorer(core, collector, sharing, rows),
    merger,
    heldReplicas: new HeldReplicas(
      core,
      table,
      (sworm, name, unmerged) => merger.mergeDeadDuplicate(sworm, name, unmerged)
    ),
    replication: new SnapshotReplication(core, sharing)
  }
}

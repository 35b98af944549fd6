/**
 * The kind of process that lives in memory (`kinds/kind.ts`). The truth is the running instance. If its type has the
 * option `snapshot`, other nodes hold replicas of its state. Nothing here uses a store.
 */
import { Exit } from "effect"
import type { Exits } from "../kinds/exits.ts"
import type { Kind } from "../kinds/kind.ts"
import { declineForSpentKeys } from "../kinds/startCommand.ts"
import type { Core } from "../node/core.ts"
import { onlyInMemory } from "../node/placement/durableHosts.ts"
import { tryAgain } from "../node/retries.ts"
import type { SnapshotQueue } from "../process/state/snapshotQueue.ts"
import { SnapshotTable } from "../protocol/rules/snapshots.ts"
import { spentHashesIn } from "../protocol/rules/spentKeys.ts"
import { Unavailable } from "../SwormError.ts"
import { FinalStates } from "./finalStates.ts"
import { Heirs } from "./heirs.ts"
import { HeldReplicas } from "./heldReplicas.ts"
import { OrphanedSnapshots } from "./orphanedSnapshots.ts"
import { ReplicaCommitter } from "./replicaCommitter.ts"
import { ReplicaRoom, snapshotBytesOf } from "./replicaRoom.ts"
import { SnapshotReplication } from "./replication.ts"
import { SnapshotCollector } from "./snapshotCollector.ts"
import { SnapshotMerger } from "./snapshotMerger.ts"
import { SnapshotSender } from "./snapshotSender.ts"
import { StateMerges } from "./stateMerges.ts"
import { StateRestorer } from "./stateRestorer.ts"

/** The kind in memory, with the parts that listen to the events of the node. */
export interface InMemoryParts {
  readonly kind: Kind
  readonly collector: SnapshotCollector
  readonly heldReplicas: HeldReplicas
  readonly replication: SnapshotReplication
  readonly replicaRoom: ReplicaRoom
}

export const makeInMemory = (core: Core, exits: Exits, snapshotQueue: SnapshotQueue): InMemoryParts => {
  const { nameLocks, parts: { directory, node, requests } } = core
  const table = new SnapshotTable(snapshotBytesOf(core))
  const sender = new SnapshotSender(requests, core.parts.options.deltaBytes)
  const room = new ReplicaRoom(core, table)
  const heirs = new Heirs(core)
  const finalStates = new FinalStates(core, table, sender, heirs)
  const collector = new SnapshotCollector(core, table, finalStates, heirs)
  const merger = new SnapshotMerger(core, exits, collector)
  const orphaned = new OrphanedSnapshots(core, table, sender)
  const heldReplicas = new HeldReplicas(
    core,
    { table, orphaned, room },
    (...unmerged) => merger.mergeDeadDuplicate(...unmerged)
  )
  const replication = new SnapshotReplication(core, sender, room)

  const begin: Kind["begin"] = (command, steps) => {
    const { isForKey, name, sworm } = command.registration
    // Once the sworm has had a durable host, the name may belong to a sleeping process, which only such a host can
    // find.
    if (directory.isStored(sworm)) {
      const error = new Unavailable({ operation: `register "${name}"`, detail: onlyInMemory(sworm) })
      return directory.hasDurableHost(sworm) ? tryAgain : Exit.fail(error)
    }
    const hasSpentKeys = isForKey === true && spentHashesIn(directory.view(sworm, name).deletedIds).length > 0
    const start = () =>
      steps.awaitAcceptance(
        steps.refusal(command) ?? (hasSpentKeys ? declineForSpentKeys(command, node.id) : room.refusal(command)) ??
          steps.initialize(command, undefined, steps.publish)
      )
    return nameLocks.run(sworm, name, start) ?? tryAgain
  }
  const kind: Kind = {
    begin,
    commit: new ReplicaCommitter(core, replication, snapshotQueue),
    restore: new StateRestorer(core, collector),
    conflicts: new StateMerges(core, merger),
    exit: finalStates,
    end: undefined
  }
  return { kind, collector, heldReplicas, replication, replicaRoom: room }
}

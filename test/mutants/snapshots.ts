/** Faults in snapshots: no acknowledged change is lost with a node, and no ended state returns. */
import { edit, type Mutant } from "./mutant.ts"

const table = "src/protocol/rules/snapshots.ts"
const when = "src/process/state/processSnapshots.ts"
const where = "src/replicas/replication.ts"
const recall = "src/replicas/stateRestorer.ts"
const catchUp = "test/engine/kinds/snapshots/outdatedState.long.test.ts"
const ancestry = "test/engine/kinds/snapshots/stateAncestry.long.test.ts"
const tests = "test/engine/kinds/snapshots/snapshots.long.test.ts"

export const snapshotMutants: ReadonlyArray<Mutant> = [
  {
    id: "snapshot-no-promise",
    what: "a replica accepts snapshots of a copy after another has taken over",
    rule: "H23",
    edits: edit(
      table,
      '    if (entry !== undefined && snapshot.epoch < entry.promised) return "stale"\n',
      ""
    ),
    test: [
      "test/protocol/snapshots.test.ts",
      "rejects snapshots below the epoch that it has promised, which only rises"
    ]
  },
  {
    id: "unlisted-replica-not-awaited",
    what: "a failover waits only a second for a replica that the claim doesn't list yet",
    rule: "H23",
    edits: edit(
      "src/replicas/replicaRequests.ts",
      "Math.max(MIN_SILENCE_MS, this.#core.parts.members.backstopMs)",
      "1000"
    ),
    test: ["test/engine/kinds/snapshots/unlistedReplica.test.ts", "waits for a stalled replica"]
  },
  {
    id: "snapshot-newest-only",
    what: "only the newest snapshot of both sides of a split counts",
    rule: "H23, R7",
    edits: edit(
      table,
      "    if (before === undefined || isNewer(snapshot, before)) newest.set(snapshot.holder, snapshot)",
      "    if (newest.size === 0 || (before !== undefined && isNewer(snapshot, before))) newest.set(snapshot.holder, snapshot)"
    ),
    test: ["test/protocol/snapshots.test.ts", "are the newest snapshots of the instances that no other state includes"]
  },
  {
    id: "answer-before-kept",
    what: "a call is answered before its state is stored",
    rule: "H23",
    edits: edit(when, "this.isAtomic ? new TurnCommits", "this.plan.everyMs < 0 ? new TurnCommits"),
    test: [tests, "survives the loss of one node after the other, with everything acknowledged"]
  },
  {
    id: "snapshot-not-kept-anew",
    what: "a lost replica isn't replaced",
    rule: "H23",
    edits: edit(
      where,
      "      this.resendIfReplicasChanged(process, listedNodes, process.snapshots.packed.byteLength)\n",
      ""
    ),
    test: [tests, "gets a new replica when one is lost, without any call"]
  },
  {
    id: "kept-by-whom-it-was",
    what: "the choice of replicas ignores members that have changed while a state was being sent",
    rule: "H23",
    edits: edit(
      "src/replicas/replicaCommitter.ts",
      "    this.#replication.resendIfReplicasChanged(process, replicas, bytes)\n",
      ""
    ),
    test: [
      "test/engine/kinds/snapshots/promises.long.test.ts",
      "has one instance, with its state, after the partition heals"
    ]
  },
  {
    id: "ended-comes-back",
    what: "a replica keeps the state of an ended name, and returns it to the next registration",
    rule: "H23, R2",
    edits: [
      {
        file: recall,
        find: "epoch > deletedEpoch && type",
        replace: "type"
      },
      {
        file: "src/replicas/heldReplicas.ts",
        find: "    if (topClaim === undefined) return this.table.drop(key)\n",
        replace: "    if (topClaim === undefined) return\n"
      },
      { file: "src/replicas/heldReplicas.ts", find: "heldSnapshot.epoch <= view.deletedEpoch ||", replace: "" }
    ],
    test: [tests, "is deleted with its registration: a new one starts from its args"]
  },
  {
    id: "floors-not-moved",
    what: "a move doesn't transfer the callers' floors",
    rule: "R6, H21",
    edits: edit(
      "src/process/image/dedupTable.ts",
      "  for (const [caller, watermark] of watermarks) dispatch.calls.raiseWatermark(caller, watermark)\n",
      ""
    ),
    test: ["test/engine/registry/onceOnly.long.test.ts", "executed after one or two moves"]
  },
  {
    id: "state-not-retained",
    what: "the source of a move drops the state before the target serves",
    rule: "R6",
    edits: edit("src/handoff/source.ts", "withState ? packImage(", "false ? packImage("),
    test: ["test/engine/handoff/lossAtEachStep.long.test.ts", "is lost at any step of a move"]
  },
  {
    id: "debts-not-settled",
    what: "acknowledged changes of a copy that was lost after a split aren't requested from its replicas",
    rule: "H23, R7",
    edits: [
      { file: "src/supervisor/reconciler.ts", find: "      else this.#catchUp(slot)\n", replace: "" },
      { file: "src/replicas/heldReplicas.ts", find: "        this.#notifySoon(slot)\n", replace: "" }
    ],
    test: ["test/engine/kinds/snapshots/faults.long.test.ts", "supplies"]
  },
  {
    id: "orphans-not-copied",
    what: "the snapshot of a process without an instance gets no further replica",
    rule: "R4",
    edits: edit(
      "src/replicas/heldReplicas.ts",
      "if (isOrphan) this.#orphaned.add",
      "if (false) this.#orphaned.add"
    ),
    test: ["test/engine/kinds/snapshots/orphanedSnapshots.long.test.ts", "survives the loss of all nodes"]
  },
  {
    id: "spare-copy-stays",
    what: "a spare copy stays, and becomes outdated, after the process's node has returned",
    rule: "H23",
    edits: edit("src/replicas/heldReplicas.ts", "this.table.isSpare(heldSnapshot)", "false"),
    test: ["test/engine/kinds/snapshots/orphanedSnapshots.long.test.ts", "The spare copies are dropped"]
  },
  {
    id: "nothing-found-is-all",
    what: "the lack of a state at one epoch counts for earlier epochs, too",
    rule: "H23, R7",
    edits: edit("src/protocol/rules/snapshots.ts", "(including.seq > 0 || seq === 0)", "including.seq >= 0"),
    test: ["test/protocol/snapshots.test.ts", "covers nothing of an instance without a snapshot, and says"]
  },
  {
    id: "debts-not-paid-here",
    what: "a node that now runs the name doesn't merge the lost copy's state that it has stored itself",
    rule: "H23, R7",
    edits: edit(
      "src/replicas/heldReplicas.ts",
      "? Effect.suspend(() => this.#mergeSnapshot(sworm, name, unmerged))",
      "? Effect.void"
    ),
    test: [
      "test/engine/kinds/snapshots/faults.long.test.ts",
      "for a failover even if it was declared dead when the state was requested"
    ]
  },
  {
    id: "outdated-copy-overwrites",
    what: "a copy whose epoch has risen overwrites the stored changes of another copy",
    rule: "H23",
    edits: edit(
      "src/protocol/rules/rows.ts",
      '? "overwrite" : "restart"',
      '? "overwrite" : "overwrite"'
    ),
    test: [catchUp, "a restarted, outdated instance loads"]
  },
  {
    id: "moved-copy-not-checked",
    what: "the target of a move trusts that its source was not outdated",
    rule: "H23",
    edits: edit(
      "src/durable/commit/rowWriter.ts",
      "version, isReset }",
      'version, isReset: isReset || snapshots!.row!.status === "unread" }'
    ),
    test: ["test/engine/durable/commit/rejections.test.ts", "that its source has missed"]
  },
  {
    id: "moved-on-before-stored",
    what: "a copy moves on before its first snapshot, and its target takes an earlier state for a later one",
    rule: "H23",
    edits: edit("src/process/lifecycle/lifecycle.ts", "snapshots.isFirstWriteDue", "false"),
    test: [ancestry, "than a snapshot's history records"]
  },
  {
    id: "move-drops-ancestry",
    what: "the target of a move learns only of the ancestors that the claim lists",
    rule: "H23",
    edits: edit("src/handoff/target.ts", ", offered.unlistedAncestry", ""),
    test: [ancestry, "random moves and failing writes"]
  },
  {
    id: "conflict-drops-ancestry",
    what: "the survivor of a conflict learns only of the ancestors that the loser's claim lists",
    rule: "H23",
    edits: edit("src/replicas/stateMerges.ts", '"mine", unlistedAncestry)', '"mine", undefined)'),
    test: [ancestry, "loses a conflict"]
  },
  {
    id: "answers-without-state",
    what: "a failover repeats answers of a snapshot whose state it has dropped",
    rule: "H23",
    edits: edit(
      "src/kinds/restoredState.ts",
      "includesResponses: included.includes(snapshot)",
      "includesResponses: true"
    ),
    test: ["test/engine/kinds/snapshots/restoredState.test.ts", "only the responses"]
  }
]

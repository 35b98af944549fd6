/** Faults in how stored states are read before they are replaced, removed when their names end, and reported. */
import { edit, type Mutant } from "./mutant.ts"

const ended = "test/engine/process/turns/ended.long.test.ts"
const finalEnds = "test/adapters/etcd/finalDeletions.long.test.ts"
const registeredAgain = "test/engine/process/turns/registeredAgain.long.test.ts"
const reported = "test/engine/process/turns/reported.long.test.ts"
const secondCluster = "test/engine/process/turns/secondCluster.long.test.ts"
const undecodable = "test/engine/process/turns/undecodable.long.test.ts"
const unreadStore = "test/engine/process/turns/unreadStore.long.test.ts"

export const storedMutants: ReadonlyArray<Mutant> = [
  {
    id: "row-timers-lost-by-reset",
    what: "a reset takes the timers of a lost node's claim",
    rule: "timers",
    edits: edit("src/supervisor/takeover.ts", "withTimersOfRow(stored?.row, from)", "from"),
    test: ["test/engine/storage/lives/timers.long.test.ts", "the reset of an unreadable state"]
  },
  {
    id: "row-timers-lost-by-refusal",
    what: "a refused alias takes the timers back",
    rule: "timers",
    edits: edit("src/membership/strict/sections.ts", "{ timers: extras?.timers ?? [] }", "{}"),
    test: ["test/engine/storage/lives/rejectedAliases.test.ts", "doesn't change the timers of its process"]
  },
  {
    id: "row-timers-hide-refusal",
    what: "a claim with deferred timers keeps a refused alias",
    rule: "timers",
    edits: edit("src/node/ownClaims.ts", "deferredEntry.written === written", "true"),
    test: ["test/engine/storage/lives/rejectedAliases.test.ts", "exists once it is acknowledged"]
  },
  {
    id: "row-timers-lost-by-deploy",
    what: "a type without snapshots takes the timers of a lost node's claim",
    rule: "timers",
    edits: edit("src/supervisor/takeover.ts", "this.#readTimersFromRow(slot, decision.from)", "undefined"),
    test: ["test/engine/storage/lives/timers.long.test.ts", "a deploy without snapshots"]
  },
  {
    id: "row-timers-left-behind",
    what: "the timers of an earlier copy's row come back",
    rule: "timers",
    edits: edit("src/storage/commit/rowTimers.ts", "row.epoch >= (record?.epoch ?? 0)", "true"),
    test: ["test/engine/storage/lives/timers.long.test.ts", "instance has run without snapshots"]
  },
  {
    id: "row-timers-record-overdue",
    what: "the record of a postponed timer stays overdue",
    rule: "timers",
    edits: edit("src/storage/commit/rowTimers.ts", "recordedTimerMs < dueMs", "false"),
    test: ["test/engine/storage/lives/timers.long.test.ts", "time gets earlier or has passed"]
  },
  {
    id: "remembered-entry-stale",
    what: "a commit leaves the remembered entries as they were",
    rule: "collections",
    edits: edit("src/storage/commit/rowWriter.ts", "committed.head, items)", "committed.head, [])"),
    test: ["test/engine/storage/data/remembered.test.ts", "it be stored by group commits"]
  },
  {
    id: "remembered-entry-goes-back",
    what: "a reader gets a remembered entry after a newer one from the store",
    rule: "collections",
    edits: edit("src/process/state/processCollections.ts", " || mayHaveReadNewerCommit", ""),
    test: ["test/engine/storage/data/remembered.test.ts", "than it has seen in the store"]
  },
  {
    id: "later-run-known",
    what: "a node that has restarted behind a partition counts as its earlier run, which has left",
    rule: "rule 1",
    edits: edit("src/storage/snapshots/formerHolders.ts", "?? -Infinity) < bootOf(section)", "?? -Infinity) < 0"),
    test: [secondCluster, "conditional writes"]
  },
  {
    id: "marker-not-inherited",
    what: "the end of a second registration lets a copy of the first one write again",
    rule: "rule 1",
    edits: edit("src/protocol/rules/rows.ts", "union(before.ended, registrations,", "union(registrations,"),
    test: ["test/protocol/rows.test.ts", "the last eight registrations"]
  },
  {
    id: "late-end-removes",
    what: "the late end of a registration removes the state of the next one",
    rule: "rule 1",
    edits: edit("src/storage/names/storedDeletions.ts", "return record?.claim === undefined ?", "return true ?"),
    test: [registeredAgain, "if the other side restarts the earlier"]
  },
  {
    id: "late-expiry-in-backend",
    what: "an expiry that a strict backend never got ends the lease of the next owner",
    rule: "rule 1",
    edits: edit("src/membership/strict/sections.ts", 'reason === "LeaseExpired" || ', ""),
    test: [finalEnds, "the next owner renews"]
  },
  {
    id: "late-expiry-in-record",
    what: "an expiry that reaches the record after a failover ends the name",
    rule: "rule 1",
    edits: edit("src/protocol/rules/durableNames.ts", "before.claim.epoch > deletedEpoch", "false"),
    test: [finalEnds, "the next owner renews"]
  },
  {
    id: "renewal-judged-by-other-name",
    what: "a renewal fails because of the node's last write for another name",
    rule: "H28",
    edits: edit("src/node/ownClaims.ts", "return this.versionWith(sworm, name)", "return this.#version"),
    test: ["test/adapters/etcd/deletedNames.test.ts", "hold up renewals"]
  },
  {
    id: "outdated-end-leaves-state",
    what: "the state stays if an outdated copy ends the name",
    rule: "rule 1",
    edits: edit("src/storage/names/storedDeletions.ts", "Math.max(epoch, record?.epoch ?? 0)", "epoch"),
    test: [secondCluster, "a deletion by an outdated instance"]
  },
  {
    id: "slow-conflict-divides-image",
    what: "after a long conflict, a state arrives without its answers, timers and sends",
    rule: "rule 1",
    edits: edit("src/supervisor/conflictResolver.ts", "return process.isAtomic ||", "return"),
    test: ["test/engine/process/turns/slowConflict.long.test.ts", "takes most of settleTimeout"]
  },
  {
    id: "late-end-hides",
    what: "the late end of a registration makes the state of the next one invalid",
    rule: "rule 1",
    edits: edit(
      "src/storage/snapshots/stateRestorer.ts",
      "!isRowDeletedByTombstones(stored, view) || isLineageClaimed(candidate)",
      "candidate.epoch > view.deletedEpoch"
    ),
    test: [registeredAgain, "if the other side restarts the earlier"]
  },
  {
    id: "ended-copy-overwrites",
    what: "a copy of an ended registration overwrites the state of the next one",
    rule: "rule 1",
    edits: edit(
      "src/protocol/rules/rows.ts",
      'instance.registrations)) return "end"',
      'instance.registrations)) return "replace"'
    ),
    test: ["test/protocol/rows.long.test.ts", "nothing is lost or revived"]
  },
  {
    id: "repeated-register-unstored",
    what: "a repeated registration returns before its record is stored",
    rule: "rule 1",
    edits: edit("src/registry/register.ts", "pending.attempts++ === 0", "pending.attempts++ >= 0"),
    test: [secondCluster, "returns only once it is stored"]
  },
  {
    id: "damaged-file-missing",
    what: "a file with a wrong checksum counts as missing",
    rule: "rule 1",
    edits: edit(
      "adapters/snapshots/store.ts",
      "() => snapshots.get(sworm, name))",
      "() => snapshots.get(sworm, name).catch(() => undefined))"
    ),
    test: [undecodable, "waits until the file is restored"]
  },
  {
    id: "undecodable-overwritten",
    what: "a copy goes on without a state that it needs and can't decode",
    rule: "rule 1",
    edits: edit(
      "src/storage/snapshots/snapshotMerger.ts",
      "    if (decodingFailure !== undefined) return decodingFailure\n",
      ""
    ),
    test: [undecodable, "is merged by a node that can decode it"]
  },
  {
    id: "replica-overwrites-store",
    what: "a copy that has started from a replica replaces a newer row",
    rule: "rule 1",
    edits: edit("src/storage/commit/conflictResolution.ts", "|| isReset", "|| isReset || !cursor.hasOrigin"),
    test: [unreadStore, "picks up a newer stored state"]
  },
  {
    id: "registered-state-as-other",
    what: "the state from which a name was registered counts as that of another copy",
    rule: "rule 1",
    edits: edit("src/registry/start.ts", "process?.snapshots?.ancestry.recordMerge(restored.after, true)", "void 0"),
    test: [unreadStore, "keeps its changes if the store has only"]
  },
  {
    id: "unsent-state-dropped",
    what: "the snapshots of a copy that can't send its state are dropped",
    rule: "rule 1",
    edits: edit(
      "src/supervisor/conflictMerger.ts",
      "      if (mergeLastSnapshot !== undefined) return Effect.as(mergeLastSnapshot, RETRY_LATER_REPLY)\n",
      ""
    ),
    test: [reported, "has its last snapshot merged"]
  },
  {
    id: "late-write-after-end",
    what: "a write that is under way brings the state of an ended name back",
    rule: "R2",
    edits: edit(
      "src/storage/commit/rowEraser.ts",
      "if (!this.#rows.isFenced && snapshots?.row.isInDoubt === true)",
      "if (false)"
    ),
    test: [ended, "does not bring the state back"]
  },
  {
    id: "end-without-marker",
    what: "the removal of a state lets a copy behind a partition write",
    rule: "R2",
    edits: edit("src/storage/commit/rowEraser.ts", "if (mayRunElsewhere && ", "if (false && "),
    test: [ended, "acknowledges nothing after the deletion"]
  },
  {
    id: "removal-not-awaited",
    what: "a name is registered again while its state is being removed",
    rule: "R2",
    edits: edit(
      "src/storage/commit/rowEraser.ts",
      "this.#core.closingProcesses.hold(pending.sworm, pending.name, ",
      "this.#core.parts.fork("
    ),
    test: [ended, "a slow removal of its state deletes no"]
  },
  {
    id: "removal-not-retried",
    what: "a state stays if the store is away when its name ends",
    rule: "R2",
    edits: edit("src/storage/commit/rowEraser.ts", "if (!isErased) this.#scheduleRetry(nextAttempt, pauseMs)", ""),
    test: [ended, "during a store outage"]
  },
  {
    id: "ended-state-inherited",
    what: "a registration leaves the state of the one before in the store",
    rule: "R2",
    edits: edit(
      "src/storage/snapshots/stateRestorer.ts",
      "erase(this.#core, rows, process, end, freshStart.base)",
      "Effect.undefined"
    ),
    test: [ended, "the next registration of a durable name"]
  },
  {
    id: "timer-dropped-silently",
    what: "a conflict drops a timer without a report",
    rule: "reports",
    edits: edit(
      "src/storage/snapshots/droppedStates.ts",
      "for (const timer of timers)",
      "for (const timer of timers.slice(0, 0))"
    ),
    test: [reported, "reports each dropped timer once"]
  },
  {
    id: "unreachable-called-lost",
    what: "a state behind a partition is reported as lost",
    rule: "reports",
    edits: edit(
      "src/supervisor/unreachableStates.ts",
      "if (unreachableHolders.length === 0)",
      "if (unreachableHolders.length >= 0)"
    ),
    test: [reported, "is reported as unreachable"]
  },
  {
    id: "leaving-calls-stored-lost",
    what: "a leaving node counts a state that the store has as lost",
    rule: "reports",
    edits: edit(
      "src/storage/snapshots/stateLoss.ts",
      " || (isAtomic && stored === undefined)",
      ""
    ),
    test: ["test/simulation/programs/regressions.long.test.ts", "stores each turn and has had none"]
  },
  {
    id: "sleeping-alias-taken",
    what: "an alias is given without asking the name store",
    rule: "R1",
    edits: edit(
      "src/registry/registrar.ts",
      "spec !== undefined || !this.#core.parts.directory.isStored(sworm)",
      "true"
    ),
    test: ["test/engine/storage/names/asleepOrAwake.test.ts", "keeps its alias"]
  }
]

/** Faults in the rules of stored data: docs/guarantees.md numbers them. */
import { edit, type Mutant } from "./mutant.ts"

const commits = "src/process/state/processSnapshots.ts"
const listsOtherClaim = edit(
  "src/supervisor/outdatedInstances.ts",
  "merged: claim.merged",
  "merged: [...claim.merged, `${epoch}/${holder}`]"
)
const ancestry = "src/process/state/stateAncestry.ts"
const timed = "src/process/timers/timerScheduler.ts"
const recall = "src/storage/snapshots/stateRestorer.ts"
const orders = "test/engine/process/turns/orders.long.test.ts"
const atomic = "test/engine/process/turns/atomic.long.test.ts"
const undone = "test/engine/process/turns/rollbacks.test.ts"
const outdated = "test/engine/process/turns/outdated.long.test.ts"
const failingTimers = "test/engine/process/turns/failingTimers.long.test.ts"
const timers = "test/engine/process/turns/timers.long.test.ts"

const withoutUndo = edit(commits, "isRolledBack: storage.hasStore", "isRolledBack: false")

export const turnMutants: ReadonlyArray<Mutant> = [
  {
    id: "cron-set-again-skips",
    what: "setting the same schedule again drops a run that is due",
    rule: "rule 4",
    edits: edit("src/process/timers/timerScheduler.ts", "timer.cron !== undefined &&", "false &&"),
    test: ["test/engine/process/turns/cron.long.test.ts", "sets the same schedule"]
  },
  {
    id: "replaced-payload-fires",
    what: "a timer that is replaced for the same time fires with its old payload",
    rule: "rule 4",
    edits: edit(
      "src/protocol/rules/timers.ts",
      "a.atMs === b.atMs && isSameMessage(a, b)",
      "a.atMs === b.atMs && userTimerId(a) === userTimerId(b)"
    ),
    test: ["test/engine/process/turns/replacedTimers.long.test.ts", "a timer with the same due time"]
  },
  {
    id: "init-misses-timers",
    what: "`dueAt` in `init` misses the timers of the earlier claim",
    rule: "rule 4",
    edits: edit(
      "src/process/timers/timerScheduler.ts",
      "List.onePerId(isReadOnly ?",
      'List.onePerId(this.process.status === "starting" ? [] : isReadOnly ?'
    ),
    test: ["test/engine/process/turns/cron.long.test.ts", "is known to init"]
  },
  {
    id: "read-shows-unstored-timer",
    what: "`dueAt` in a read shows the changes of a running turn",
    rule: "rule 3",
    edits: edit("src/process/timers/timerScheduler.ts", "isReadOnly ?", "false ?"),
    test: ["test/engine/process/turns/readTimers.test.ts", "sees only the stored timers"]
  },
  {
    id: "cron-waits-past-run",
    what: "the pause after a refused message delays the next run",
    rule: "rule 4",
    edits: edit("src/process/timers/retries.ts", "pauseMs, nextRunMs(timer, wallMs)", "pauseMs"),
    test: ["test/engine/process/turns/cron.long.test.ts", "not past its next run"]
  },
  {
    id: "cron-pauses-past-run",
    what: "the pause after a failed run delays the next one",
    rule: "rule 4",
    edits: edit(
      "src/process/timers/retries.ts",
      "timerAttempts.untilMs, nextRunMs(timer, wallMs)",
      "timerAttempts.untilMs"
    ),
    test: ["test/engine/process/turns/cron.long.test.ts", "skips no run"]
  },
  {
    id: "starts-without-store",
    what: "a process starts from its args while the store is away",
    rule: "rule 1",
    edits: edit(recall, "failure === undefined || plan === undefined", "plan !== null"),
    test: [orders, "waits for the store however long"]
  },
  {
    id: "damaged-as-missing",
    what: "a stored snapshot that nobody can decode counts as missing",
    rule: "rule 1",
    edits: edit(recall, "hasState ? recovery : { ...recovery, found: { undecodable: failure.detail } }", "recovery"),
    test: [orders, "waits if that state is damaged"]
  },
  {
    id: "durable-given-up",
    what: "a durable name ends when its process exceeds the restart limit",
    rule: "rule 1",
    edits: edit("src/process/lifecycle/lifecycle.ts", 'process.hosted.names !== "durable"', "true"),
    test: [orders, "rejects calls during a pause"]
  },
  {
    id: "given-up-erased",
    what: "the stored state of a process that is given up is removed",
    rule: "rule 1",
    edits: edit("src/services/listeners.ts", 'hasRow && reason !== "GivenUp"', "hasRow"),
    test: [orders, "continues from its stored state when it is registered again"]
  },
  {
    id: "stop-before-accepted",
    what: "a stop is confirmed before the external store has accepted it",
    rule: "rule 2",
    edits: edit(
      "src/registry/deletionSequence.ts",
      "if (outcome === undefined) return this.#awaitNameStore(process)",
      "if (outcome === undefined || process.epoch > 0) return this.#awaitNameStore(process)"
    ),
    test: ["test/adapters/etcd/finalDeletions.long.test.ts", "does not confirm a stop that is not stored"]
  },
  {
    id: "interrupted-kept",
    what: "an interrupted turn keeps its changes",
    rule: "rule 2",
    edits: edit("src/process/messages/handlers.ts", "process.image.rollBack(turn!)", ""),
    test: [atomic, "idempotency key takes effect once"]
  },
  {
    id: "caller-overtakes-reentrant",
    what: "a handler goes on beside the reentrant turn that its call has left",
    rule: "rule 2",
    edits: edit("src/process/messages/waitGraph.ts", "waitWhile(hasNested)", "Effect.void"),
    test: [undone, "keeps the changes of the waiting handler"]
  },
  {
    id: "reentrant-beside-finalizer",
    what: "a reentrant call commits half of an interrupted one",
    rule: "rule 2",
    edits: edit("src/process/messages/waitGraph.ts", ".length > this.#outgoingCalls", ".length < 0"),
    test: [undone, "committed when it is retried"]
  },
  {
    id: "orphan-holds-caller",
    what: "a handler waits for a reentrant call whose caller has died",
    rule: "rule 2",
    edits: edit("src/process/messages/waitGraph.ts", "this.#cancelCallsAfter(link)", "link"),
    test: [undone, "the intermediate node has died"]
  },
  {
    id: "awaited-reentrant-cancelled",
    what: "a reentrant call is cancelled although its caller still waits",
    rule: "rule 2",
    edits: edit("src/process/messages/waitGraph.ts", " || other.endsWith(UNINTERRUPTIBLE)", ""),
    test: [undone, "if its handler is uninterruptible"]
  },
  {
    id: "wait-outlives-handler",
    what: "a late call enters a turn that doesn't wait for it",
    rule: "rule 2",
    edits: [
      ...edit("src/process/messages/handlers.ts", "this.#process.existing.waits?.waitFor(undefined)", ""),
      ...edit(
        "src/process/messages/waitGraph.ts",
        "if (--this.#outgoingCalls === 0) this.#waitingFor = undefined",
        "this.#outgoingCalls--"
      )
    ],
    test: [undone, "the changes of a later message"]
  },
  {
    id: "gate-extends-timeout",
    what: "the timeout of a call starts over after the output gate",
    rule: "rule 2",
    edits: edit("src/messaging/calls/dispatch.ts", "{ ...to, timeoutMs: remainingMs() }", "to"),
    test: [undone, "includes its wait"]
  },
  {
    id: "undo-detaches-answers",
    what: "the first answer of a process is lost if a reentrant call is undone",
    rule: "rule 2",
    edits: edit(
      "src/process/state/processImage.ts",
      "answers: this.#parts.answers }, writer)",
      "answers: this.#parts.answers?.size ? this.#parts.answers : undefined }, writer)"
    ),
    test: [undone, "forget its first idempotency key"]
  },
  {
    id: "answered-turn-undone",
    what: "a turn is undone although its key has an answer",
    rule: "rule 2",
    edits: edit("src/process/messages/idempotentCalls.ts", "envelope.turn?.markResponseRemembered()", ""),
    test: [undone, "at whichever step"]
  },
  {
    id: "unfit-error-forgotten",
    what: "a key runs again after an error that doesn't encode",
    rule: "rule 2",
    edits: edit("src/process/messages/idempotentCalls.ts", "reason.error instanceof CallError ?", "true ?"),
    test: [undone, "with an error that can't be encoded"]
  },
  {
    id: "first-turn-stays",
    what: "a change in place by the first turn is not undone",
    rule: "rule 2",
    edits: edit(
      "src/process/state/atomic.ts",
      "(!isSaved || history.stored === undefined)",
      "(history.turns.length > 0)"
    ),
    test: [undone, "if the turn is interrupted"]
  },
  {
    id: "refused-first-turn-stays",
    what: "a change in place stays if the store refuses the first turn",
    rule: "rule 2",
    edits: edit(
      "src/process/state/processImage.ts",
      "this.decode(checkpoint.packed) ?? checkpoint.image",
      "this.decode(this.stored?.packed) ?? checkpoint.image"
    ),
    test: [undone, "if the store rejects it"]
  },
  {
    id: "dead-caller-blocks",
    what: "the handler of a caller that has died is never interrupted",
    rule: "rule 2",
    edits: edit("src/messaging/calls/delivery.ts", "cancelAtMs < nowMs", "false"),
    test: [undone, "whose caller has died"]
  },
  {
    id: "finished-undone",
    what: "an uninterruptible handler is undone when its caller has left",
    rule: "rule 2",
    edits: edit(
      "src/process/state/processImage.ts",
      'this.#phase === "running" ? isInterrupted(exit)',
      'this.#phase !== "interrupted" ? isInterrupted(exit)'
    ),
    test: [atomic, "commits if it is uninterruptible"]
  },
  {
    id: "timers-before-commit",
    what: "a timer is set before its turn commits",
    rule: "rule 2",
    edits: [
      ...edit(
        "src/process/state/atomic.ts",
        "this.history.committedTimers",
        "this.timers"
      ),
      ...edit("src/process/state/atomic.ts", "stored === undefined && timers.length > 0", "timers.length > 0")
    ],
    test: [atomic, "that dies rolls back its changes to timers"]
  },
  {
    id: "stop-not-stored",
    what: "a turn's state is stored without its stop",
    rule: "rule 2",
    edits: edit("src/process/state/atomic.ts", "isStopping: true", "isStopping: false"),
    test: [atomic, "is stored completely or not at all"]
  },
  {
    id: "refused-kept",
    what: "a change that the store has refused stays in the copy",
    rule: "rule 3",
    edits: edit(commits, "isRolledBack: true", "isRolledBack: false"),
    test: [atomic, "rolls back a change that the store rejects"]
  },
  {
    id: "lost-rival-blocks",
    what: "a copy is refused for ever by the snapshot of a rival that is lost",
    rule: "rule 5",
    edits: edit("src/storage/commit/rowWriter.ts", "outdated.onRowWriteRejected(process, row)", ""),
    test: ["test/engine/process/turns/outdated.long.test.ts", "loads the state that the other instance has stored"]
  },
  {
    id: "unstored-merged",
    what: "a superseded copy hands a turn that it could not store to the merge",
    rule: "rule 3",
    edits: withoutUndo,
    test: [outdated, "out of the merge"]
  },
  {
    id: "unstored-read",
    what: "a message reads a state that is not stored",
    rule: "rule 3",
    edits: edit("src/process/messages/handlers.ts", "return process.snapshots!.isStored && (", "return ("),
    test: [atomic, "waits until the initial state of its process is stored"]
  },
  {
    id: "record-too-late",
    what: "an image with a timer is stored before the name's record is due for it",
    rule: "rule 4",
    edits: edit(
      "src/storage/commit/recordWriter.ts",
      "const dueMs = recordDueTime(process, taken)",
      "const dueMs = Infinity"
    ),
    test: [atomic, "is stored completely or not at all"]
  },
  {
    id: "consumed-at-firing",
    what: "a timer leaves the claim before its handler has ended",
    rule: "rule 4",
    edits: edit(
      "src/process/timers/timerScheduler.ts",
      "return includesFiring(this.process.image.timers, envelope.firing!)",
      "if (!includesFiring(this.process.image.timers, envelope.firing!)) return false\n" +
        "    this.handlerEnded(envelope, Exit.void, true)\n    return true"
    ),
    test: [timers, "fires again if its node is lost"]
  },
  {
    id: "timer-stops-for-good",
    what: "a durable timer rests after its quick tries",
    rule: "rule 4",
    edits: edit("src/process/state/atomic.ts", 'this.process.hosted.names === "durable"', "false"),
    test: [failingTimers, "is reported after seven tries"]
  },
  {
    id: "timer-spins",
    what: "a timer's turn that exceeds a limit counts as no failure",
    rule: "rule 4",
    edits: edit(timed, 'error.reason === "Encoding" || ', ""),
    test: [failingTimers, "too large"]
  },
  {
    id: "timer-fails-by-outage",
    what: "an outage of the store uses up a timer's tries",
    rule: "rule 4",
    edits: edit(timed, " && !(error instanceof StoreUnavailable)", ""),
    test: [failingTimers, "while the store is unavailable"]
  },
  {
    id: "timer-deaths-count",
    what: "the deaths of a timer's handler count towards the restart limit, and it has no pauses",
    rule: "rule 4",
    edits: edit(
      "src/process/state/atomic.ts",
      'this.failed(firing, "has crashed its process", detail, this.process.hosted.names === "durable")',
      "if (firing !== null) return true"
    ),
    test: [timers, "is tried again after growing pauses"]
  },
  {
    id: "ticks-missed-asleep",
    what: "a name that a repeated timer wakes gets no message",
    rule: "rule 4",
    edits: edit(
      "src/protocol/rules/timers.ts",
      "return tickMs <= wallMs ? [asOverdueTimer(timer, tickMs)] : []",
      "return []"
    ),
    test: [timers, "gets one message for each period"]
  },
  {
    id: "init-replaces-overdue",
    what: "init replaces a timer that is overdue",
    rule: "rule 4",
    edits: edit("src/protocol/rules/timers.ts", "before.atMs <= wallMs &&", "false &&"),
    test: [timers, "gets the message of an overdue timer once"]
  },
  {
    id: "merge-revives-timer",
    what: "a merge brings back a timer that one copy has consumed",
    rule: "rule 4",
    edits: edit("src/protocol/rules/timers.ts", ".filter((timer) => !ended.has(keyOf(timer)))", ""),
    test: ["test/protocol/timers.test.ts", "are merged the same in either"]
  },
  {
    id: "state-ends-before-name",
    what: "the state of a durable name is removed before its end is stored",
    rule: "rule 1",
    edits: edit("src/storage/commit/rowEraser.ts", "return isFinal ?", "return true ?"),
    test: ["test/engine/process/turns/halfEnded.long.test.ts", "the name store is unavailable"]
  },
  {
    id: "half-turn-stored",
    what: "a merge or a scheduled snapshot stores the changes of a handler that is still running",
    rule: "rule 2",
    edits: edit("src/process/state/processSnapshots.ts", "process.isFree && process.status", "process.status"),
    test: ["test/engine/process/lifecycle/hooks.long.test.ts", "no change of an unfinished handler"]
  },
  {
    id: "sleeper-not-merged",
    what: "an outdated copy with `resolveConflict` overwrites the state of one that has left memory",
    rule: "rule 5",
    edits: edit(
      "src/storage/commit/conflictResolution.ts",
      "isOrphan && !isAlreadyIncluded",
      "isOrphan && !hasResolveConflict && !isAlreadyIncluded"
    ),
    test: [outdated, "an outdated instance that moves"]
  },
  {
    id: "replica-answers-early",
    what: "a call is answered from a replica's snapshot before the store has that",
    rule: "rule 3",
    edits: edit("src/messaging/calls/delivery.ts", "if (this.#heldResponses.defers(caller, seq)) return", ""),
    test: ["test/engine/process/turns/atomic.long.test.ts", "only once the store has the call's change"]
  },
  {
    id: "outdated-for-ever",
    what: "an outdated copy waits for a side that is lost",
    rule: "rule 5",
    edits: edit("src/supervisor/outdatedInstances.ts", "if (snapshot === otherSnapshot?.snapshot) return true", ""),
    test: ["test/engine/process/turns/ordered.long.test.ts", "an outdated instance continues from the store"]
  },
  {
    id: "stale-after-merge",
    what: "a copy restarts from its state before a merge",
    rule: "rule 5",
    edits: edit("src/storage/snapshots/mergeInstance.ts", "  process.snapshots?.merged()\n", ""),
    test: [outdated, "before it has stored a merge"]
  },
  {
    id: "merged-is-ancestor",
    what: "the target of a move takes the copies that its source lists as merged for ancestors",
    rule: "rule 5",
    edits: [
      ...edit(ancestry, "{ ...claim, epoch, merged: [] }", "{ ...claim, epoch }"),
      ...listsOtherClaim
    ],
    test: [outdated, "if it moves first"]
  },
  {
    id: "dropped-turn-keeps-timer",
    what: "a copy that continues from a state without timers keeps those of its unstored turn",
    rule: "rule 2",
    edits: [
      ...edit("src/storage/snapshots/mergeInstance.ts", "timerStateOfClaim(claimed, wallMs())", "mine.timerState"),
      ...edit("src/process/state/processSnapshots.ts", "isRolledBack: storage.hasStore", "isRolledBack: false")
    ],
    test: [outdated, "without the turn's timer"]
  },
  {
    id: "move-lists-unstored-timer",
    what: "the target of a move lists the timers of an unstored turn in its claim",
    rule: "rule 2",
    edits: [
      ...edit(
        "src/process/timers/timerScheduler.ts",
        'origin === "move" ? List.withoutWakeTimer(claimedTimers) : ',
        ""
      ),
      ...edit("src/process/state/processSnapshots.ts", "isRolledBack: storage.hasStore", "isRolledBack: false")
    ],
    test: [outdated, "if it moves first"]
  },
  {
    id: "node-snapshot-as-own",
    what: "a copy takes a later snapshot of its node for its own",
    rule: "rule 5",
    edits: edit("src/storage/commit/conflictResolution.ts", "|| isReset", "|| isReset || row.holder === node.section"),
    test: [outdated, "an outdated instance that moves"]
  },
  {
    id: "late-record-ends-name",
    what: "a durable name ends when its first record is not stored in time",
    rule: "rule 1",
    edits: [
      ...edit(
        "src/registry/start.ts",
        "this.#storage.durable.settled(sworm, name, operation),",
        "Effect.tapError(this.#storage.durable.settled(sworm, name, operation), () => this.#rollBackStart(command)),"
      ),
      ...edit(
        "src/registry/start.ts",
        '{ _tag: "Erase" }',
        '{ _tag: "End", registrations: [reg], epoch: claim.epoch, reason: "Unregistered" }'
      )
    ],
    test: ["test/engine/storage/names/lateStore.test.ts", "storing its registration timed out"]
  },
  {
    id: "denies-without-lease",
    what: "a node without its lease answers that a name is not registered",
    rule: "rule 1",
    edits: edit("src/registry/lookups.ts", "authority?.holds() === false", "false"),
    test: ["test/adapters/etcd/outage.test.ts", "for one node, that node"]
  },
  {
    id: "restart-keeps-unstored",
    what: "a process that has restarted gets the timers of an image that it lacks",
    rule: "timers",
    edits: edit("src/process/state/atomic.ts", ": stored?.image.timerState\n    })", ": this.parts.timerState })"),
    test: ["test/engine/process/lifecycle/hooks.long.test.ts", "keeps a stored timer that `run` has set"]
  },
  {
    id: "merges-unacknowledged",
    what: "a turn that the store never had is merged with its repetition",
    rule: "timers",
    edits: edit("src/storage/commit/rowWriter.ts", "after !== snapshot.after", "false"),
    test: ["test/engine/process/turns/abandonedCommits.long.test.ts", "a turn that reached a replica but not the store"]
  },
  {
    id: "replaced-row-counts-as-merged",
    what: "the changes of a row that was replaced without a merge count as merged",
    rule: "H23",
    edits: edit("src/protocol/rules/snapshots.ts", " || !includesState(after, row)", ""),
    test: ["test/protocol/snapshots.test.ts", "replaces a row"]
  },
  {
    id: "replica-before-first-row",
    what: "a turn of a holder that never wrote the row is merged with its repetition",
    rule: "timers",
    edits: edit("src/storage/commit/committer.ts", "isRowFirst = mergesConflicts", "isRowFirst = false"),
    test: ["test/engine/process/turns/abandonedCommits.long.test.ts", "has registered the name"]
  },
  {
    id: "run-postpones-timer",
    what: "`run` replaces the timer that has woken its process",
    rule: "timers",
    edits: edit("src/process/timers/timerScheduler.ts", "image.timers.some(isAboutToFire)", "false"),
    test: ["test/engine/process/turns/replacedTimers.long.test.ts", "sets the same timer again"]
  },
  {
    id: "finalizer-too-late",
    what: "a clean stop drops the changes of a stream's finalizer",
    rule: "rule 2",
    edits: edit("src/process/messages/streamWriter.ts", ' && lifecycle.step !== "streams"', ""),
    test: ["test/engine/process/turns/streamFinalizers.long.test.ts", "that changes nothing survives a failed move"]
  },
  {
    id: "stop-in-move-answered-early",
    what: "a call that runs stop while a move begins is answered before its name is free",
    rule: "commits",
    edits: edit("src/process/messages/replies.ts", "if (!process.isDraining) return", "if (false) return"),
    test: ["test/engine/storage/lives/stopInMove.test.ts", "returns only once the name is free"]
  },
  {
    id: "reentrant-change-in-place-stays",
    what: "the waiting handler commits what an interrupted reentrant call has changed in place",
    rule: "commits",
    edits: edit(
      "src/process/state/processImage.ts",
      "mayReplaceObjects && ",
      "mayReplaceObjects && this.history.turns.length < 2 && "
    ),
    test: ["test/engine/process/turns/rollbacks.test.ts", "commits none of its changes"]
  },
  {
    id: "order-waits-for-first-turn",
    what: "a change of a group during the first turn is stored only after that turn",
    rule: "orders",
    edits: edit("src/process/state/processSnapshots.ts", "first !== undefined && ", "false && "),
    test: ["test/simulation/programs/scenarios.long.test.ts", "a first turn changes a group"]
  },
  {
    id: "mutation-unnoticed-later",
    what: "only the first turns of a type are checked for a mutated state",
    rule: "turns",
    edits: edit(
      "src/process/state/stateMisuseChecks.ts",
      "if (count > CHECKED_TURNS ||",
      "if (count >= CHECKED_TURNS ||"
    ),
    test: ["test/engine/process/turns/sharedState.test.ts", "even after many turns"]
  }
]

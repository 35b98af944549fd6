/** Faults in moves and in conflict resolution: R6, R7. */
import { edit, type Mutant } from "./mutant.ts"

const mover = "src/handoff/source.ts"
const merging = "src/supervisor/conflictMerger.ts"

export const moveMutants: ReadonlyArray<Mutant> = [
  {
    id: "prepared-goes-live",
    what: "a prepared copy serves without a commit while its living source holds the name",
    rule: "R6, H7",
    edits: edit(
      "src/protocol/rules/decide.ts",
      'if (!isWithdrawn && source?.mode === "released" && source.successor === self) {',
      "if (!isWithdrawn) {"
    ),
    test: ["test/engine/registry/acknowledgedIsKept.long.test.ts", "[H7]"]
  },
  {
    id: "leave-without-timers",
    what: "a node leaves in a scope that is closing, where no timer runs",
    rule: "R6",
    edits: edit("src/services/engine.ts", "Scope.fork(yield* Effect.scope)", "Effect.scope"),
    seeds: [],
    test: [
      "test/engine/handoff/gracefulLeave.test.ts",
      "delay although many registry updates of another node are arriving"
    ]
  },
  {
    id: "prepared-never-goes-live",
    what: "a prepared copy whose source is gone waits for its commit for ever",
    rule: "R6",
    edits: edit(
      "src/protocol/rules/decide.ts",
      "const isAbandoned = isSourceGone || (",
      "const isAbandoned = ("
    ),
    test: ["test/protocol/claims.test.ts", ""]
  },
  {
    id: "withdrawn-offer-taken",
    what: "a prepared copy ignores that its source has resumed above the offer, or has chosen another target",
    rule: "R6, H7",
    edits: edit(
      "src/protocol/rules/decide.ts",
      "if (source !== undefined && source.successor !== self && source.continuity <= prepared.continuity) {",
      "if (source !== undefined && source.successor !== self && source.epoch < 0) {"
    ),
    test: ["test/protocol/withdrawnInstances.test.ts", "an instance that was prepared for a cancelled move"]
  },
  {
    id: "source-presumed-erased",
    what: "a prepared copy closes for the other side's copy before the claim of its source has arrived",
    rule: "R6, R7",
    edits: edit("src/supervisor/reconciler.ts", "decision.isPresumed === true &&", "false &&"),
    test: ["test/engine/handoff/unknownSource.test.ts", "closes at the backstop"]
  },
  {
    id: "late-offer-waited-for",
    what: "all wait for a copy whose offer was withdrawn, after the next target has died",
    rule: "R6, H7",
    edits: edit(
      "src/protocol/rules/decide.ts",
      '  if (isWithdrawn && !isSourceGone) return { _tag: "Close" }\n',
      ""
    ),
    test: ["test/engine/handoff/cancelledMoves.long.test.ts", "placed by name"]
  },
  {
    id: "late-offer-of-a-quorum",
    what: "a copy with a withdrawn offer at the same epoch ignores that the name was given to another node",
    rule: "R6, H7",
    edits: edit(
      "src/protocol/rules/decide.ts",
      "if (source.epoch > prepared.epoch || isReleasedElsewhere(source, local)) return true",
      "if (source.epoch > prepared.epoch) return true"
    ),
    test: ["test/engine/handoff/cancelledMoves.long.test.ts", "with a quorum"]
  },
  {
    id: "kept-not-said",
    what: "a process that continues from a source's stored state doesn't say so, and an earlier offer replaces it",
    rule: "R6, H7",
    edits: edit("src/supervisor/failoverClaim.ts", "merged: restored?.merged ?? []", "merged: []"),
    test: ["test/engine/handoff/cancelledMoves.long.test.ts", "the late instance learns of the running one"]
  },
  {
    id: "released-is-orphan",
    what: "the home starts a released name from its args before its successor's claim has arrived",
    rule: "R6, R8",
    edits: edit(
      "src/protocol/rules/decide.ts",
      "(successor === self && ownClaim === undefined))",
      "ownClaim === undefined || self !== successor)"
    ),
    test: ["test/protocol/claims.test.ts", "decide R8"]
  },
  {
    id: "resume-not-above",
    what: "the source of a failed move serves again at its old epoch, below the offered one",
    rule: "R6, H7",
    edits: [
      ...edit(
        mover,
        "const epoch = Math.max(this.#core.names.nextEpoch(sworm, name), offered + 1)",
        "const epoch = Math.min(claim.epoch, offered)"
      ),
      ...edit(
        "src/protocol/rules/decide.ts",
        'if (topClaim.claim.mode === "prepared" && !servesElsewhere) return { _tag: "Resume", epoch: view.highestEpoch + 1 }',
        'if (topClaim.claim.mode === "prepared" && !servesElsewhere) return undefined'
      )
    ],
    test: ["test/engine/registry/acknowledgedIsKept.long.test.ts", "[H7]"]
  },
  {
    id: "resume-below-prepared",
    what: "a source whose name is prepared elsewhere serves again below that copy",
    rule: "R6, H7",
    edits: edit(
      "src/protocol/rules/decide.ts",
      'if (topClaim.claim.mode === "prepared" && !servesElsewhere) return { _tag: "Resume", epoch: view.highestEpoch + 1 }',
      'if (topClaim.claim.mode === "prepared" && !servesElsewhere) return { _tag: "Resume", epoch: ownClaim.epoch }'
    ),
    test: ["test/protocol/claims.test.ts", ""]
  },
  {
    id: "no-resume-below-prepared",
    what: "a source whose name is prepared elsewhere, without a current move, doesn't resume",
    rule: "R6, H7",
    edits: edit(
      "src/protocol/rules/decide.ts",
      'if (topClaim.claim.mode === "prepared" && !servesElsewhere) return { _tag: "Resume", epoch: view.highestEpoch + 1 }',
      'if (topClaim.claim.mode === "prepared" && !servesElsewhere) return undefined'
    ),
    test: ["test/protocol/claims.test.ts", ""]
  },
  {
    id: "frozen-stays",
    what: "a frozen copy whose claim is first again stays frozen",
    rule: "R6, R7",
    edits: edit(
      "src/protocol/rules/decide.ts",
      `if (running === "frozen") return { _tag: "Resume", epoch }`,
      `if (running === "frozen") return undefined`
    ),
    test: ["test/protocol/claims.test.ts", "decide R6"]
  },
  {
    id: "frozen-loser-stays",
    what: "a copy that was frozen to be merged stays frozen when the surviving one is gone",
    rule: "R4, R7, H18",
    edits: edit(
      "src/protocol/rules/decide.ts",
      `return running !== "no" ? {`,
      `return running === "live" ? {`
    ),
    test: ["test/protocol/claims.test.ts", "decide R4"]
  },
  {
    id: "resume-without-epoch",
    what: "a frozen copy that is first again serves at its old epoch",
    rule: "R6",
    edits: edit(
      "src/protocol/rules/decide.ts",
      `if (running === "frozen") return { _tag: "Resume", epoch }`,
      'if (running === "frozen") return { _tag: "Resume", epoch: topClaim.claim.epoch }'
    ),
    test: ["test/protocol/claims.test.ts", ""]
  },
  {
    id: "moved-and-kept",
    what: "the source of a move doesn't close its copy when it releases its claim",
    rule: "R6, H7",
    edits: edit(
      "src/kinds/exits.ts",
      "return this.#core.closingProcesses.closeInForeground(",
      'return cause === "moved" ? Exit.void : this.#core.closingProcesses.closeInForeground('
    ),
    seeds: [1]
  },
  {
    id: "answers-not-moved",
    what: "the answers to earlier calls don't move with a process",
    rule: "H21, H22",
    edits: edit(
      "src/process/image/dedupTable.ts",
      "if (includesResponses) {",
      "if (includesResponses && !isComplete) {"
    ),
    test: ["test/engine/handoff/whatMovesAlong.test.ts", "[R6] [H21]"]
  },
  {
    id: "waiting-not-moved",
    what: "the messages that wait at the source aren't sent with the commit",
    rule: "R6",
    edits: edit(
      mover,
      "messagesToForward(process.takeWaiting(), ",
      "messagesToForward(process.takeWaiting().slice(0, 0), "
    ),
    test: ["test/engine/handoff/whatMovesAlong.test.ts", "[R6] casts"]
  },
  {
    id: "group-without-ledger",
    what: "processes that move together leave their earlier answers behind",
    rule: "R6, H21",
    edits: edit(
      mover,
      "const handled = encodeDedup(parts, sworm, name, process, { watermarks })",
      "const handled = [[], [], watermarks]"
    ),
    test: [
      "test/engine/handoff/together.test.ts",
      "moves remembered responses along, so that late duplicates of calls don't run"
    ]
  },
  {
    id: "group-waits-for-slow",
    what: "a process with a slow init delays those that move with it",
    rule: "R6",
    edits: edit("src/handoff/packProcess.ts", "!core.launcher.asyncInitTypes.has(process.type)", "true"),
    test: ["test/engine/handoff/together.test.ts", "isn't delayed by a process whose init never ends on the target"]
  },
  {
    id: "settled-at-work",
    what: "a superseded copy sends its state while it handles a message",
    rule: "R7",
    edits: edit("src/supervisor/conflictResolver.ts", 'lifecycle.freeze("merge")', 'lifecycle.freeze("end")'),
    test: [
      "test/engine/supervisor/batchedMerges.long.test.ts",
      "are merged after their current messages, with the changes that these make"
    ]
  },
  {
    id: "settle-waits-for-busy",
    what: "a superseded copy that handles a message delays those that are sent with it",
    rule: "R7",
    edits: edit("src/supervisor/conflictResolver.ts", ' || !process.lifecycle.freezesImmediately("merge")', ""),
    test: ["test/engine/supervisor/batchedMerges.long.test.ts", "are merged without waiting for one that is busy"]
  },
  {
    id: "loser-never-closes",
    what: "a superseded copy never finds out that it was merged, and doesn't close",
    rule: "R7, H18",
    edits: edit(
      "src/protocol/rules/decide.ts",
      '    if (topClaim.claim.merged.includes(claimId(ownClaim.epoch, self))) return { _tag: "Close" }\n',
      ""
    ),
    seeds: [1],
    test: [
      "test/engine/supervisor/split.test.ts",
      "leaves only the older instance of each process"
    ]
  },
  {
    id: "loser-closes-at-once",
    what: "a superseded copy closes before the surviving one has its state",
    rule: "R7, H18",
    edits: edit(
      "src/protocol/rules/decide.ts",
      "if (topClaim.claim.merged.includes(claimId(ownClaim.epoch, self)))",
      "if (isServing(topClaim) || topClaim.claim.merged.includes(claimId(ownClaim.epoch, self)))"
    ),
    test: [
      "test/engine/supervisor/split.test.ts",
      "leaves only the older instance of each process"
    ]
  },
  {
    id: "settle-without-epoch",
    what: "the surviving copy keeps its epoch after a merge",
    rule: "R7",
    edits: edit(
      merging,
      "epoch: Math.max(names.nextEpoch(sworm, name), theirs.epoch + 1)",
      "epoch: mine.epoch"
    ),
    test: [
      "test/engine/registry/onceOnly.long.test.ts",
      "leaves nothing of the closed instance after the merge"
    ]
  },
  {
    id: "settle-without-union",
    what: "the surviving copy doesn't take over the other's registrations",
    rule: "R7, H16",
    edits: edit(
      merging,
      "registrations: union(mine.registrations, theirs.registrations)",
      "registrations: mine.registrations"
    ),
    seeds: [1],
    test: ["test/engine/registry/onceOnly.long.test.ts", "[R7] [H16] [R8]"]
  },
  {
    id: "settle-twice",
    what: "a superseded copy that repeats its request is merged again",
    rule: "R7, H18",
    edits: edit(
      merging,
      "    if (claim.merged.includes(id)) return this.#commitMerge(process, id)\n",
      ""
    ),
    test: ["test/engine/supervisor/mergedOnce.test.ts", "[R7] [H18]"]
  },
  {
    id: "shorter-life-stays",
    what: "the state that has existed for a shorter time survives a merge",
    rule: "R7, H6",
    edits: edit(
      "src/process/image/merge.ts",
      "isBehind : theirs.continuity < mine.continuity",
      "isBehind : theirs.continuity > mine.continuity"
    ),
    test: [
      "test/engine/supervisor/split.test.ts",
      "leaves only the older instance of each process"
    ]
  },
  {
    id: "no-fast-forward",
    what: "within one lineage, a copy that has changed nothing replaces one with acknowledged changes",
    rule: "R7",
    edits: edit("src/process/image/merge.ts", "mine.continuity ? isBehind :", "mine.continuity ? false :"),
    test: ["test/engine/kinds/snapshots/fastForward.long.test.ts", "if the other side has only read it"]
  },
  {
    id: "fast-forward-over-changes",
    what: "a copy counts as behind another one, though it has acknowledged changes of its own",
    rule: "R7",
    edits: edit(
      "src/process/state/processSnapshots.ts",
      "if (isChanged || this.#isChangeDue) this.#lastChangeId = this.#lastSnapshotId",
      ""
    ),
    test: ["test/engine/kinds/snapshots/fastForward.long.test.ts", "made on the side that took it over"]
  },
  {
    id: "groups-not-merged",
    what: "the surviving copy doesn't take over the other's groups",
    rule: "R7, H28",
    edits: edit(merging, "groups: union(mine.groups, theirs.groups)", "groups: mine.groups"),
    test: ["test/engine/supervisor/conflictMerger.long.test.ts", "[H28]"]
  },
  {
    id: "timeout-for-each-sworm",
    what: "each sworm has the whole `shutdownTimeout`",
    rule: "R6",
    edits: edit("src/handoff/leaveBudget.ts", "activeSteps > 0 ? -1 : 1", "1"),
    test: ["test/engine/handoff/severalSworms.long.test.ts", "busy handlers"]
  },
  {
    id: "deserted-closes-prepared",
    what: "a deserted sworm closes a prepared copy, which alone has the last changes",
    rule: "R6, H20",
    edits: edit("src/handoff/stopProcesses.ts", "shouldAwaitMoveSources && process", "false && process"),
    test: ["test/engine/handoff/quorumEndsInMove.long.test.ts", "a durable process keeps its last state"]
  },
  {
    id: "arrival-outlasts-quorum",
    what: "a prepared copy that begins to serve without a quorum keeps running",
    rule: "R6, H20",
    edits: edit("src/handoff/rebalancer.ts", "!core.quorum.holds(process.hosted)", "false"),
    test: ["test/engine/handoff/quorumEndsInMove.long.test.ts", "stops soon"]
  },
  {
    id: "closing-stops-deadlines",
    what: "a closing node stops the timer of its requests, and then waits for a move's commit",
    rule: "R6",
    edits: edit("src/util/time/alarms.ts", "yield* Scope.fork(yield* Effect.scope)", "yield* Effect.scope"),
    test: ["test/engine/handoff/leavingInSilence.long.test.ts", "a source whose target is silent"]
  },
  {
    id: "target-not-asked",
    what: "the parked state of a target whose live claim was never stored is not fetched",
    rule: "R6",
    edits: edit(
      "src/replicas/snapshotCollector.ts",
      "view.claims : laterClaims)",
      "[lastClaim] : laterClaims)"
    ),
    test: ["test/engine/handoff/outageInMove.long.test.ts", "loses no state change of the moving process"]
  },
  {
    id: "parked-below-claim",
    what: "the state of a source that could not resume counts as older than its claim",
    rule: "R6",
    edits: edit("src/replicas/finalStates.ts", "Math.max(epoch, process.epoch)", "process.epoch"),
    test: ["test/engine/handoff/outageInMove.long.test.ts", "loses no state change of the moving process"]
  },
  {
    id: "parked-state-outdated",
    what: "a node returns a parked state although a later instance has run there",
    rule: "R6",
    edits: edit("src/replicas/finalStates.ts", " || state.snapshot.epoch < epoch", ""),
    test: ["test/engine/supervisor/outdatedParkedState.test.ts", "for that of a later instance"]
  },
  {
    id: "resumed-stays-passive",
    what: "a passive process doesn't wake for the calls that arrived during its failed move",
    rule: "R6",
    edits: edit("src/process/lifecycle/lifecycle.ts", "process.queued.length > 0 || ", ""),
    test: ["test/engine/process/lifecycle/passiveResume.test.ts", "wakes for a call"]
  },
  {
    id: "released-target-has-served",
    what: "the stored state of a move is ignored once its target has released a prepared claim",
    rule: "R6",
    edits: edit("src/membership/strict/authority.ts", "? epoch > moveEpoch", "? epoch >= moveEpoch"),
    test: ["test/simulation/programs/scenarios.long.test.ts", "survives an outage during a move"]
  },
  {
    id: "served-claim-erased",
    what: "a target that has served erases its prepared claim when it returns",
    rule: "R6",
    edits: edit("src/membership/strict/sections.ts", " && !this.#namesServingEarly.has(key)", ""),
    test: ["test/engine/handoff/outageInMove.long.test.ts", "failover to a node that then dies"]
  },
  {
    id: "snapshot-before-move-wins",
    what: "a periodic snapshot is preferred to the later state of an unfinished move",
    rule: "R6",
    edits: edit("src/replicas/unfinishedMoves.ts", "epoch >= moved.epoch", "true"),
    test: ["test/engine/handoff/outageInMove.long.test.ts", "loses no state change of the moving process"]
  },
  {
    id: "moved-state-stays",
    what: "the state of a finished move stays in the store if its source dies",
    rule: "R6",
    edits: edit("src/membership/strict/sections.ts", "[entry, ...moveStateDeletions, ", "[entry, "),
    test: ["test/engine/handoff/outageInMove.long.test.ts", "if the old node is killed during a move"]
  },
  {
    id: "moved-state-merged-again",
    what: "a process that continues an unfinished move merges a snapshot from before an earlier move",
    rule: "R6",
    edits: edit("src/replicas/unfinishedMoves.ts", "withMergedStates(ancestors, ", "withMergedStates([], "),
    test: ["test/engine/handoff/storedMoves.test.ts", "stored before an earlier move"]
  },
  {
    id: "silent-target-asked-again",
    what: "a leaving node waits for a silent target once for each process",
    rule: "R6",
    edits: edit("src/handoff/rejectedOffers.ts", "AVOID_UNRESPONSIVE_MS = 20_000", "AVOID_UNRESPONSIVE_MS = 0"),
    test: ["test/engine/handoff/faultyTarget.long.test.ts", "cut off from the store"]
  },
  {
    id: "no-second-target",
    what: "a leaving node gives up when its first offers time out",
    rule: "R6",
    edits: edit("src/handoff/gracefulLeave.ts", " || hasSecondTarget()", ""),
    test: ["test/engine/handoff/faultyTarget.long.test.ts", "stalls"]
  },
  {
    id: "dead-target-ends-leave",
    what: "a leaving node gives up when the target of its pending offers has been declared dead",
    rule: "R6",
    edits: edit("src/handoff/gracefulLeave.ts", " || hasLostTarget(before.members)", ""),
    test: ["test/engine/handoff/faultyTarget.long.test.ts", "declared dead"]
  },
  {
    id: "full-target-preferred",
    what: "a leaving node prefers a full node to one that was silent",
    rule: "R6",
    edits: edit("src/handoff/rejectedOffers.ts", "?.hasRoom !== false", " !== undefined"),
    test: ["test/engine/handoff/faultyTarget.long.test.ts", "the other node is full"]
  },
  {
    id: "served-before-first-claim",
    what: "a process handles messages although the store lacks its first claim",
    rule: "R4",
    edits: edit("src/membership/strict/authority.ts", " && !awaitsClaim", ""),
    test: ["test/engine/membership/strict/outageInFirstStart.test.ts", "handles no message"]
  },
  {
    id: "moved-state-outlives-takeover",
    what: "the stored state of a move stays after a failover from it",
    rule: "R6",
    edits: edit("src/membership/strict/sections.ts", "this.#namesWithMoveState.has(key) ||", ""),
    test: ["test/engine/handoff/storedMoves.test.ts", "after a kill during a move"]
  },
  {
    id: "moved-answers-outlive-name",
    what: "the stored answers of a move stay after the end of their name",
    rule: "R6",
    edits: edit("src/membership/strict/nameRules.ts", ", layout.answers(name)]", "]"),
    test: ["test/engine/handoff/storedMoves.test.ts", "that were stored for its move"]
  },
  {
    id: "quorum-drops-states",
    what: "a node that loses its quorum drops its states",
    rule: "H20",
    edits: edit(
      "src/kinds/closePolicies.ts",
      'noQuorum: { reason: "Shutdown", commits: false, image: "parked"',
      'noQuorum: { reason: "Shutdown", commits: false, image: "dropped"'
    ),
    test: ["test/engine/supervisor/parkedStates.long.test.ts", "each process continues from its state"]
  },
  {
    id: "half-turn-parked",
    what: "a parked state has half the changes of an interrupted handler",
    rule: "H20",
    edits: edit("src/kinds/stateLoss.ts", ", state: process.handlers.settledState", ""),
    test: ["test/engine/supervisor/parkedStates.long.test.ts", "from its state between two turns"]
  },
  {
    id: "streamed-change-not-parked",
    what: "a parked state lacks what a stream has changed during an interrupted handler",
    rule: "H20",
    edits: edit("src/process/lifecycle/processCode.ts", "if (type.hasState) image.watchState()", ""),
    test: ["test/engine/supervisor/parkedStates.long.test.ts", "the interruption of that handler"]
  },
  {
    id: "parked-claim-erased",
    what: "the claim of a parked state is erased for a target that has never served",
    rule: "R6, R8",
    edits: edit("src/protocol/rules/decide.ts", "continuity !== ownClaim.continuity", "true"),
    test: ["test/protocol/withdrawnInstances.test.ts", "2. keeps the source's claim if the target"]
  },
  {
    id: "prepared-state-dropped",
    what: "a prepared instance without a quorum drops the only state, although its source leaves",
    rule: "R6, H20",
    edits: edit("src/replicas/finalStates.ts", "? leavingSourceOf(", "&& false ? leavingSourceOf("),
    test: ["test/engine/supervisor/parkedStates.long.test.ts", "never loses the state silently"]
  },
  {
    id: "drain-remembers-rejections",
    what: "a second drain skips a node that has rejected a move in the first",
    rule: "R6",
    edits: edit("src/handoff/drain.ts", "this.#mover.rejectedOffers.clear()", ""),
    test: ["test/engine/handoff/secondDrain.test.ts", "a second drain"]
  },
  {
    id: "refusal-interrupts-run",
    what: "`run` is interrupted before `beginHandoff` refuses",
    rule: "R6",
    edits: edit("src/handoff/packProcess.ts", 'freeze("consult")', 'freeze("move")'),
    test: ["test/engine/handoff/rejectedMoves.test.ts", "is not interrupted by a move that it refuses"]
  },
  {
    id: "first-answer-final",
    what: "a move carries the state from before the end of `run`",
    rule: "R6",
    edits: edit("src/handoff/packProcess.ts", "Object.is(earlyAnswer.state, Ref.getUnsafe(process.state))", "true"),
    test: ["test/engine/handoff/rejectedMoves.test.ts", "state changes that `run` makes as it ends"]
  },
  {
    id: "early-refusal-binds",
    what: "a refusal during `run` keeps a process on a node that leaves",
    rule: "R6",
    edits: edit(
      "src/handoff/gracefulLeave.ts",
      "if (declinedDuringRun.delete(process)) declinedMove.delete(process)",
      ""
    ),
    test: ["test/engine/handoff/rejectedMoves.test.ts", "when its node leaves"]
  }
]

/** Mutants of refused moves, and of what is reported to operators. */
import { edit, type Mutant } from "./mutant.ts"

export const reportMutants: ReadonlyArray<Mutant> = [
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
  },
  {
    id: "held-lines-uncounted",
    what: "warnings that were held back are not counted",
    rule: "reports",
    edits: edit("src/util/log.ts", "lines.count + 1", "lines.count"),
    test: ["test/engine/supervisor/reports.test.ts", "the log even if no further line follows"]
  },
  {
    id: "paused-cast-silent",
    what: "a cast to a process that pauses is dropped silently",
    rule: "reports",
    edits: edit("src/messaging/calls/castReceiver.ts", "process.isPaused", "false"),
    test: ["test/engine/supervisor/reports.test.ts", "a dropped cast to a paused process"]
  },
  {
    id: "reset-drop-silent",
    what: "`reset` drops a state silently",
    rule: "reports",
    edits: edit("src/supervisor/reset.ts", "this.#reportDrop(process.ref)", ""),
    test: ["test/engine/supervisor/reports.test.ts", "a state that reset drops"]
  },
  {
    id: "conflict-drop-silent",
    what: "a conflict drops a state silently",
    rule: "reports",
    edits: edit("src/storage/snapshots/mergeInstance.ts", "merged === mine || !isBehind", "false"),
    test: ["test/engine/supervisor/reports.test.ts", "a state that a conflict drops"]
  },
  {
    id: "staying-drop-silent",
    what: "a state that refuses to move ends silently with its node",
    rule: "reports",
    edits: edit("src/handoff/lossReports.ts", "isDeliberate: true", "isDeliberate: false"),
    test: ["test/engine/supervisor/reports.test.ts", "to move when its node leaves"]
  },
  {
    id: "crash-loses-silently",
    what: "a crash loses acknowledged changes, and reports only the crash",
    rule: "reports",
    edits: edit("src/supervisor/processOwner.ts", "process.isMovable || process.isFrozen", "false"),
    test: ["test/engine/supervisor/lossesByFailure.test.ts", "a crash"]
  },
  {
    id: "initial-state-called-lost",
    what: "a crash reports the loss of a state that init creates again",
    rule: "reports",
    edits: edit("src/storage/snapshots/stateLoss.ts", " || image.isInitial(handlers.settledState)", ""),
    test: ["test/engine/supervisor/lossesByFailure.test.ts", "a crash"]
  },
  {
    id: "stored-state-called-lost",
    what: "a state that has a snapshot is reported as lost",
    rule: "reports",
    edits: edit("src/storage/snapshots/stateLoss.ts", '"complete" : "earlier"', '"complete" : "none"'),
    test: ["test/engine/handoff/unencodableStates.test.ts", "its last snapshot continues when its node leaves"]
  },
  {
    id: "failover-told-as-move",
    what: "the history shows the death of a node as a move",
    rule: "reports",
    edits: edit("src/node/directory/history.ts", "endReason, fate })", "endReason })"),
    test: ["test/engine/supervisor/reports.test.ts", "the history of a process shows its timers"]
  },
  {
    id: "problems-not-requested",
    what: "`doctor` shows the problems of the asked node only",
    rule: "reports",
    edits: edit(
      "src/services/inspection/conditions.ts",
      "ownCondition(engine, withProblems),",
      "ownCondition(engine, false),"
    ),
    test: ["test/engine/process/turns/operating.long.test.ts", "until `restart` fires it again"]
  },
  {
    id: "unreadable-unreported",
    what: "`status` is silent about a state that no node can read",
    rule: "reports",
    edits: edit(
      "src/services/inspection/problems.ts",
      "why === undefined || storeOutageReason",
      "why !== undefined || storeOutageReason"
    ),
    test: ["test/engine/process/turns/operating.long.test.ts", "is reported by every node"]
  },
  {
    id: "rare-failures-alarm",
    what: "a tiny share of failed calls is a condition",
    rule: "reports",
    edits: edit("adapters/observe/failingCalls.ts", " && failures >= MIN_FAILURE_RATE * calls", ""),
    test: ["test/adapters/observe/conditions.test.ts", "raise no condition if they"]
  },
  {
    id: "repeated-timer-unreported",
    what: "`status` is silent about a repeated timer that keeps failing",
    rule: "reports",
    edits: edit(
      "src/process/timers/retries.ts",
      "hasFailed = failures >= FAST_RETRY_COUNT",
      "hasFailed = failures >= FAST_RETRY_COUNT && timer.everyMs === undefined"
    ),
    test: ["test/adapters/observe/conditions.test.ts", "a periodic timer is reported"]
  },
  {
    id: "warnings-unfolded",
    what: "a repeated warning hides all others from `doctor`",
    rule: "reports",
    edits: edit("src/services/inspection/foldedWarnings.ts", "shape = shapeOf(text)", "shape = text"),
    test: ["test/adapters/observe/conditions.test.ts", "repeated warnings share one line"]
  },
  {
    id: "sleepers-counted-without-rest",
    what: "an open dashboard counts millions of names without a rest",
    rule: "reports",
    edits: edit("adapters/observe/sleepingCounts.ts", "RECOUNT_DELAY_FACTOR = 20", "RECOUNT_DELAY_FACTOR = 0"),
    test: ["test/adapters/observe/conditions.test.ts", "sleeping processes costs less"]
  },
  {
    id: "waiting-name-unseen",
    what: "a name that no node can start is no condition",
    rule: "reports",
    edits: edit("src/services/inspection/problems.ts", "reconciler.longWaitLog.describe(sworm.id)", "undefined"),
    test: ["test/adapters/observe/unattended.long.test.ts", "whose init dies"]
  },
  {
    id: "overdue-name-unseen",
    what: "a due name that can't be woken is no condition",
    rule: "reports",
    edits: edit("src/storage/names/dueNames.ts", "OVERDUE_MS = 60_000", "OVERDUE_MS = Infinity"),
    test: ["test/adapters/observe/unattended.long.test.ts", "a process with a due"]
  },
  {
    id: "spent-timer-unseen",
    what: "a timer that is answered with errors is no condition",
    rule: "reports",
    edits: edit("src/node/eventReporter.ts", "if (isSpent)", "if (false)"),
    test: ["test/adapters/observe/unattended.long.test.ts", "a timer whose handler keeps"]
  },
  {
    id: "failed-transaction-unseen",
    what: "failed transactions of a strict store are no condition",
    rule: "reports",
    edits: edit("src/services/inspection/problems.ts", "authority?.lastFailure", "undefined"),
    test: ["test/adapters/observe/unattended.long.test.ts", "assigns no name"]
  },
  {
    id: "failed-race-suspended",
    what: "an execution whose race has failed waits unseen",
    rule: "reports",
    edits: edit("adapters/workflow/pass.ts", "missedResults.size === 0", "false"),
    test: ["test/adapters/workflow/reasons.test.ts", "a failure that suspends an execution"]
  },
  {
    id: "hanging-timer-unseen",
    what: "a timer whose handler never ends is not reported",
    rule: "reports",
    edits: edit("src/process/timers/timerScheduler.ts", "firedMs: process.nowMs(),", ""),
    test: ["test/adapters/observe/unattended.long.test.ts", "whose handler hangs"]
  },
  {
    id: "store-wait-unexplained",
    what: "`explain` is silent about a turn that waits for the store",
    rule: "reports",
    edits: edit("src/services/inspection/explain.ts", "holdUp ?? explanation.why", "explanation.why"),
    test: ["test/engine/process/turns/operating.long.test.ts", "is reported, with advice"]
  },
  {
    id: "daemon-ends-silently",
    what: "a defect outside its effect ends a daemon on each node",
    rule: "reports",
    edits: edit("src/Daemons.ts", "Effect.catchCause(Effect.ignore(runOnce), logFailure)", "Effect.ignore(runOnce)"),
    test: ["test/engine/supervisor/daemonEnds.test.ts", "and stops with its node"]
  },
  {
    id: "passive-try-again",
    what: "`restart` of a passive process advises to try again",
    rule: "reports",
    edits: edit("src/services/inspection/restartProcess.ts", "? PASSIVE_REASON :", "? BUSY_REASON :"),
    test: ["test/engine/process/turns/operating.long.test.ts", "has nothing to restart"]
  },
  {
    id: "store-away-unrepeatable",
    what: "a call with a key is not `Repeatable` while a store is away",
    rule: "reports",
    edits: edit("src/messaging/calls/repeatableErrors.ts", "new KeyedStoreUnavailable(", "new StoreUnavailable("),
    test: ["test/engine/process/turns/operating.long.test.ts", "which is Repeatable if the message has a key"]
  },
  {
    id: "reset-without-copy",
    what: "`reset` overwrites an unreadable state without a copy",
    rule: "rule 1",
    edits: edit("src/supervisor/takeover.ts", "isFromArgs && !dropsState", "false"),
    test: ["test/engine/process/turns/operating.long.test.ts", "reset keeps a copy of it"]
  }
]

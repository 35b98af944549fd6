/** Faults in half-done handlers, hooks, restarts and repeated timers. */
import { edit, type Mutant } from "./mutant.ts"

const rule = "life cycle"
const halfDone = "test/engine/process/lifecycle/halfDone.long.test.ts"
const hooks = "test/engine/process/lifecycle/hooks.long.test.ts"
const schedules = "test/engine/process/lifecycle/schedules.long.test.ts"

export const lifecycleMutants: ReadonlyArray<Mutant> = [
  {
    id: "half-done-call-repeated",
    what: "a snapshot lacks the reply for the retry of a half-done call",
    rule,
    edits: edit("src/storage/commit/committer.ts", "process.handlers.halfDone", "[]"),
    test: [halfDone, "is not repeated after the loss"]
  },
  {
    id: "half-done-key-repeated",
    what: "the key of a half-done call gets no answer",
    rule,
    edits: edit(
      "src/process/messages/idempotentCalls.ts",
      "remember(process, rememberedResponses, id, [CALL_ERROR, HALF_DONE_DETAIL], origin)",
      ""
    ),
    test: [halfDone, "the same key after this fault"]
  },
  {
    id: "half-done-timer-unreported",
    what: "a half-done timer is consumed without a report",
    rule,
    edits: edit("src/process/timers/timerScheduler.ts", "this.report({ ...mark, id },", "void ({ ...mark, id },"),
    test: [halfDone, "is reported once"]
  },
  {
    id: "undone-fork-answered",
    what: "a handler answers although a rollback has removed the change of its fork",
    rule,
    edits: edit("src/process/state/processImage.ts", "author === cause || author.onRolledBack(version)", "void 0"),
    test: [halfDone, "a fiber that the handler forked"]
  },
  {
    id: "hook-cast-waits",
    what: "a cast from init waits for its own process",
    rule,
    edits: edit("src/messaging/calls/castSender.ts", "isInHook(from) && mayDeadlock", "false"),
    test: [hooks, "doesn't block init during a wake"]
  },
  {
    id: "overdue-hook-writes",
    what: "an overdue stop hook changes the next instance",
    rule,
    edits: edit("src/process/lifecycle/processCode.ts", "this.#process.retireInstance()", "void 0"),
    test: [hooks, "reach the next instance"]
  },
  {
    id: "restart-abandons-commit",
    what: "a restart doesn't wait for the commit that is under way",
    rule,
    edits: edit("src/process/lifecycle/lifecycle.ts", "snapshots?.awaitWrites()", "undefined"),
    test: [hooks, "waits for a commit"]
  },
  {
    id: "crash-drops-timer-silently",
    what: "a crash removes a timer that `run` has set, and logs nothing",
    rule,
    edits: edit(
      "src/process/state/atomic.ts",
      'this.reportRemovedChanges(stored?.version ?? 0, "its process has crashed", false)',
      ""
    ),
    test: [hooks, "logs the loss"]
  },
  {
    id: "deploy-leaves-job-asleep",
    what: "no cron job is woken when a host leaves",
    rule,
    edits: edit("src/storage/names/cronJobs.ts", "jobs.toWake = new Set(jobs.names)", "void 0"),
    test: [schedules, "the jobs from whereisOrRegister"]
  },
  {
    id: "refused-timer-repeats",
    what: "a copy that can't commit repeats the handler of a timer",
    rule,
    edits: edit("src/process/timers/timerScheduler.ts", " || snapshots?.isRefused === true", ""),
    test: [schedules, "once at most for one due time"]
  },
  {
    id: "short-tick-writes-claim",
    what: "each tick of a short period writes the claim",
    rule,
    edits: edit("src/process/state/nonAtomic.ts", "if (!isShortTick) ", ""),
    test: [schedules, "for each tick of a short period"]
  }
]

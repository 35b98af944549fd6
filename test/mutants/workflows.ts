/** Faults in the workflow engine, and in the commits and logs on which it stands. */
import { edit, type Mutant } from "./mutant.ts"

const ownTurns = "test/engine/process/turns/selfTurns.test.ts"
const cluster = "test/adapters/workflow/cluster.test.ts"
const compensations = "test/adapters/workflow/compensations.long.test.ts"
const innocents = "test/adapters/workflow/innocents.test.ts"
const reasons = "test/adapters/workflow/reasons.test.ts"
const timeouts = "test/adapters/workflow/timeouts.test.ts"
const engine = "test/adapters/workflow/engine.test.ts"

export const workflowMutants: ReadonlyArray<Mutant> = [
  {
    id: "replay-forgets-failed-compensation",
    what: "a compensation that failed before a crash is missing from the reason",
    rule: "workflows",
    edits: edit("adapters/workflow/steps.ts", "pass.failures.noteStepExit(key, exit, isCompensation)", ""),
    test: [reasons, "say why an execution has failed"]
  },
  {
    id: "unrecorded-secrets-shown",
    what: "a value that an earlier release has stored is shown",
    rule: "workflows",
    edits: edit("adapters/workflow/journalEntries.ts", "secrets ?? undefined", "secrets ?? []"),
    test: [reasons, "without a record of its secrets"]
  },
  {
    id: "moved-secret-shown",
    what: "a secret is looked for in its decoded place, although a transformation has moved it",
    rule: "workflows",
    edits: edit("adapters/workflow/secrets.ts", "if (ast.encoding !== undefined) return WHOLE_VALUE", ""),
    test: [reasons, "a secret in"]
  },
  {
    id: "abandoned-pass-retries",
    what: "a call in a finalizer of an abandoned pass is retried without end",
    rule: "workflows",
    edits: edit("adapters/workflow/retry.ts", " || pass?.isAbandoned === true", ""),
    test: ["test/adapters/workflow/abandonedCalls.test.ts", "once its execution has moved away"]
  },
  {
    id: "part-of-unstored-log",
    what: "a part of a log gets entries of a turn whose commit is refused",
    rule: "logs",
    edits: edit(
      "src/storage/snapshots/rowStore.ts",
      "this.writeItems(change.items)",
      "this.writeItems([...change.items, ...change.parts])"
    ),
    test: ["test/engine/storage/commit/rules.long.test.ts", "writes no part of a log"]
  },
  {
    id: "unstored-part-sealed",
    what: "entries leave the state although their part is not stored",
    rule: "logs",
    edits: edit("src/storage/snapshots/rowStore.ts", "hasParts: isDone", "hasParts: true"),
    test: [ownTurns, "the state while its segments can't be stored"]
  },
  {
    id: "commit-in-handler",
    what: "a handler waits for a commit behind itself",
    rule: "commits",
    edits: edit("src/process/self.ts", "process.image.ifOpen(writer) !== undefined", "false"),
    test: [ownTurns, "waits for the running handler"]
  },
  {
    id: "step-on-outdated-copy",
    what: "an outdated copy begins a step",
    rule: "workflows",
    edits: edit("adapters/workflow/steps.ts", "yield* journal.confirm", ""),
    test: [cluster, "begins no step on the instance that is outdated"]
  },
  {
    id: "running-execution-unmarked",
    what: "a running execution waits for a call after the loss of all nodes",
    rule: "workflows",
    edits: edit("adapters/workflow/stateChanges.ts", 'status === "Running" || isExpired ||', "isExpired ||"),
    test: [cluster, "continue by themselves after restarts of all"]
  },
  {
    id: "move-compensates",
    what: "an abandoned pass starts its compensations",
    rule: "workflows",
    edits: edit("adapters/workflow/pass.ts", "instance.abandoned = true", "instance.abandoned = false"),
    test: [cluster, "start no compensation for that"]
  },
  {
    id: "leave-cuts-activities",
    what: "a node leaves without waiting for its activities",
    rule: "workflows",
    edits: edit("adapters/workflow/steps.ts", "isClock ? run : activities.count(run, () => pass.isAbandoned)", "run"),
    test: [cluster, "finish their running activities"]
  },
  {
    id: "lost-activity-uncompensated",
    what: "an interrupt skips the activity that a lost node has begun",
    rule: "workflows",
    edits: edit("adapters/workflow/pass.ts", "this.#isRecovering && wasRunning", "false && wasRunning"),
    test: [cluster, "compensate an activity that a crash"]
  },
  {
    id: "recovery-outruns-interrupt",
    what: "an execution goes on after a crash, in spite of its interrupt",
    rule: "workflows",
    edits: edit("adapters/workflow/pass.ts", "this.#isRecovering &&= ", "void "),
    test: [cluster, "compensate an activity that a crash"]
  },
  {
    id: "interrupt-not-final",
    what: "an execution succeeds after its compensations have begun",
    rule: "workflows",
    edits: edit("adapters/workflow/pass.ts", "Effect.asVoid(journal.commit(storeInterruptAsUnsafe))", "Effect.void"),
    test: [cluster, "stay interrupted after a crash"]
  },
  {
    id: "undone-goes-on",
    what: "a replay begins a step after the compensations of a failure have begun",
    rule: "workflows",
    edits: edit("adapters/workflow/compensationGuard.ts", "if (pass.isFinalizing)", "if (true)"),
    test: ["test/adapters/workflow/compensationGuard.long.test.ts", "a corrected program"]
  },
  {
    id: "timeout-forgotten",
    what: "a replay runs an activity that a timeout has cut off",
    rule: "workflows",
    edits: edit("adapters/workflow/timeouts.ts", "endedSleeps.length === 0 ||", "true ||"),
    test: ["test/adapters/workflow/compensationGuard.long.test.ts", "has timed out"]
  },
  {
    id: "resume-forgets-timeout",
    what: "a resume runs an activity whose fallback has begun",
    rule: "workflows",
    edits: edit("adapters/workflow/timeouts.ts", "this.#unhandledTimeouts = []", ""),
    test: [timeouts, "only the fallback"]
  },
  {
    id: "undone-succeeds",
    what: "a replay succeeds after the compensations of a failure have begun",
    rule: "workflows",
    edits: edit("adapters/workflow/pass.ts", "!succeedsOrSuspends ||", "true ||"),
    test: ["test/adapters/workflow/compensationGuard.long.test.ts", "its end"]
  },
  {
    id: "ended-activity-uncompensated",
    what: "a branch is interrupted while the result of its activity is stored",
    rule: "workflows",
    edits: edit("adapters/workflow/steps.ts", 'if (result.exit._tag === "Success")', "if (false)"),
    test: [compensations, "a sibling fails"]
  },
  {
    id: "replay-drops-compensation",
    what: "a replay cuts off a branch before it has got its stored result",
    rule: "workflows",
    edits: edit("adapters/workflow/steps.ts", "if (isSuccess(journal.get(key)))", "if (false)"),
    test: [compensations, "a replay follows"]
  },
  {
    id: "timeout-beats-ended-activity",
    what: "a timeout discards a result that is being stored",
    rule: "workflows",
    edits: edit("adapters/workflow/branches.ts", "waits.length === 0", "true"),
    test: [compensations, "a timeout within"]
  },
  {
    id: "outage-makes-suspects",
    what: "a takeover after an outage of the store counts as a death",
    rule: "workflows",
    edits: edit("src/supervisor/probations.ts", "followsOutage(core, suspicion)", "false"),
    test: ["test/adapters/workflow/innocents.long.test.ts", "database outages put no"]
  },
  {
    id: "no-early-retry",
    what: "the first quarantine of an execution lasts for minutes",
    rule: "workflows",
    edits: edit("adapters/workflow/engine.ts", "retriesEarly: true", "retriesEarly: false"),
    test: [innocents, "a healthy execution continues"]
  },
  {
    id: "overload-ends-job-lease",
    what: "a worker whose calls an overload refuses loses its item",
    rule: "workflows",
    edits: edit("adapters/workflow/queueStore.ts", "error instanceof SwormError.Overloaded", "false"),
    test: ["test/adapters/workflow/queueOverload.test.ts", "keeps and settles its item"]
  },
  {
    id: "child-result-unkept",
    what: "a replay starts a child again that has expired",
    rule: "workflows",
    edits: edit("adapters/workflow/children.ts", "!wasStarted && !pass.isStopping", "!pass.isStopping"),
    test: [engine, "run again for a parent that outlives it"]
  },
  {
    id: "parked-with-permit",
    what: "a pass is parked within a finalizer of the user",
    rule: "workflows",
    edits: edit("adapters/workflow/pass.ts", "if (branches.fibers.finalizers.wouldRunOnSuspension) return false", ""),
    test: ["test/adapters/workflow/parkedPass.long.test.ts", "releases its permit"]
  }
]

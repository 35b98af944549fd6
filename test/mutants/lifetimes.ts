/** Faults in the services, the order and the overlap of the user's code. */
import { edit, type Mutant } from "./mutant.ts"

const folder = "test/engine/process/lifetimes"
const ownServices = `${folder}/ownServices.test.ts`
const oneRun = `${folder}/oneRun.long.test.ts`
const stopBeforeInit = `${folder}/stopBeforeInit.long.test.ts`

export const lifetimeMutants: ReadonlyArray<Mutant> = [
  {
    id: "init-gets-callers-services",
    what: "init keeps the services of a local caller",
    rule: "own services",
    edits: edit(
      "src/process/lifecycle/processCode.ts",
      "withOwnServices(inContext(",
      "Effect.provideContext(inContext("
    ),
    test: [ownServices, "are provided to acquire"]
  },
  {
    id: "finalizer-gets-readers-services",
    what: "the finalizer of a stream runs with the services of the reader that leaves",
    rule: "own services",
    edits: edit("src/util/effect/ownServices.ts", "withServices(Scope.close(scope, exit))", "Scope.close(scope, exit)"),
    test: [ownServices, "its finalizer when the reader leaves"]
  },
  {
    id: "run-overlaps-previous",
    what: "the execution of run after a failed move doesn't wait for the previous one",
    rule: "one run at a time",
    edits: edit("src/process/lifecycle/runHookExecutor.ts", "const MIN_WAIT_MS = 60_000", "const MIN_WAIT_MS = 0"),
    test: [oneRun, "waits for the previous `run` to end"]
  },
  {
    id: "run-scope-stays-open",
    what: "the scope of an execution stays open when the next execution begins",
    rule: "one run at a time",
    edits: edit(
      "src/process/lifecycle/runHookExecutor.ts",
      "this.#fork(this.#trackAsLast(closeScopeOf(this.#process, scope, Exit.void)))",
      ""
    ),
    test: [oneRun, "closes before `run` restarts after a merge"]
  },
  {
    id: "run-blocks-merge",
    what: "a merge waits without a limit for a run that doesn't end",
    rule: "one run at a time",
    edits: edit("src/process/lifecycle/lifecycle.ts", "code.stopRunBriefly()", "code.stopRun()"),
    test: [oneRun, "keeps the state and logs a warning"]
  },
  {
    id: "move-outruns-finalizer",
    what: "a move waits for finalizers only for handoffTimeout",
    rule: "one run at a time",
    edits: edit("src/handoff/source.ts", "{ until: isLeaving }", "{ until: () => true }"),
    test: [oneRun, "waits for a finalizer that outlasts handoffTimeout"]
  },
  {
    id: "init-before-stop",
    what: "in a move without a state, init runs before the old instance's stop hook",
    rule: "order of a move",
    edits: edit("src/handoff/targetRequests.ts", "process.lifecycle.hasCleanup", "false"),
    test: [stopBeforeInit, "lets init load what the stop hook has saved"]
  },
  {
    id: "init-beside-init",
    what: "a second move calls init while the interrupted init of the first move is acquiring a resource",
    rule: "order of a move",
    edits: edit("src/process/lifecycle/lifecycle.ts", "code.hasCleanup || this.#isAcquiring", "code.hasCleanup"),
    test: [stopBeforeInit, "before a second move calls init"]
  },
  {
    id: "needless-late-init",
    what: "an instance without a hook or a finalizer closes before init has succeeded",
    rule: "order of a move",
    edits: edit("src/handoff/targetRequests.ts", "process.lifecycle.hasCleanup", "true"),
    test: [stopBeforeInit, "is no stop hook or finalizer"]
  },
  {
    id: "state-before-init",
    what: "a process whose init is deferred has undefined as its state",
    rule: "order of a move",
    edits: edit(
      "src/process/lifecycle/processCode.ts",
      "if (handoff !== undefined) process.image.start(handoff)",
      "process.image.start(handoff ?? { state: undefined })"
    ),
    test: [`${folder}/awaitingInit.long.test.ts`, "that init returns as their first value"]
  },
  {
    id: "conflict-before-init",
    what: "a superseded instance whose deferred init has not returned reports a lost state",
    rule: "order of a move",
    edits: edit("src/supervisor/conflictResolver.ts", "type.hasState && !image.awaitsInit", "type.hasState"),
    test: [`${folder}/awaitingInit.long.test.ts`, "reports no lost state if that instance loses"]
  },
  {
    id: "merge-before-init",
    what: "a deferred init replaces the result of a merge",
    rule: "order of a move",
    edits: edit("src/supervisor/conflictMerger.ts", "process.isMovable ||", "process.isServing ||"),
    test: [`${folder}/awaitingInit.long.test.ts`, "is resolved after init if that instance survives"]
  },
  {
    id: "correction-before-init",
    what: "a deferred init replaces an operator's correction",
    rule: "order of a move",
    edits: edit("src/services/inspection/stateCorrections.ts", "process.deferredStart !== undefined", "false"),
    test: [`${folder}/awaitingInit.long.test.ts`, "rejects an operator's state correction"]
  },
  {
    id: "move-costs-name",
    what: "a process that starts nowhere after a move loses its name",
    rule: "order of a move",
    edits: edit("src/process/lifecycle/lifecycle.ts", "stop.mustNotEnd = deferredStart !== undefined", ""),
    test: [stopBeforeInit, "keeps its name, pauses and retries"]
  },
  {
    id: "stream-outruns-hook",
    what: "a stream shows changes that it makes during beginHandoff, which the next instance lacks",
    rule: "streams",
    edits: edit(
      "src/handoff/packProcess.ts",
      "process.lifecycle.noteFinalImage()\n    const isStillValid",
      "const isStillValid"
    ),
    test: ["test/engine/handoff/lateStreamChanges.long.test.ts", "if a slow beginHandoff reads the state"]
  },
  {
    id: "stream-commit-waits-for-move",
    what: "the commit of a stream's finalizer waits for the move that has ended the stream",
    rule: "streams",
    edits: edit(
      "src/process/messages/explicitCommits.ts",
      'isOfStream ? lifecycle.step === "streams" : !hasRun',
      "!hasRun"
    ),
    test: ["test/engine/process/turns/streamFinalizers.long.test.ts", "is stored once when a move or"]
  },
  {
    id: "last-commit-once",
    what: "the last commit of a shutdown isn't retried",
    rule: "changes outside a turn",
    edits: edit(
      "src/process/lifecycle/lifecycle.ts",
      "Effect.timeoutOption(Effect.repeat(commit, retries), COMMIT_MS)",
      "Effect.timeoutOption(commit, COMMIT_MS)"
    ),
    test: ["test/engine/process/places/changesOutsideTurns.long.test.ts", "recovers from an outage in time"]
  }
]

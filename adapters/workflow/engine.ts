/**
 * Implements `WorkflowEngine`. `register` hosts a workflow's sworm, and the functions for callers send messages to
 * executions.
 */
import { Context, Effect, Layer, Ref, Scope, Semaphore } from "effect"
import { type Workflow, WorkflowEngine } from "effect/workflow"
import { Log, type Placement, Process, type Sworm, SwormError } from "../../mod.ts"
import { ActivityConcurrency } from "./annotations.ts"
import { executeChild, interruptChildren } from "./children.ts"
import { beforeNewStep } from "./compensationGuard.ts"
import { Execution, type Interrupt, NOT_STARTED } from "./execution.ts"
import { handlers } from "./handlers.ts"
import { canPark, checkInternals } from "./internalsProbes.ts"
import { childKey, deferredKey, describeKey, discardedKey, JOURNAL_FULL, signalledKey } from "./journalEntries.ts"
import { MinParkedSize } from "./parkedPass.ts"
import { rejectValue, Retrier } from "./retry.ts"
import { type ExecuteOptions, Messenger } from "./messenger.ts"
import type { Pass, RegisteredWorkflow } from "./pass.ts"
import { asShutdownStep, RunningActivities } from "./runningActivities.ts"
import { RunningExecution } from "./runningExecution.ts"
import { runningJobsOfBackend } from "./runningJobs.ts"
import { type SecretPaths, secretsOfResult } from "./secrets.ts"
import { ResidentExecution } from "./stateChanges.ts"
import {
  activityExecute,
  currentPass,
  deferredResult,
  markingResultReceived,
  notingStepFinalizer,
  scheduleClock
} from "./steps.ts"
import { type AnyResult, codecsOf, deferredExits, rejectAmbiguousUnions } from "./valueCodecs.ts"
import { type Clients, swormOf } from "./workflowSworms.ts"

/** The options of a node that runs workflows. */
export interface HostSettings {
  readonly retentionMs: number
  readonly finishMs: number
  readonly placement: Placement.Placement | undefined
}

type EngineService = WorkflowEngine.WorkflowEngine["Service"]

/**
 * How long after the deletion of a child execution its parents are asked to check whether the child exists. The delay
 * leaves time for the deletion to be stored.
 */
const REMOVAL_DELAY_MS = 2000

const readResult = (workflow: Workflow.Any, text: string): Effect.Effect<AnyResult> =>
  Effect.catch(codecsOf(workflow).result.read(text), (why) => rejectValue(`result of "${workflow._tag}"`, why))

const makeExecute = (messenger: Messenger) =>
  Effect.fnUntraced(
    function* (workflow: Workflow.Any, options: ExecuteOptions): Effect.fn.Return<AnyResult | undefined> {
      const pass = yield* currentPass
      if (pass !== undefined) {
        const key = (options.discard ? discardedKey : childKey)(workflow._tag, options.executionId)
        return yield* pass.timeouts.step(key, executeChild(messenger, pass, workflow, options))
      }
      while (true) {
        const initialOutcome = yield* messenger.start(workflow, options, null)
        if (options.discard) return undefined
        const { result, status } = yield* messenger.awaitSettled(
          { workflow: workflow._tag, id: options.executionId },
          initialOutcome
        )
        if (status !== "NotStarted") return yield* readResult(workflow, result)
      }
    }
  )

const makeActivitySemaphore = ({ _tag, annotations }: Workflow.Any): Effect.Effect<Semaphore.Semaphore | undefined> => {
  const limit = Context.get(annotations, ActivityConcurrency)
  if (limit === Infinity) return Effect.undefined
  if (Number.isInteger(limit) && limit > 0) return Semaphore.make(limit)
  const what = `ActivityConcurrency of "${_tag}"`
  return Effect.die(new SwormError.InvalidInput({ what, detail: `${limit}: give a whole number above 0` }))
}

/**
 * Runs `signal`, which completes a deferred of another execution, unless this execution's journal shows that the signal
 * was already sent.
 */
const signalOnce = (pass: Pass, target: string, signal: Effect.Effect<boolean>): Effect.Effect<boolean> => {
  const { branches, journal, timeouts } = pass
  const key = signalledKey(target)
  const signalAndRecord = Effect.tap(signal, (isStored) => isStored ? journal.record(key, "null") : Effect.void)
  const send = branches.step(Effect.andThen(beforeNewStep(pass), signalAndRecord))
  return timeouts.step(key, journal.get(key) === undefined ? send : Effect.succeed(true))
}

/**
 * The paths of the `Redacted` values in the result of the deferred that is being completed. The paths travel in the
 * context, because Effect passes the deferred's exit to the engine without its schema.
 */
const DeferredSecrets = Context.Reference<SecretPaths>("sworm/workflow/DeferredSecrets", {
  defaultValue: () => [["value"], ["error"]]
})

const makeDeferredDone = (messenger: Messenger): WorkflowEngine.Encoded["deferredDone"] =>
  Effect.fnUntraced(function* ({ deferredName, executionId: id, exit, workflowName: workflow }) {
    const key = deferredKey(deferredName)
    const what = describeKey(key).replace(/^the /, "")
    const text = yield* Effect.catch(deferredExits.write(exit), (why) => rejectValue(what, why))
    const [pass, secrets] = [yield* currentPass, yield* DeferredSecrets]
    if (pass?.self.name === id && pass.registered.workflow._tag === workflow) {
      pass.branches.undeliveredResults.markUndelivered(yield* Effect.fiber)
      // No other result is delivered during this write. The deferred may hold the winner of a race, and the winner may
      // also decide an enclosing race.
      return void (yield* pass.branches.holdResultsDuring(pass.journal.record(key, text, { secrets })))
    }
    const signal = messenger.signal({ workflow, id }, key, text, secrets)
    if (!(yield* pass === undefined ? signal : signalOnce(pass, `${workflow}/${id}/${deferredName}`, signal))) {
      yield* rejectValue(what, `has no room: ${JOURNAL_FULL}`)
    }
  })

const makeRegister = (
  backend: Context.Context<Sworm.Backend>,
  parts: { readonly clients: Clients; readonly retrier: Retrier; readonly engine: () => EngineService },
  messenger: Messenger,
  { finishMs, retentionMs, placement }: HostSettings
): WorkflowEngine.Encoded["register"] => {
  const hostedTags = new Set<string>()
  const jobs = runningJobsOfBackend(backend)
  jobs.finishMs = finishMs
  return Effect.fnUntraced(function* (workflow, body) {
    const tag = workflow._tag
    if (hostedTags.has(tag)) {
      const detail = "this node has it already. Provide its layer once, or give the other workflow another name"
      return yield* Effect.die(new SwormError.InvalidInput({ what: `workflow "${tag}"`, detail }))
    }
    yield* rejectAmbiguousUnions(workflow)
    yield* Effect.acquireRelease(
      Effect.sync(() => hostedTags.add(tag)),
      () => Effect.sync(() => hostedTags.delete(tag))
    )
    const registered: RegisteredWorkflow = {
      workflow,
      body,
      engine: parts.engine(),
      activities: new RunningActivities(),
      slots: yield* makeActivitySemaphore(workflow),
      minParkedSize: canPark() ? yield* MinParkedSize : Infinity,
      interruptChildren: (pass) => interruptChildren(messenger, pass)
    }
    const scope = yield* Effect.scope
    const sworm = swormOf(tag, placement)
    const executionsLayer = sworm.toLayer(Execution, () => Effect.sync(() => new ResidentExecution(retentionMs)), {
      // A new process is marked as busy in `init`, so that the busy flag is stored with the first write to the name
      // store, and needs no write of its own.
      init: (context) =>
        Effect.as(context.handoff === undefined ? Process.markBusy(context, true) : Effect.void, NOT_STARTED),
      run: (self) => new RunningExecution({ ...parts, messenger, registered }, self).run,
      quarantine: {
        attempt: ({ journal, marks = 0, received = 0, status }) =>
          status === "Running" ? `its step ${Log.length(journal) - marks - received}` : undefined,
        retriesEarly: true,
        during: (reason, self) => new RunningExecution({ ...parts, messenger, registered }, self).awaitResume(reason)
      },
      stop: (reason, { state }) => {
        const { parents } = Ref.getUnsafe(state)
        if (reason !== "Unregistered" || parents.length === 0) return Effect.void
        const notifyParents = Effect.forEach(parents, (parent) => messenger.check(parent), { concurrency: 16 })
        return Effect.asVoid(Effect.forkIn(Effect.delay(notifyParents, REMOVAL_DELAY_MS), scope))
      },
      handlers
    })
    const services = Context.merge(backend, yield* Effect.context<Scope.Scope>())
    yield* Effect.provideContext(Layer.build(Layer.provide(sworm.layer, executionsLayer)), services)
    // This finalizer waits for the running activities and jobs. It runs before the sworm's own finalizer, which moves
    // the executions to other nodes.
    const finishRunningWork = Effect.all([registered.activities.finish(tag, finishMs), jobs.awaitJobsOf(tag)], {
      concurrency: 2
    })
    yield* Effect.addFinalizer(() => asShutdownStep(backend, finishRunningWork))
  })
}

const warnOfClientOnly: WorkflowEngine.Encoded["register"] = ({ _tag }) =>
  Effect.logWarning(`The workflow "${_tag}" doesn't run on this node, which has layerClient. Use layer to run it here`)

/** Creates an engine. Without `settings`, the engine is only a client, and runs no workflows. */
export const makeEngine = Effect.fnUntraced(function* (
  clients: Clients,
  settings: HostSettings | undefined
): Effect.fn.Return<EngineService, never, Sworm.Backend | Scope.Scope> {
  if (settings !== undefined) yield* checkInternals()
  const backend = yield* Effect.context<Sworm.Backend>()
  const retrier = yield* Retrier.make
  const messenger = new Messenger(clients, retrier)
  const makeResumeOrInterrupt = (interrupt: Interrupt) => ({ _tag: workflow }: Workflow.Any, id: string) =>
    messenger.poke({ workflow, id }, interrupt)
  const baseEngine = WorkflowEngine.makeUnsafe({
    register: settings === undefined
      ? warnOfClientOnly
      : makeRegister(backend, { clients, retrier, engine: () => engine }, messenger, settings),
    execute: makeExecute(messenger) as WorkflowEngine.Encoded["execute"],
    awaitComplete: ({ _tag: workflow }, id) => messenger.awaitEnd({ workflow, id }),
    poll: (workflow, id) =>
      Effect.flatMap(
        messenger.poll({ workflow: workflow._tag, id }),
        ({ result }) => result === "" ? Effect.succeedNone : Effect.asSome(readResult(workflow, result))
      ),
    resume: makeResumeOrInterrupt("no"),
    interrupt: makeResumeOrInterrupt("safe"),
    interruptUnsafe: makeResumeOrInterrupt("unsafe"),
    activityExecute,
    deferredResult,
    deferredDone: makeDeferredDone(messenger),
    scheduleClock: (_, { clock }) => scheduleClock(clock)
  })
  const engine: EngineService = {
    ...baseEngine,
    activityExecute: (activity, attempt) => markingResultReceived(baseEngine.activityExecute(activity, attempt)),
    deferredResult: (deferred) => notingStepFinalizer(markingResultReceived(baseEngine.deferredResult(deferred))),
    deferredDone: (deferred, options) =>
      Effect.provideService(
        markingResultReceived(baseEngine.deferredDone(deferred, options)),
        DeferredSecrets,
        secretsOfResult(deferred)
      ),
    // A scope that is never closed receives, and so disables, the finalizer with which Effect would interrupt a child
    // workflow. That finalizer misses the children in races, and wrongly interrupts the children of compensations.
    execute: (workflow, options) =>
      notingStepFinalizer(
        Effect.suspend(() =>
          Effect.provideService(baseEngine.execute(workflow, options), Scope.Scope, Scope.makeUnsafe())
        )
      )
  }
  return engine
})

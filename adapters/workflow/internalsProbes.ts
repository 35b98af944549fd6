/**
 * Tests the workflow engine's assumptions about Effect's internals, which `docs/internals/reliances.md` lists. The
 * probes run Effect's real steps against a stand-in for the engine. They are synchronous, so that they don't change
 * the order of any other work.
 */
import { Context, Effect, Fiber, Function, Result, Schedule, Schema, Scope, Semaphore } from "effect"
import { WebCrypto } from "effect/crypto"
import { Activity, DurableClock, DurableDeferred, DurableQueue, Workflow, WorkflowEngine } from "effect/workflow"
import { SwormError } from "../../mod.ts"
import { AWAITS_RESULT_LABEL, FiberTree } from "./fiberTree.ts"
import { CLOCK_PREFIX, RACE_PREFIX, RETRY_PREFIX } from "./journalEntries.ts"
import { deferredNameOfJob, DURABLE_QUEUE_PREFIX } from "./runningJobs.ts"
import { recognizesRedacted } from "./secrets.ts"
import { UndeliveredResults } from "./undeliveredResults.ts"
import { warn } from "./warn.ts"

type Body = Effect.Effect<
  unknown,
  unknown,
  WorkflowEngine.WorkflowEngine | WorkflowEngine.WorkflowInstance | Scope.Scope
>

const NAME = "probe"

const makeWorkflow = () => Workflow.make(NAME, { payload: {}, idempotencyKey: () => "key" })

const makeRace = (branch: Body): Body =>
  DurableDeferred.raceAll({ name: NAME, success: Schema.Unknown, error: Schema.Unknown, effects: [branch] })

/** The engine's observations of a body, up to its first wait. */
interface Observation {
  /** The name of the last activity or deferred that the body has requested. */
  stepName?: string
  /** The algorithm and the input of the hash that the body waits for. */
  hashed?: string
  hasEnded?: boolean
  hasUserFinalizer?: boolean
}

/** Runs a body until it waits for a step or a hash, neither of which ever completes. */
const observe = (body: Body): Observation => {
  const fibers = new FiberTree()
  const { finalizers } = fibers
  const seen: Observation = {}
  const waitForStep = ({ name }: { readonly name: string }) =>
    Effect.withFiber((fiber) => {
      seen.stepName = name
      finalizers.enterStep(fiber)
      return Effect.callback<never>(() => {}, { blockedOn: AWAITS_RESULT_LABEL })
    })
  // The hash of a child's id stands in for the wait for that child, which would begin only after a promise.
  const digest = (algorithm: string, input: Uint8Array): Promise<never> => {
    seen.hashed = `${algorithm} ${new TextDecoder().decode(input)}`
    finalizers.enterStep(Fiber.getCurrent()!)
    finalizers.noteWaiting(Fiber.getCurrent()!)
    return new Promise(() => {})
  }
  const services = Context.make(Scope.Scope, Scope.makeUnsafe()).pipe(
    Context.add(WorkflowEngine.WorkflowEngine, { activityExecute: waitForStep, deferredResult: waitForStep } as never),
    Context.add(WorkflowEngine.WorkflowInstance, WorkflowEngine.WorkflowInstance.initial(makeWorkflow(), NAME)),
    Context.add(WebCrypto.WebCrypto, { subtle: { digest } } as never)
  )
  const enterBody = Effect.withFiber((fiber) => (finalizers.enterBody(fiber, undefined), body))
  const fiber = Effect.runForkWith(services)(fibers.supervise(Effect.ensuring(enterBody, Effect.void)))
  seen.hasEnded = fiber.pollUnsafe()?._tag === "Success"
  seen.hasUserFinalizer = finalizers.wouldRunOnSuspension
  fiber.interruptUnsafe()
  return seen
}

/** Whether each kind of a user's finalizer is found around a step, while Effect's own finalizers are ignored. */
const findsUserFinalizers = (): boolean => {
  const wait = DurableDeferred.await(DurableDeferred.make(NAME))
  const steps = [wait, makeRace(wait), makeWorkflow().execute({})]
  const waitWithResource = Effect.andThen(Effect.addFinalizer(() => Effect.void), wait)
  const bodiesWithFinalizers = [
    ...steps.map((step) => Semaphore.makeUnsafe(1).withPermit(step)),
    Effect.ensuring(wait, Effect.void),
    Effect.onInterrupt(wait, () => Effect.void),
    Effect.acquireUseRelease(Effect.void, () => wait, () => Effect.void),
    Effect.scoped(waitWithResource),
    waitWithResource
  ]
  const loops = [1, 2].map((concurrency) => Effect.all([wait, wait], { concurrency }))
  return bodiesWithFinalizers.every((body) => observe(body).hasUserFinalizer) &&
    ![...steps, ...loops].some((body) => observe(body).hasUserFinalizer)
}

/** Whether `UndeliveredResults` can postpone the interruption of a branch, in each way that Effect forks branches. */
const postponesInterruptions = (): boolean => {
  const forks: ReadonlyArray<(branch: Effect.Effect<never>) => Effect.Effect<unknown, unknown>> = [
    (branch) => Effect.race(branch, Effect.void),
    (branch) => Effect.all([branch, Effect.fail(NAME)], { concurrency: 2 }),
    (branch) => Effect.flatMap(Effect.forkChild(branch, { startImmediately: true }), Fiber.interrupt)
  ]
  return forks.every((fork) => {
    const fibers = new FiberTree()
    const undeliveredResults = new UndeliveredResults(fibers, () => {})
    let isInterrupted = false
    const branch = Effect.withFiber((fiber) => {
      undeliveredResults.markUndelivered(fiber)
      return Effect.onInterrupt(Effect.never, () => Effect.sync(() => isInterrupted = true))
    })
    Effect.runFork(fibers.supervise(fork(branch)))
    const isPostponed = !isInterrupted
    undeliveredResults.close()
    return isPostponed
  })
}

const hasKnownStepNames = (): boolean => {
  const clock = { name: NAME, duration: 1 }
  const queue = DurableQueue.make({ name: NAME, payload: {}, idempotencyKey: () => NAME })
  const retry = Activity.retry(Effect.fail(NAME), { name: NAME, schedule: Schedule.forever })
  const names = [
    [DurableClock.make(clock).deferred.name, CLOCK_PREFIX],
    [queue.deferred.name, DURABLE_QUEUE_PREFIX],
    [observe(DurableClock.sleep(clock)).stepName, CLOCK_PREFIX],
    [observe(makeRace(Effect.never)).stepName, RACE_PREFIX],
    [observe(retry).stepName, RETRY_PREFIX]
  ] as const
  // A step that hasn't reached the engine synchronously proves no change, and must not keep a node from starting.
  return names.every(([name, prefix]) => name === undefined || name.startsWith(prefix + NAME))
}

/** Whether `Branches` notices each wait for the hash of an id. A synchronous hash involves no wait. */
const seesWaitsForHashes = (): boolean =>
  [makeWorkflow().executionId({}), Activity.idempotencyKey(NAME)].map(observe)
    .every(({ hasEnded, hashed }) => hasEnded || hashed !== undefined)

interface WorkflowReliance {
  readonly probe: () => boolean
  /** The consequence of a failed probe. */
  readonly consequence: string
  /** Whether executions could go wrong if a node ran them without this internal. */
  readonly isRequired?: true
}

/** The internals on which the workflow engine relies, by the names that the log shows. */
export const WORKFLOW_RELIANCES: Readonly<Record<string, WorkflowReliance>> = {
  "interruptions": { probe: postponesInterruptions, consequence: "Compensations could be skipped", isRequired: true },
  "step names": { probe: hasKnownStepNames, consequence: "Replays could repeat finished steps", isRequired: true },
  "id hashing": { probe: seesWaitsForHashes, consequence: "Replays could change a race's winner", isRequired: true },
  "finalizers": {
    probe: findsUserFinalizers,
    consequence: "Large executions replay for each result instead of waiting in memory, which is slower"
  },
  "journal secrets": {
    probe: recognizesRedacted,
    consequence: "Operators will not see the payloads and results that this node stores, since they may have secrets"
  },
  "execution ids": {
    probe: () => observe(makeWorkflow().executionId({})).hashed === `SHA-256 ${NAME.length}:${NAME}:key`,
    consequence: "An idempotency key may not find its earlier execution, so look executions up by their ids"
  }
}

/** Runs a probe once. A probe that throws has failed. */
const passes = Function.memoize((probe: () => boolean): boolean => Result.getOrElse(Result.try(probe), () => false))

/** Whether passes may be parked. Otherwise a parked pass could keep a permit that a suspension would release. */
export const canPark = (): boolean => passes(findsUserFinalizers)

const describeFailure = (name: string, consequence: string): string =>
  `Sworm's probe "${name}" has failed. ${consequence}. Upgrade Sworm, or use an earlier Effect`

const loggedWarnings = new Set<string>()

const warnOnce = (text: string): Effect.Effect<void> => {
  if (loggedWarnings.has(text)) return Effect.void
  loggedWarnings.add(text)
  return warn(text)
}

const warnOfFailure = (name: string, consequence: string): Effect.Effect<void> =>
  warnOnce(`The internals of Effect have changed: ${describeFailure(name, consequence)}`)

const hasSupervisors = (): boolean => "withSupervisor" in Effect

const NO_SUPERVISORS = `Sworm's probe "supervisors" has failed, so a timeout or a race could skip a compensation. ` +
  "Workflows need Effect 4.2.0 or later"

/** Warns about each failed probe once per program. Dies if a required internal has changed. */
export const checkInternals = Effect.fnUntraced(function* (): Effect.fn.Return<void> {
  if (!hasSupervisors()) {
    return yield* Effect.die(new SwormError.InvalidInput({ what: "version of Effect", detail: NO_SUPERVISORS }))
  }
  for (const [name, { consequence, isRequired, probe }] of Object.entries(WORKFLOW_RELIANCES)) {
    if (passes(probe)) continue
    if (isRequired) {
      const detail = describeFailure(name, `${consequence}, so the workflow engine doesn't start`)
      return yield* Effect.die(new SwormError.InvalidInput({ what: "version of Effect", detail }))
    }
    yield* warnOfFailure(name, consequence)
  }
})

let hasSeenJobToken = false

/**
 * Whether an element of a `DurableQueue` has the token of the expected deferred. Effect makes tokens asynchronously, so
 * the program's first job serves as the probe.
 */
export const hasJobToken = (element: unknown, deferredName: string): Effect.Effect<boolean> => {
  hasSeenJobToken ||= deferredNameOfJob(element) === deferredName
  if (hasSeenJobToken) return Effect.succeed(true)
  const consequence = "Jobs are queued like other items, so an execution doesn't notice a lost job"
  return Effect.as(warnOfFailure("job tokens", consequence), false)
}

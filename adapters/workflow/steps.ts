/**
 * The steps of a workflow. Each step returns its result from the journal, or else produces a result and stores it
 * first.
 */
import { Cause, Clock, type Context, Duration, Effect, Exit, Option, Schema, type Semaphore } from "effect"
import { Activity, type DurableClock, type DurableDeferred, Workflow, WorkflowEngine } from "effect/workflow"
import { beforeNewStep } from "./compensationGuard.ts"
import { delaySuspension } from "./delaySuspension.ts"
import { clockStartEntryOf } from "./durableClocks.ts"
import { defectsOf, nameError, stackLocationOf } from "./failures.ts"
import type { BranchFiber } from "./fiberTree.ts"
import {
  activityKey,
  CLOCK_PREFIX,
  deferredKey,
  describeKey,
  type EntryNotes,
  JOURNAL_FULL,
  RACE_PREFIX,
  RETRY_PREFIX,
  startedStepKeyOf,
  stepOf,
  stepStartKey
} from "./journalEntries.ts"
import { type Instance, type Pass, whySuspended } from "./pass.ts"
import { describeRepeat, EnclosingActivity } from "./repeatedSteps.ts"
import { CurrentPass } from "./retry.ts"
import { secretsOfResult, withoutSecrets } from "./secrets.ts"
import { append, hasRoom } from "./stateChanges.ts"
import { needsRefill } from "./upgrade.ts"
import {
  activityExits,
  type AnyExit,
  type AnyResult,
  deferredExits,
  isSuccess,
  type JsonCodec,
  withDecodeError
} from "./valueCodecs.ts"
import { annotateWith, warn } from "./warn.ts"

const isInActivity = Effect.map(EnclosingActivity, (call) => call !== undefined)

/** Only a `Pass` sets `CurrentPass`. That pass may belong to another copy of Sworm, so its class isn't tested. */
export const currentPass: Context.Reference<Pass | undefined> = CurrentPass as Context.Reference<Pass | undefined>

const inPass = <A, R>(
  key: string,
  step: (pass: Pass, key: string) => Effect.Effect<A, never, R>
): Effect.Effect<A, never, R> =>
  Effect.flatMap(currentPass, (pass) => {
    if (pass === undefined) return Effect.die(new Error("A step of a workflow has run outside its execution"))
    return pass.isAbandoned ? Effect.interrupt : pass.timeouts.step(key, step(pass, key))
  })

/**
 * Runs a workflow step, and then records that the calling branch has received the step's result, so that the branch can
 * be interrupted again (see `undeliveredResults.ts`). `step` must include Effect's decoding of the result.
 */
export const markingResultReceived = <A, R>(step: Effect.Effect<A, never, R>): Effect.Effect<A, never, R> =>
  Effect.flatMap(currentPass, (pass) => pass?.branches.undeliveredResults.markReceivedAfter(step) ?? step)

/**
 * Runs a workflow step that may wait for a result. First remembers the finalizer in which Effect has just wrapped the
 * step, so that this finalizer isn't mistaken for one of the user's.
 */
export const notingStepFinalizer = <A, E, R>(step: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> =>
  Effect.withFiber((fiber) => {
    fiber.getRef(currentPass)?.branches.fibers.finalizers.enterStep(fiber)
    return step
  })

/** Makes the execution stuck if the value with this key can't be encoded or decoded. */
export const orStuckOnCodecFailure = <A, R>(
  pass: Pass,
  key: string,
  value: Effect.Effect<A, string, R>,
  notes?: EntryNotes
): Effect.Effect<A, never, R> =>
  Effect.catch(value, (why) =>
    Effect.flatMap(Clock.currentTimeMillis, (atMs) => {
      pass.failures.stuckAt = { entry: { ...notes, key, atMs, text: "null" } }
      return pass.stopAsStuck(`${describeKey(key)} ${why}`)
    }))

/**
 * Reads a step's exit from the journal, and makes the execution stuck if the exit doesn't fit `schema`, as can happen
 * after a deploy. Without this check, Effect's own decoding would throw a defect, which would fail the workflow.
 */
const readValidatedExit = (
  pass: Pass,
  key: string,
  exits: JsonCodec<AnyExit>,
  schema: Schema.Top
): Effect.Effect<AnyExit> => {
  const decode = Schema.decodeUnknownEffect(schema as Schema.Codec<unknown, unknown>)
  return orStuckOnCodecFailure(
    pass,
    key,
    Effect.tap(exits.read(pass.journal.get(key)!), (exit) => withDecodeError(decode(exit)))
  )
}

interface ActivityCall {
  readonly key: string
  readonly activity: Activity.Any
  readonly caller: BranchFiber
  readonly parent: string | undefined
}

/**
 * Describes the failure of an activity. The error is already encoded, so its secrets are in plain text, and must be
 * removed.
 */
const describeFailure = (cause: Cause.Cause<unknown>, notes: EntryNotes): string => {
  const failure = cause.reasons.find(Cause.isFailReason)
  return nameError(failure ? withoutSecrets("error", failure.error, notes.secrets!) : Cause.squash(cause))
}

/**
 * Records a failure that is not written to the journal, which happens with `SuspendOnFailure` or without
 * `CaptureDefects`.
 */
const noteUnjournaledFailure = Effect.fnUntraced(
  function* (pass: Pass, key: string, notes: EntryNotes, cause: Cause.Cause<unknown>) {
    const text = yield* Effect.orElseSucceed(activityExits.write(Exit.failCause(cause)), () => "null")
    const description = describeFailure(cause, notes)
    // This failure replaces any earlier failure, which may have lost a race.
    pass.failures.stuckAt = { entry: { ...notes, key, atMs: yield* Clock.currentTimeMillis, text }, description }
  }
)

/**
 * The first attempt of an activity whose failure is logged, since a few failed attempts are normal. After this attempt,
 * a failure is logged whenever the number of attempts has doubled.
 */
const FIRST_LOGGED_ATTEMPT = 4

/** Logs a defect of an activity, or an error with which it keeps failing under `Activity.retry`. */
const warnOfFailure = (
  { registered, self }: Pass,
  key: string,
  notes: EntryNotes,
  cause: Cause.Cause<unknown>
): Effect.Effect<void> => {
  const { attempt = 1, name } = stepOf(key)
  const subject = `The activity "${name}" of the execution "${self.name}" of "${registered.workflow._tag}"`
  const defects = defectsOf(Exit.failCause(cause))
  if (defects.length > 0) {
    return annotateWith(self, warn(`${subject} has died: ${nameError(defects[0])}${stackLocationOf(defects[0])}`))
  }
  return attempt >= FIRST_LOGGED_ATTEMPT && Number.isInteger(Math.log2(attempt))
    ? annotateWith(self, warn(`${subject} keeps failing, now in attempt ${attempt}: ${describeFailure(cause, notes)}`))
    : Effect.void
}

const runActivity = (
  pass: Pass,
  { activity, caller, key, parent }: ActivityCall,
  branchInstance: Instance,
  activityInstance: Instance = WorkflowEngine.WorkflowInstance.initial(
    branchInstance.workflow,
    branchInstance.executionId
  )
) =>
  Effect.uninterruptibleMask(Effect.fnUntraced(function* (restore): Effect.fn.Return<AnyResult> {
    activityInstance.interrupted = branchInstance.interrupted
    pass.activityInstances.set(activityInstance, branchInstance)
    const notes = {
      secrets: secretsOfResult(activity as unknown as Activity.AnyWithProps),
      startMs: yield* Clock.currentTimeMillis,
      isCompensation: pass.isRollingBack,
      parent
    }
    pass.self.held.running.set(key, notes)
    let failure: Cause.Cause<unknown> | undefined
    const execute = Effect.tapCause(
      activity.executeEncoded as Effect.Effect<unknown, unknown>,
      (cause) => Effect.sync(() => failure = Cause.hasInterruptsOnly(cause) ? undefined : cause)
    )
    const exit = yield* restore(Workflow.intoResult(execute)).pipe(
      Effect.provideService(WorkflowEngine.WorkflowInstance, activityInstance),
      Effect.provideService(EnclosingActivity, { key }),
      Effect.exit
    )
    pass.self.held.running.delete(key)
    if (failure !== undefined && !pass.isAbandoned) {
      yield* warnOfFailure(pass, key, notes, failure)
      if (exit._tag === "Failure" || exit.value._tag === "Suspended") {
        yield* noteUnjournaledFailure(pass, key, notes, failure)
      }
    }
    const result = yield* exit
    if (result._tag === "Suspended") {
      return pass.isCompensating ? yield* pass.stopAsStuck(whySuspended(result, pass.failures)) : result
    }
    // Nothing is stored if the execution has left this node or is stuck. In particular, a compensation that a move has
    // interrupted must not store that interruption as its result.
    if (pass.isAbandoned) {
      return yield* Effect.interrupt
    }
    if (result.exit._tag === "Success") {
      pass.branches.undeliveredResults.markUndelivered(caller)
    }
    const text = yield* pass.journal.record(
      key,
      yield* orStuckOnCodecFailure(pass, key, activityExits.write(result.exit), notes),
      notes
    )
    // The result is decoded even on the first run, so that a replay sees exactly the same value.
    return new Workflow.Complete({ exit: yield* orStuckOnCodecFailure(pass, key, activityExits.read(text)) })
  })).pipe(
    Effect.ensuring(Effect.sync(() => pass.activityInstances.delete(activityInstance) && pass.replayIfOvertaken()))
  )

const beginActivity = Effect.fnUntraced(function* (pass: Pass, call: ActivityCall, isNew: boolean) {
  const { branches: { undeliveredResults }, journal, registered: { activities } } = pass
  // Before the activity starts, no interruption may be pending, and this instance must have just confirmed that it
  // still owns the execution. Either condition can lapse during the wait for the other, so the loop repeats both waits.
  do {
    yield* undeliveredResults.untilInterruptsDelivered
    yield* journal.confirm
  } while (undeliveredResults.isPostponing)
  const isClock = call.activity.name.startsWith(CLOCK_PREFIX)
  if (pass.isStopping && (isClock || isNew || !pass.repeatsLostActivities)) return new Workflow.Suspended({})
  if (!hasRoom(journal.state) && !pass.isFinalizing) return yield* pass.stopAsStuck(JOURNAL_FULL)
  const run = runActivity(pass, call, yield* WorkflowEngine.WorkflowInstance)
  if (yield* isInActivity) return yield* run
  if (activities.isLeaving || pass.isAbandoned) return yield* pass.untilAbandoned
  // A short clock is an activity that only sleeps, so a leaving node doesn't wait for it.
  return yield* isClock ? run : activities.count(run, () => pass.isAbandoned)
})

/**
 * Starts an activity as soon as the workflow's `ActivityConcurrency` limit allows. If the execution is interrupted
 * first, the activity doesn't start, and its branch suspends.
 */
const withConcurrencySlot = <R>(pass: Pass, slots: Semaphore.Semaphore, begin: Effect.Effect<AnyResult, never, R>) => {
  let hasSlot = false
  const suspendUnlessStarted = () =>
    hasSlot || pass.repeatsLostActivities ? Effect.never : Effect.succeed(new Workflow.Suspended({}))
  return Effect.raceFirst(
    slots.withPermits(1)(Effect.andThen(Effect.sync(() => hasSlot = true), begin)),
    Effect.flatMap(pass.untilStopping, suspendUnlessStarted)
  )
}

/** Returns the key of the activity or race in which the current step runs. */
const parentIn = (pass: Pass): Effect.Effect<string | undefined> =>
  Effect.withFiber((fiber) => Effect.succeed((fiber.getRef(EnclosingActivity) ?? pass.timeouts.raceAround(fiber))?.key))

/**
 * Makes the execution stuck if it has reached a step with this `id` before. If the execution has been interrupted, returns
 * `true` instead, so that its compensations can run.
 */
const stopsAtRepeat = Effect.fnUntraced(
  function* (pass: Pass, key: string, parent: string | undefined, id: string = key) {
    if (!(yield* pass.repeats.reach(id)) && !pass.repeats.wasSkipped(key, parent)) return false
    // The later steps may belong to other branches, which reach them first.
    if (pass.repeats.hasLaterStep) yield* pass.untilReplayed
    if (pass.repeats.hasLaterStep) return false
    return pass.isStopping || (yield* pass.stopAsStuck(describeRepeat(startedStepKeyOf(key) ?? key)))
  }
)

export const activityExecute: WorkflowEngine.Encoded["activityExecute"] = (activity, attempt) =>
  inPass(
    activityKey(activity.name, attempt),
    Effect.fnUntraced(function* (pass, key) {
      const { branches, journal, registered: { slots } } = pass
      const caller = yield* Effect.fiber
      const isCompensation = pass.isCompensating && !(yield* isInActivity)
      const parent = yield* parentIn(pass)
      if (yield* stopsAtRepeat(pass, key, parent)) {
        // No entry has this key, so the branch suspends once the other branches are idle.
        yield* pass.awaitResult(stepStartKey(key))
        return new Workflow.Suspended({})
      }
      if (journal.get(key) !== undefined) {
        if (isSuccess(journal.get(key))) branches.undeliveredResults.markUndelivered(caller)
        const { exitSchemaPartial } = activity as unknown as Activity.Activity
        yield* pass.awaitResult(key)
        const exit = yield* readValidatedExit(pass, key, activityExits, exitSchemaPartial)
        pass.failures.noteStepExit(key, exit, isCompensation)
        return new Workflow.Complete({ exit })
      }
      const isOnBodyFiber = pass.isOnBodyFiber
      const begin = beginActivity(pass, { key, activity, caller, parent }, pass.isPastReplay)
      if (!isOnBodyFiber) yield* pass.untilReplayed
      if (pass.isAbandoned) return yield* Effect.interrupt
      const needsNoSlot = slots === undefined || (yield* isInActivity) ||
        [CLOCK_PREFIX, RETRY_PREFIX].some((prefix) => activity.name.startsWith(prefix))
      const work = Effect.andThen(beforeNewStep(pass), needsNoSlot ? begin : withConcurrencySlot(pass, slots, begin))
      const result = yield* branches.step(work, key)
      if (result._tag === "Complete" ? !isOnBodyFiber || pass.isAbandoned : pass.isStopping) {
        yield* pass.awaitResult(key)
      }
      if (result._tag === "Complete") pass.failures.noteStepExit(key, result.exit, isCompensation)
      return result
    }, (step, pass, key) => Effect.onInterrupt(step, () => Effect.sync(() => pass.repeats.noteInterruption(key))))
  )

export const deferredResult: WorkflowEngine.Encoded["deferredResult"] = (deferred) =>
  inPass(
    deferredKey(deferred.name),
    Effect.fnUntraced(function* (pass, key) {
      const { awaitedDeferreds } = yield* WorkflowEngine.WorkflowInstance
      // A deferred without a result is waited for only if the workflow awaits it. A race also reads its deferred, but
      // only to check whether a winner is already stored.
      const isAwaited = pass.journal.get(key) !== undefined || awaitedDeferreds.has(deferred.name)
      // In a replay, the result of a race's winning activity comes from the race's deferred. The branch must not be
      // interrupted before it has received that result, just as for an activity.
      if (deferred.name.startsWith(RACE_PREFIX) && isSuccess(pass.journal.get(key))) {
        pass.branches.undeliveredResults.markUndelivered(yield* Effect.fiber)
      }
      if (!isAwaited || !(yield* pass.awaitResult(key))) return Option.none()
      const exit = yield* readValidatedExit(
        pass,
        key,
        deferredExits,
        (deferred as DurableDeferred.AnyWithProps).exitSchema
      )
      pass.failures.noteStepExit(key, exit, pass.isCompensating)
      return Option.some(exit)
    })
  )

export const scheduleClock = ({ deferred, duration }: DurableClock.DurableClock): Effect.Effect<void> =>
  inPass(
    stepStartKey(deferredKey(deferred.name)),
    Effect.fnUntraced(function* (pass) {
      const { branches, journal, self } = pass
      const key = deferredKey(deferred.name)
      const parent = yield* parentIn(pass)
      yield* stopsAtRepeat(pass, stepStartKey(key), parent, `${yield* Activity.CurrentAttempt}/${key}`)
      const { clocks } = journal.state
      if (journal.get(key) !== undefined || clocks.some((clock) => clock.key === key) || !Duration.isFinite(duration)) {
        return
      }
      if (journal.get(stepStartKey(key)) === undefined) {
        const atMs = Math.ceil((yield* Clock.currentTimeMillis) + Duration.toMillis(duration))
        yield* delaySuspension(branches.step(journal.record(...clockStartEntryOf({ key, atMs }), { parent })))
      } else if (needsRefill(clocks)) {
        // Appending no entries refills the state's clocks from the journal.
        yield* delaySuspension(branches.step(journal.commit(append(self, []))))
      }
    })
  )

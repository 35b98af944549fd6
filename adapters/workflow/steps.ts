/**
 * The steps of a workflow. Each step returns its result from the journal, or else produces a result and stores it
 * first.
 */
import { Cause, Clock, Context, Duration, Effect, Exit, Option, Schema, type Semaphore } from "effect"
import { type Activity, type DurableClock, type DurableDeferred, Workflow, WorkflowEngine } from "effect/workflow"
import { clockMarkOf, MAX_STATE_CLOCKS } from "./clocks.ts"
import {
  activityKey,
  begunKey,
  CLOCK_PREFIX,
  deferredKey,
  describeKey,
  type EntryNotes,
  JOURNAL_FULL,
  RACE_PREFIX,
  RETRY_PREFIX,
  stepOf
} from "./entries.ts"
import { defectsOf, nameError, stackLocationOf } from "./failures.ts"
import type { BranchFiber } from "./fibers.ts"
import { holdingSuspension } from "./holding.ts"
import { type Instance, Pass, whySuspended } from "./pass.ts"
import { CurrentPass } from "./retry.ts"
import { secretsOfResult, withoutSecrets } from "./secrets.ts"
import { append, hasRoom } from "./turns.ts"
import { beforeNewStep } from "./undoing.ts"
import {
  activityExits,
  type AnyExit,
  type AnyResult,
  deferredExits,
  isSuccess,
  type JsonCodec,
  withDecodeError
} from "./values.ts"
import { annotateWith, warn } from "./warn.ts"

const IsInActivity = Context.Reference<boolean>("sworm/workflow/IsInActivity", { defaultValue: () => false })

export const currentPass: Effect.Effect<Pass | undefined> = Effect.map(
  CurrentPass,
  (pass) => pass instanceof Pass ? pass : undefined
)

const inPass = <A, R>(
  key: string,
  step: (pass: Pass, key: string) => Effect.Effect<A, never, R>
): Effect.Effect<A, never, R> =>
  Effect.flatMap(currentPass, (pass) => {
    if (pass === undefined) return Effect.die(new Error("A step of a workflow has run outside its execution"))
    return pass.isAbandoned ? Effect.interrupt : pass.timeouts.step(key, step(pass, key))
  })

/** Runs a step whose branch may be owed a result. The debt lasts until Effect has also decoded the result. */
export const settlingOwedResult = <A, R>(step: Effect.Effect<A, never, R>): Effect.Effect<A, never, R> =>
  Effect.flatMap(currentPass, (pass) => pass?.branches.owedResults.settleAfter(step) ?? step)

/** Runs a step that may wait for a result, and records the finalizer in which Effect has just wrapped the step. */
export const enteringStep = <A, E, R>(step: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> =>
  Effect.withFiber((fiber) => {
    const pass = fiber.getRef(CurrentPass)
    if (pass instanceof Pass) pass.branches.fibers.finalizers.enterStep(fiber)
    return step
  })

/** Makes the execution stuck if the value with this key can't be encoded or decoded. */
export const orStuck = <A, R>(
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
 * Reads and validates an exit that another release may have stored. Effect decodes the exit again, and a defect there
 * would fail the workflow.
 */
const readChecked = (
  pass: Pass,
  key: string,
  exits: JsonCodec<AnyExit>,
  schema: Schema.Top
): Effect.Effect<AnyExit> => {
  const decode = Schema.decodeUnknownEffect(schema as Schema.Codec<unknown, unknown>)
  return orStuck(pass, key, Effect.tap(exits.read(pass.journal.get(key)!), (exit) => withDecodeError(decode(exit))))
}

interface ActivityCall {
  readonly key: string
  readonly activity: Activity.Any
  readonly caller: BranchFiber
}

/**
 * Describes the failure of an activity. The error is already encoded, so its secrets are in plain text, and must be
 * removed.
 */
const nameFailure = (cause: Cause.Cause<unknown>, notes: EntryNotes): string => {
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
    const description = nameFailure(cause, notes)
    // This failure replaces any earlier failure, which may have lost a race.
    pass.failures.stuckAt = { entry: { ...notes, key, atMs: yield* Clock.currentTimeMillis, text }, description }
  }
)

/**
 * A few failed attempts are normal. From this attempt on, a failure is logged whenever the number of attempts has
 * doubled.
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
    ? annotateWith(self, warn(`${subject} keeps failing, now in attempt ${attempt}: ${nameFailure(cause, notes)}`))
    : Effect.void
}

const runActivity = (
  pass: Pass,
  { activity, caller, key }: ActivityCall,
  outer: Instance,
  inner: Instance = WorkflowEngine.WorkflowInstance.initial(outer.workflow, outer.executionId)
) =>
  Effect.uninterruptibleMask(Effect.fnUntraced(function* (restore): Effect.fn.Return<AnyResult> {
    inner.interrupted = outer.interrupted
    pass.activityInstances.set(inner, outer)
    const notes = {
      secrets: secretsOfResult(activity as unknown as Activity.AnyWithProps),
      startMs: yield* Clock.currentTimeMillis,
      isCompensation: pass.isRollingBack
    }
    pass.self.held.running.set(key, notes)
    let failure: Cause.Cause<unknown> | undefined
    const execute = Effect.tapCause(
      activity.executeEncoded as Effect.Effect<unknown, unknown>,
      (cause) => Effect.sync(() => failure = Cause.hasInterruptsOnly(cause) ? undefined : cause)
    )
    const exit = yield* restore(Workflow.intoResult(execute)).pipe(
      Effect.provideService(WorkflowEngine.WorkflowInstance, inner),
      Effect.provideService(IsInActivity, true),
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
    // A compensation that a move has interrupted must not store that interruption as its result.
    if (pass.isAbandoned) {
      return yield* Effect.interrupt
    }
    if (result.exit._tag === "Success") {
      pass.branches.owedResults.owe(caller)
    }
    const text = yield* pass.journal.record(
      key,
      yield* orStuck(pass, key, activityExits.write(result.exit), notes),
      notes
    )
    // The result is decoded even on the first run, so that a replay sees exactly the same value.
    return new Workflow.Complete({ exit: yield* orStuck(pass, key, activityExits.read(text)) })
  })).pipe(Effect.ensuring(Effect.sync(() => pass.activityInstances.delete(inner) && pass.replayIfOvertaken())))

const beginActivity = Effect.fnUntraced(function* (pass: Pass, call: ActivityCall, isNew: boolean) {
  const { branches: { owedResults }, journal, registered: { activities } } = pass
  // The confirmation may expire during a wait for postponed interruptions, so both are repeated.
  do {
    yield* owedResults.untilDelivered
    yield* journal.confirm
  } while (owedResults.isPostponing)
  const isClock = call.activity.name.startsWith(CLOCK_PREFIX)
  if (pass.isStopping && (isClock || isNew || !pass.repeatsLostActivities)) return new Workflow.Suspended({})
  if (!hasRoom(journal.state) && !pass.isFinalizing) return yield* pass.stopAsStuck(JOURNAL_FULL)
  const run = runActivity(pass, call, yield* WorkflowEngine.WorkflowInstance)
  if (yield* IsInActivity) return yield* run
  if (activities.isLeaving || pass.isAbandoned) return yield* pass.untilAbandoned
  // A short clock is an activity that only sleeps, so a leaving node doesn't wait for it.
  return yield* isClock ? run : activities.count(run, () => pass.isAbandoned)
})

/** Starts an activity when a slot is free. An interrupt of the execution ends the wait for a slot. */
const inSlot = <R>(pass: Pass, slots: Semaphore.Semaphore, begin: Effect.Effect<AnyResult, never, R>) => {
  let hasSlot = false
  const unlessBegun = () =>
    hasSlot || pass.repeatsLostActivities ? Effect.never : Effect.succeed(new Workflow.Suspended({}))
  return Effect.raceFirst(
    slots.withPermits(1)(Effect.andThen(Effect.sync(() => hasSlot = true), begin)),
    Effect.flatMap(pass.untilStopping, unlessBegun)
  )
}

export const activityExecute: WorkflowEngine.Encoded["activityExecute"] = (activity, attempt) =>
  inPass(
    activityKey(activity.name, attempt),
    Effect.fnUntraced(function* (pass, key) {
      const { branches, journal, registered: { slots } } = pass
      const caller = yield* Effect.fiber
      const isCompensation = pass.isCompensating && !(yield* IsInActivity)
      if (journal.get(key) !== undefined) {
        if (isSuccess(journal.get(key))) branches.owedResults.owe(caller)
        const { exitSchemaPartial } = activity as unknown as Activity.Activity
        yield* pass.awaitResult(key)
        const exit = yield* readChecked(pass, key, activityExits, exitSchemaPartial)
        pass.failures.noteStepExit(key, exit, isCompensation)
        return new Workflow.Complete({ exit })
      }
      const isOnBody = pass.isOnBody
      const begin = beginActivity(pass, { key, activity, caller }, pass.isPastReplay)
      if (!isOnBody) yield* pass.untilReplayed
      if (pass.isAbandoned) return yield* Effect.interrupt
      const needsNoSlot = slots === undefined || (yield* IsInActivity) ||
        [CLOCK_PREFIX, RETRY_PREFIX].some((prefix) => activity.name.startsWith(prefix))
      const work = Effect.andThen(beforeNewStep(pass), needsNoSlot ? begin : inSlot(pass, slots, begin))
      const result = yield* branches.step(work, key)
      if (result._tag === "Complete" ? !isOnBody || pass.isAbandoned : pass.isStopping) yield* pass.awaitResult(key)
      if (result._tag === "Complete") pass.failures.noteStepExit(key, result.exit, isCompensation)
      return result
    })
  )

export const deferredResult: WorkflowEngine.Encoded["deferredResult"] = (deferred) =>
  inPass(
    deferredKey(deferred.name),
    Effect.fnUntraced(function* (pass, key) {
      const { awaitedDeferreds } = yield* WorkflowEngine.WorkflowInstance
      // A race only checks whether it is already decided, and doesn't await its deferred.
      const isAwaited = pass.journal.get(key) !== undefined || awaitedDeferreds.has(deferred.name)
      // In a replay, the result of the winning activity comes from the race's deferred.
      if (deferred.name.startsWith(RACE_PREFIX) && isSuccess(pass.journal.get(key))) {
        pass.branches.owedResults.owe(yield* Effect.fiber)
      }
      if (!isAwaited || !(yield* pass.awaitResult(key))) return Option.none()
      const exit = yield* readChecked(pass, key, deferredExits, (deferred as DurableDeferred.AnyWithProps).exitSchema)
      pass.failures.noteStepExit(key, exit, pass.isCompensating)
      return Option.some(exit)
    })
  )

export const scheduleClock = ({ deferred, duration }: DurableClock.DurableClock): Effect.Effect<void> =>
  inPass(
    begunKey(deferredKey(deferred.name)),
    Effect.fnUntraced(function* ({ branches, journal, self }) {
      const key = deferredKey(deferred.name)
      const { clocks } = journal.state
      if (journal.get(key) !== undefined || clocks.some((clock) => clock.key === key) || !Duration.isFinite(duration)) {
        return
      }
      if (journal.get(begunKey(key)) === undefined) {
        const atMs = Math.ceil((yield* Clock.currentTimeMillis) + Duration.toMillis(duration))
        yield* holdingSuspension(branches.step(journal.record(...clockMarkOf({ key, atMs }))))
      } else if (clocks.length < MAX_STATE_CLOCKS) {
        // An earlier release has fired a clock without loading the next clock from the journal.
        yield* holdingSuspension(branches.step(journal.commit(append(self, []))))
      }
    })
  )

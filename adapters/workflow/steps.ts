/** The steps of a workflow: each returns the result that the journal has, or gets one and stores it first. */
import { Clock, Context, Duration, Effect, Option, Ref, Schema } from "effect"
import { type Activity, type DurableClock, type DurableDeferred, Workflow, WorkflowEngine } from "effect/workflow"
import { activityKey, CLOCK, deferredKey, JOURNAL_FULL, wordsFor } from "./entries.ts"
import { holdingSuspension } from "./holding.ts"
import { CurrentPass } from "./insisting.ts"
import { Pass } from "./pass.ts"
import { change, hasRoom, keysInTurn } from "./turns.ts"
import { activityExits, type AnyExit, type AnyResult, decoding, deferredExits, type JsonCodec } from "./values.ts"

const IsInActivity = Context.Reference<boolean>("sworm/workflow/IsInActivity", { defaultValue: () => false })

export const currentPass: Effect.Effect<Pass | undefined> = Effect.map(
  CurrentPass,
  (pass) => pass instanceof Pass ? pass : undefined
)

const inPass = <A, R>(step: (pass: Pass) => Effect.Effect<A, never, R>): Effect.Effect<A, never, R> =>
  Effect.flatMap(currentPass, (pass) => {
    if (pass === undefined) return Effect.die(new Error("A step of a workflow has run outside its execution"))
    return pass.isAbandoned ? Effect.interrupt : step(pass)
  })

export const orStuck = <A, R>(
  pass: Pass,
  key: string,
  value: Effect.Effect<A, string, R>
): Effect.Effect<A, never, R> => Effect.catch(value, (why) => pass.stuck(`${wordsFor(key)} ${why}`))

/** Reads an exit that another release may have stored. Effect decodes it again, and a defect there would fail the workflow. */
const readChecked = (
  pass: Pass,
  key: string,
  exits: JsonCodec<AnyExit>,
  schema: Schema.Top
): Effect.Effect<AnyExit> => {
  const decode = Schema.decodeUnknownEffect(schema as Schema.Codec<unknown, unknown>)
  return orStuck(pass, key, Effect.tap(exits.read(pass.journal.get(key)!), (exit) => decoding(decode(exit))))
}

const runActivity = (
  pass: Pass,
  key: string,
  activity: Activity.Any,
  outer: WorkflowEngine.WorkflowInstance["Service"]
) =>
  Effect.uninterruptibleMask(Effect.fnUntraced(function* (restore): Effect.fn.Return<AnyResult> {
    const inner = WorkflowEngine.WorkflowInstance.initial(outer.workflow, outer.executionId)
    inner.interrupted = outer.interrupted
    pass.inner.add(inner)
    pass.self.held.running.add(key)
    const exit = yield* restore(Workflow.intoResult(activity.executeEncoded as Effect.Effect<unknown, unknown>)).pipe(
      Effect.provideService(WorkflowEngine.WorkflowInstance, inner),
      Effect.provideService(IsInActivity, true),
      Effect.exit
    )
    pass.inner.delete(inner)
    pass.self.held.running.delete(key)
    const result = yield* exit
    if (result._tag === "Suspended") return result
    // the interruption of a compensation by a move is no result
    if (pass.isAbandoned) return yield* Effect.interrupt
    const text = yield* pass.journal.record(key, yield* orStuck(pass, key, activityExits.write(result.exit)))
    // read back also the first time, so that a replay sees exactly the same
    return new Workflow.Complete({ exit: yield* orStuck(pass, key, activityExits.read(text)) })
  }))

export const activityExecute: WorkflowEngine.Encoded["activityExecute"] = (activity, attempt) =>
  inPass(Effect.fnUntraced(function* (pass) {
    const { journal, registered: { activities } } = pass
    const key = activityKey(activity.name, attempt)
    if (journal.get(key) !== undefined) {
      const { exitSchemaPartial } = activity as unknown as Activity.Activity
      return new Workflow.Complete({ exit: yield* readChecked(pass, key, activityExits, exitSchemaPartial) })
    }
    const outer = yield* WorkflowEngine.WorkflowInstance
    yield* journal.confirm
    const isClock = activity.name.startsWith(CLOCK)
    if (pass.isStopping && (isClock || !pass.repeatsLostActivities)) return new Workflow.Suspended({})
    if (!hasRoom(journal.state) && !pass.isFinalizing) return yield* pass.stuck(JOURNAL_FULL)
    const run = runActivity(pass, key, activity, outer)
    if (yield* IsInActivity) return yield* run
    if (activities.isLeaving || pass.isAbandoned) return yield* pass.untilAbandoned
    // a short clock is an activity that sleeps, and is not worth waiting for
    return yield* isClock ? run : activities.count(run)
  }))

export const deferredResult: WorkflowEngine.Encoded["deferredResult"] = (deferred) =>
  inPass((pass): Effect.Effect<Option.Option<AnyExit>, never, WorkflowEngine.WorkflowInstance> => {
    const key = deferredKey(deferred.name)
    if (pass.journal.get(key) !== undefined) {
      return Effect.asSome(readChecked(pass, key, deferredExits, (deferred as DurableDeferred.AnyWithProps).exitSchema))
    }
    return Effect.map(WorkflowEngine.WorkflowInstance, ({ awaitedDeferreds }) => {
      pass.missed.set(key, pass.missed.get(key) === true || awaitedDeferreds.has(deferred.name))
      return Option.none()
    })
  })

export const scheduleClock = ({ deferred, duration }: DurableClock.DurableClock): Effect.Effect<void> =>
  inPass(({ journal, self }) => {
    const key = deferredKey(deferred.name)
    const isIn = (clocks: ReadonlyArray<{ readonly key: string }>): boolean => clocks.some((clock) => clock.key === key)
    if (journal.get(key) !== undefined || isIn(journal.state.clocks) || !Duration.isFinite(duration)) return Effect.void
    const schedule = Effect.gen(function* () {
      const { clocks } = Ref.getUnsafe(self.state)
      if (isIn(clocks) || (yield* keysInTurn(self))(key)) return
      const atMs = Math.ceil((yield* Clock.currentTimeMillis) + Duration.toMillis(duration))
      yield* change(self, { clocks: [...clocks, { key, atMs }] })
    })
    return holdingSuspension(Effect.asVoid(journal.commit(schedule)))
  })

/**
 * A pass: the body of a workflow, run from its beginning until it suspends or ends. Steps that the journal has return their stored
 * results (`steps.ts`).
 *
 * A pass is abandoned when its process moves or ends, or when it is stuck. That starts no compensation, and leaves no result.
 */
import { Cause, Context, Deferred, Effect, Fiber, Ref, Tracer } from "effect"
import { Workflow, WorkflowEngine } from "effect/workflow"
import { deferredOf, PAYLOAD_KEY, stepOf } from "./entries.ts"
import type { ExecutionOutcome } from "./execution.ts"
import { type CallingPass, CurrentPass } from "./insisting.ts"
import type { Journal } from "./journal.ts"
import type { RunningActivities } from "./leaving.ts"
import { change, type ExecutionSelf } from "./turns.ts"
import { type AnyExit, type AnyResult, codecsOf, messageOf, stuckResult } from "./values.ts"

export type Instance = WorkflowEngine.WorkflowInstance["Service"]

/** A workflow that this node runs. */
export interface RegisteredWorkflow {
  readonly workflow: Workflow.Any
  readonly body: Parameters<WorkflowEngine.Encoded["register"]>[1]
  readonly engine: WorkflowEngine.WorkflowEngine["Service"]
  readonly activities: RunningActivities
}

export interface PassOutcome extends ExecutionOutcome {
  readonly reason: string
}

/** Limit of a reason, which every node keeps with the name. */
const MAX_REASON = 500

export const stuckBy = (why: string, result?: string): PassOutcome => {
  const reason = why.slice(0, MAX_REASON).toWellFormed()
  return { status: "Stuck", reason, result: result ?? stuckResult(reason) }
}

const outcomeWith = (result: AnyResult, text: string): PassOutcome => {
  if (result._tag === "Suspended") {
    if (result.failed !== true) return { status: "Suspended", result: text, reason: "" }
    return stuckBy(
      `it has failed, and has SuspendOnFailure: ${messageOf(Cause.squash(result.cause ?? Cause.empty))}`,
      text
    )
  }
  const { exit } = result
  const status = exit._tag === "Success" ? "Succeeded" : Cause.hasInterruptsOnly(exit.cause) ? "Interrupted" : "Failed"
  return { status, result: text, reason: "" }
}

export class Pass implements CallingPass {
  readonly self: ExecutionSelf
  readonly journal: Journal
  readonly registered: RegisteredWorkflow
  readonly instance: Instance
  /** Keys that it has asked for in vain, and whether a branch waits for each. A race only looks whether it is decided. */
  readonly missed: Map<string, boolean> = new Map()
  /** Instances of the activities that run. */
  readonly inner: Set<Instance> = new Set()
  readonly #parked = WorkflowEngine.makeDeferredState()
  readonly #outcome = Deferred.makeUnsafe<PassOutcome>()
  readonly #abandoned = Deferred.makeUnsafe<never>()
  #isAbandoned = false
  #isFinalizing = false
  #fiber: Fiber.Fiber<unknown, unknown> | undefined
  /** The fiber of the body, until that has ended or is interrupted. */
  #body: Fiber.Fiber<unknown, unknown> | undefined
  #context: Context.Context<never> = Context.empty()
  /** Whether an unsafe interrupt was there from the beginning: the body replays then, to collect its compensations. */
  readonly #isReplayOfInterrupt: boolean
  /** Whether it takes over from a lost pass, and has yet to store the result of an activity. */
  #isRecovering: boolean

  constructor(self: ExecutionSelf, journal: Journal, registered: RegisteredWorkflow, isRecovering: boolean) {
    this.#isRecovering = isRecovering
    this.self = self
    this.journal = journal
    this.registered = registered
    this.instance = WorkflowEngine.WorkflowInstance.initial(registered.workflow, self.name)
    this.#isReplayOfInterrupt = journal.state.interrupt === "unsafe"
  }

  get isAbandoned(): boolean {
    return this.#isAbandoned
  }

  /** Whether only the finalizers of the workflow are left. Nothing holds back their activities. */
  get isFinalizing(): boolean {
    return this.#isFinalizing
  }

  /** Whether an interrupt is pending: the body only replays then, to collect its compensations. */
  get isStopping(): boolean {
    return this.journal.state.interrupt !== "no" && !this.#isFinalizing
  }

  /**
   * Whether an activity runs in spite of the interrupt. The lost pass may have begun it, and only a stored result gets its
   * compensation.
   */
  get repeatsLostActivities(): boolean {
    const { interrupt, wasRunning } = this.journal.state
    return this.#isRecovering && wasRunning && interrupt === "safe"
  }

  /** Whether its body has suspended or ended. */
  get isOver(): boolean {
    return this.#fiber?.pollUnsafe() !== undefined
  }

  /** Waits for the end of the pass, also where interruptions don't reach. */
  get untilAbandoned(): Effect.Effect<never> {
    return Deferred.await(this.#abandoned)
  }

  /** Interrupts the body, and doesn't wait for it: its finalizers may wait for a process that is frozen. */
  abandon(): void {
    this.#isAbandoned = true
    // before the interruption, which would start the compensations otherwise
    for (const instance of [this.instance, ...this.inner]) instance.abandoned = true
    this.#fiber?.interruptUnsafe()
    Deferred.doneUnsafe(this.#abandoned, Effect.interrupt)
  }

  stuck(reason: string): Effect.Effect<never> {
    return Effect.suspend(() => {
      const isFirst = !this.#isAbandoned
      this.abandon()
      if (isFirst) Deferred.doneUnsafe(this.#outcome, Effect.succeed(stuckBy(reason)))
      return Effect.interrupt
    })
  }

  /** Called when more is known to be stored: a deferred that a branch waits for, or an unsafe interrupt, ends the pass early. */
  see(keys: ReadonlyArray<string>): void {
    this.#isRecovering &&= !keys.some((key) => stepOf(key).kind === "activity")
    const body = this.#body
    if (body === undefined) return
    if (this.journal.state.interrupt === "unsafe" && !this.#isReplayOfInterrupt) {
      this.#body = undefined
      return body.interruptUnsafe()
    }
    for (const key of keys) {
      const name = this.missed.has(key) ? deferredOf(key) : undefined
      if (name === undefined) continue
      Effect.runForkWith(this.#context)(
        Effect.andThen(Effect.yieldNow, this.#parked.deferredDone(this.self.name, name))
      )
    }
  }

  readonly run: Effect.Effect<PassOutcome> = Effect.gen({ self: this }, function* () {
    const { span } = this.journal.state
    this.#context = yield* Effect.context<never>()
    const provided = this.#outcomeOfBody().pipe(
      Effect.flatMap((outcome) => this.#isAbandoned ? Effect.void : Deferred.succeed(this.#outcome, outcome)),
      Effect.provideService(WorkflowEngine.WorkflowInstance, this.instance),
      Effect.provideService(WorkflowEngine.WorkflowEngine, this.registered.engine),
      Effect.provideService(CurrentPass, this)
    )
    const traced = span === null ? provided : Effect.withParentSpan(provided, Tracer.externalSpan(span))
    this.#fiber = yield* Effect.forkDetach(traced)
    return yield* Deferred.await(this.#outcome)
  })

  #outcomeOfBody(): Effect.Effect<PassOutcome, never, WorkflowEngine.WorkflowEngine | WorkflowEngine.WorkflowInstance> {
    const { body, workflow } = this.registered
    const { payload: payloads, result: results } = codecsOf(workflow)
    return Effect.gen({ self: this }, function* () {
      const read = payloads.read(this.journal.get(PAYLOAD_KEY)!)
      const payload = yield* Effect.catch(read, (why) => this.stuck(`the payload ${why}`))
      const watched = Effect.withFiber((fiber) => {
        this.#body = fiber
        return Effect.onExit(body(payload, this.self.name), (exit) => this.#honourInterrupt(exit))
      })
      const exit = yield* Effect.exit(Workflow.intoResult(this.#parked.trackRun(this.instance, watched)))
      if (exit._tag === "Failure" && !Cause.hasInterruptsOnly(exit.cause)) {
        return stuckBy(`it has died, and CaptureDefects is off: ${messageOf(Cause.squash(exit.cause))}`)
      }
      // a body that interrupts itself has run its compensations
      const result = exit._tag === "Success" ? exit.value : new Workflow.Complete({ exit })
      return yield* Effect.match(results.write(result), {
        onFailure: (why) => stuckBy(`the result of the workflow ${why}`),
        onSuccess: (text) => outcomeWith(result, text)
      })
    })
  }

  /** A safe interrupt takes effect where the body would suspend, an unsafe one wherever it ends. */
  #honourInterrupt(exit: AnyExit): Effect.Effect<void> {
    const { instance, journal, self } = this
    this.#body = undefined
    this.#isFinalizing = true
    const halts = instance.suspended ||
      (exit._tag === "Failure" && Context.get(instance.workflow.annotations, Workflow.SuspendOnFailure))
    const { interrupt } = journal.state
    if (this.#isAbandoned || interrupt === "no" || (interrupt === "safe" && !halts)) return Effect.void
    // stored before the first compensation: after a crash, a replay may get further, and must not succeed then
    const makeFinal = Effect.suspend(() =>
      Ref.getUnsafe(self.state).interrupt === "unsafe" ? Effect.void : change(self, { interrupt: "unsafe" })
    )
    return Effect.andThen(interrupt === "safe" ? Effect.asVoid(journal.commit(makeFinal)) : Effect.void, () => {
      if (this.#isAbandoned) return Effect.interrupt
      instance.interrupted = true
      instance.suspended = false
      return Effect.interruptible(Effect.withFiber(Fiber.interrupt))
    })
  }
}

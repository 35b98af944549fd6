/**
 * A pass: the body of a workflow, run from its beginning until it suspends or ends. Steps that the journal has return their stored
 * results (`steps.ts`). A large pass is parked where it would suspend, and continues with the next result (`parking.ts`).
 *
 * A pass is abandoned when its process moves or ends, or when it is stuck. That starts no compensation, and leaves no result.
 */
import { Cause, Clock, Context, Deferred, Effect, Exit, Fiber, Latch, Ref, type Semaphore, Tracer } from "effect"
import { Workflow, WorkflowEngine } from "effect/workflow"
import { deferredOf, encodeEntry, PAYLOAD_KEY, stepOf } from "./entries.ts"
import type { ExecutionOutcome, Parent } from "./execution.ts"
import { ALREADY_UNDONE, nameError, PassFailures } from "./failures.ts"
import { secretsOfResult } from "./secrets.ts"
import { type CallingPass, CurrentPass } from "./retry.ts"
import type { Journal } from "./journal.ts"
import type { RunningActivities } from "./leaving.ts"
import type { ParkedPass } from "./parking.ts"
import { change, type ExecutionSelf } from "./turns.ts"
import { type AnyExit, type AnyResult, codecsOf, stuckResult, SUSPENDED_RESULT } from "./values.ts"
import { Branches } from "./branches.ts"
import { Timeouts } from "./timeouts.ts"

export type Instance = WorkflowEngine.WorkflowInstance["Service"]

/** A workflow that this node runs. */
export interface RegisteredWorkflow {
  readonly workflow: Workflow.Any
  readonly body: Parameters<WorkflowEngine.Encoded["register"]>[1]
  readonly engine: WorkflowEngine.WorkflowEngine["Service"]
  readonly activities: RunningActivities
  /** `undefined` without `ActivityConcurrency`. */
  readonly slots: Semaphore.Semaphore | undefined
  readonly minParkedSize: number
  readonly interruptChildren: (pass: Pass) => Effect.Effect<void>
}

/** A child or a job, from which a result is to come. */
export interface ResultSource {
  /** Returns why the result will never come, if so. */
  readonly whyLost: Effect.Effect<string | undefined>
  readonly begin: Effect.Effect<unknown>
  /** The number of pokes when it was last known to exist. */
  pokes: number
}

export interface PassOutcome extends ExecutionOutcome {
  readonly reason: string
  readonly stuckAt?: string
}

/** Limit of a reason, which every node keeps with the name. */
const MAX_REASON = 500

const shortened = (why: string): string => why.slice(0, MAX_REASON).toWellFormed()

export const stuckBy = (why: string, result?: string): PassOutcome => {
  const reason = shortened(why)
  return { status: "Stuck", reason, result: result ?? stuckResult(reason) }
}

export const whySuspended = ({ cause = Cause.empty }: Workflow.Suspended, { stuckAt }: PassFailures): string =>
  `it has failed, and has SuspendOnFailure: ${stuckAt?.words ?? nameError(Cause.squash(cause))}`

const outcomeWith = ({ failures, missed, registered }: Pass, result: AnyResult, text: string): PassOutcome => {
  if (result._tag === "Suspended") {
    if (result.failed === true) return stuckBy(whySuspended(result, failures), text)
    // effect drops `failed` in a race and in `DurableDeferred.into`, although nothing may be left to wake the execution
    if (failures.stuckAt !== undefined && missed.size === 0) return stuckBy(whySuspended(result, failures))
    return { status: "Suspended", result: text, reason: "" }
  }
  const { exit } = result
  const status = exit._tag === "Success" ? "Succeeded" : Cause.hasInterruptsOnly(exit.cause) ? "Interrupted" : "Failed"
  return {
    status,
    result: text,
    secrets: secretsOfResult(registered.workflow),
    reason: shortened(failures.reasonFor(exit))
  }
}

export class Pass implements CallingPass {
  readonly self: ExecutionSelf
  readonly journal: Journal
  readonly registered: RegisteredWorkflow
  readonly instance: Instance
  readonly branches: Branches
  readonly failures: PassFailures = new PassFailures()
  /** The keys for which branches have suspended, and the instance of each branch: a race has one of its own. */
  readonly missed: Map<string, Instance> = new Map()
  /** The instance of each activity that runs, and that of its branch. */
  readonly inner: Map<Instance, Instance> = new Map()
  readonly sources: Map<string, ResultSource> = new Map()
  /** The children that it has asked for and that an interrupt reaches, by the keys of their results. */
  readonly children: Map<string, Parent> = new Map()
  readonly timeouts: Timeouts
  /** How often it has suspended its waiting branches. */
  suspensions = 0
  startMs = 0
  /** The number of pokes at its beginning. After a further poke, a replay follows unless the execution ends. */
  readonly initialPokes: number
  readonly #interrupted = Latch.makeUnsafe(false)
  /** The instance of a suspended branch whose result has come, while others go on. */
  #overtaken: Instance | undefined
  #pokes: number
  /** The number of entries that it replays. */
  readonly #replayed: number
  readonly #observed = new WeakSet<object>()
  /** Whether a branch has failed since the fiber of the body has last asked for a result. */
  #hasFailedBranch = false
  #parked: ParkedPass | undefined
  #hasExpired = false
  /** The next outcome that `run` returns. */
  #outcome = Deferred.makeUnsafe<PassOutcome>()
  readonly #abandoned = Deferred.makeUnsafe<never>()
  #isAbandoned = false
  #isFinalizing = false
  /** Whether it was cut short for a replay. An interrupt waits for that, since branches may have missed their results. */
  #awaitsReplay = false
  #fiber: Fiber.Fiber<unknown, unknown> | undefined
  /** The fiber of the body, until that has ended or is interrupted. */
  #body: Fiber.Fiber<unknown, unknown> | undefined
  #context: Context.Context<never> = Context.empty()
  /** Whether an unsafe interrupt was there from the beginning: the body replays then, to collect its compensations. */
  readonly #isReplayOfInterrupt: boolean
  /** Whether it takes over from a lost pass, and has yet to store the result of an activity. */
  #isRecovering: boolean
  #isPastReplay = false

  constructor(self: ExecutionSelf, journal: Journal, registered: RegisteredWorkflow, isRecovering: boolean) {
    this.#isRecovering = isRecovering
    this.self = self
    this.journal = journal
    this.registered = registered
    this.instance = WorkflowEngine.WorkflowInstance.initial(registered.workflow, self.name)
    this.#isReplayOfInterrupt = journal.state.interrupt === "unsafe"
    this.#pokes = this.initialPokes = journal.state.pokes
    this.#replayed = journal.known.texts.size
    this.branches = new Branches({
      indexOf: (key) => journal.known.indexes.get(key),
      onRest: (trouble) => {
        if (trouble !== undefined && !this.isStopping) this.#getStuck(trouble)
        // effect can't suspend a finalizer
        else if (!this.isCompensating) this.#suspendBranches()
      },
      sleep: (fiber, ms, timer) => this.timeouts.sleep(fiber, ms, timer)
    })
    this.timeouts = new Timeouts(this)
    self.held.awaited = () => this.branches.awaitedKeys
  }

  get awaitsReplay(): boolean {
    return this.#awaitsReplay
  }

  get parked(): ParkedPass | undefined {
    return this.#parked
  }

  get isAbandoned(): boolean {
    return this.#isAbandoned
  }

  /** Whether only the finalizers of the workflow are left. Nothing holds back their activities. */
  get isFinalizing(): boolean {
    return this.#isFinalizing
  }

  /** Whether its finalizers run because the workflow ends. */
  get isCompensating(): boolean {
    return this.#isFinalizing && !this.instance.suspended && !this.isOver
  }

  /** Whether its finalizers run because the body has failed, or was interrupted. */
  get isUndoing(): boolean {
    return this.isCompensating && this.failures.body._tag === "Failure"
  }

  /** Waits for an interrupt that concerns the calling code. */
  get untilStopping(): Effect.Effect<void> {
    return this.isStopping ? Effect.void : this.#isFinalizing ? Effect.never : this.#interrupted.await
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

  /** Whether a branch has got a result that came during this pass. No earlier pass can have begun the steps that follow it. */
  get isPastReplay(): boolean {
    return this.#isPastReplay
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
    this.#parked = undefined
    // before the interruption, which would start the compensations otherwise
    for (const instance of [this.instance, ...this.inner.keys()]) instance.abandoned = true
    this.branches.owed.close()
    this.#fiber?.interruptUnsafe()
    this.branches.resume("again", true)
    Deferred.doneUnsafe(this.#abandoned, Effect.interrupt)
  }

  /** Makes a parked pass suspend when it runs again. */
  expire(): void {
    this.#hasExpired = true
  }

  stuck(reason: string): Effect.Effect<never> {
    return Effect.andThen(Effect.sync(() => this.#getStuck(reason)), Effect.interrupt)
  }

  #getStuck(reason: string): void {
    if (this.#isAbandoned) return
    this.abandon()
    Deferred.doneUnsafe(this.#outcome, Effect.succeed(stuckBy(reason)))
  }

  /**
   * Effect fails a race of which one branch has failed and the others suspend. So these wait in memory then, or end with the body.
   */
  #suspendBranches(): void {
    const body = this.#body
    if (!this.#hasFailedBranch || body === undefined) {
      if (body !== undefined && this.#park(body)) return
      this.suspensions++
      return this.branches.resume("missed")
    }
    if (!this.isStopping) return
    this.#body = undefined
    this.instance.suspended = true
    body.interruptUnsafe()
  }

  /** Parks the pass if it is large, and if a suspension would only make it wait. Returns whether the pass is parked. */
  #park(body: Fiber.Fiber<unknown, unknown>): boolean {
    if (this.#parked !== undefined) return true
    const { branches, failures, instance, journal: { known, state } } = this
    const size = known.count + branches.awaitedCount
    const mayEnd = this.isStopping || state.failedAfterMs !== undefined || failures.stuckAt !== undefined
    const needsReplay = this.suspensions > 0 || instance.suspended || state.pokes !== this.initialPokes
    // A suspension cancels timeouts, and frees the slot of an activity that waits.
    const isIdle = branches.fibers.awaitsOnlyResults(body) && this.inner.size === 0
    if (size < this.registered.minParkedSize || this.#hasExpired || mayEnd || needsReplay || !isIdle) return false
    // A suspension also releases the permits and locks around the wait.
    if (branches.fibers.finalizers.isAroundWait) return false
    this.#parked = { entries: known.count, size, unseen: [] }
    this.#isRecovering = false
    // The body may end while the pass is parked, since other code can interrupt its fibers.
    const outcome = this.#outcome
    this.#outcome = Deferred.makeUnsafe()
    Deferred.doneUnsafe(outcome, Effect.succeed({ status: "Suspended", result: SUSPENDED_RESULT, reason: "" }))
    return true
  }

  #unpark({ unseen }: ParkedPass): void {
    this.#parked = undefined
    this.see(unseen)
  }

  isBody(fiber: Fiber.Fiber<unknown, unknown>): boolean {
    return fiber === this.#body
  }

  /** Watches a branch for its failure. */
  observe(fiber: Fiber.Fiber<unknown, unknown>): void {
    if (fiber === this.#body) this.#hasFailedBranch = false
    else if (!this.#observed.has(fiber)) {
      this.#observed.add(fiber)
      fiber.addObserver((exit) => {
        this.#hasFailedBranch ||= exit._tag === "Failure" && !Cause.hasInterruptsOnly(exit.cause)
      })
    }
  }

  /** Lets the other branches replay first: one of them may have cut this one off. */
  get untilReplayed(): Effect.Effect<void> {
    return this.#replayed <= 1 ? Effect.void : this.branches.behind(this.#replayed)
  }

  /** Whether the calling code runs on the fiber of the body, and so in no race. */
  get isOnBody(): boolean {
    return Fiber.getCurrent() === this.#body && !this.#hasFailedBranch
  }

  /** Waits for a result and for its turn. Returns `false` if the branch is to suspend. */
  awaitResult(key: string): Effect.Effect<boolean> {
    return Effect.withFiber((fiber) => {
      if (this.#isAbandoned) return Effect.interrupt
      this.observe(fiber)
      // the fiber of the body is in no race
      if (fiber === this.#body && this.journal.get(key) !== undefined) return Effect.succeed(true)
      const wait = (why: string | undefined) => this.#isAbandoned ? Effect.interrupt : this.branches.wait(key, why)
      return Effect.flatMap(Effect.flatMap(this.#review(key), wait), (awaited) => {
        if (awaited === "again") return this.awaitResult(key)
        this.#isPastReplay ||= (this.journal.known.indexes.get(key) ?? -1) >= this.#replayed
        if (awaited === "missed") {
          this.missed.set(key, Context.getUnsafe(fiber.context, WorkflowEngine.WorkflowInstance))
        }
        return Effect.succeed(awaited === "stored")
      })
    })
  }

  /** Looks after each poke whether the source of a result still exists. Returns why not, or begins it again after a `resume`. */
  readonly #review = Effect.fnUntraced(
    { self: this },
    function* (this: Pass, key: string): Effect.fn.Return<string | undefined> {
      const { branches, journal } = this
      const source = this.sources.get(key)
      const isDue = (): boolean =>
        (journal.state.review ?? "no") !== "no" && journal.get(key) === undefined && !this.isStopping
      let why: string | undefined
      while (source !== undefined && source.pokes !== journal.state.pokes && isDue()) {
        source.pokes = journal.state.pokes
        // the result is stored before its source ends
        why = yield* branches.step(
          Effect.tap(source.whyLost, (why) => why === undefined ? Effect.void : journal.commit())
        )
        if (why !== undefined && isDue() && journal.state.review === "retry") {
          why = void (yield* branches.step(source.begin))
        }
      }
      return why
    }
  )

  /** Called when more is known to be stored. */
  see(keys: ReadonlyArray<string>): void {
    const parked = this.#parked
    if (parked !== undefined) return keys.forEach((key) => parked.unseen.push(key))
    this.#isRecovering &&= !keys.some((key) => stepOf(key).kind === "activity")
    this.branches.see(keys)
    if (this.#pokes !== this.journal.state.pokes) {
      this.#pokes = this.journal.state.pokes
      this.branches.resume("again")
    }
    const isInterrupted = this.isStopping || (this.isCompensating && this.journal.state.interrupt !== "no")
    if (isInterrupted && !this.#isAbandoned && this.#interrupted.openUnsafe()) {
      // at once, although an activity may delay the end of the body
      Effect.runForkWith(Context.add(this.#context, CurrentPass, this))(this.registered.interruptChildren(this))
    }
    const body = this.#body
    if (body === undefined) return
    if (this.journal.state.interrupt === "unsafe" && !this.#isReplayOfInterrupt) {
      this.#body = undefined
      return body.interruptUnsafe()
    }
    for (const key of keys) {
      const [branch, name] = [this.missed.get(key), deferredOf(key)]
      if (name === undefined || this.instance.awaitedDeferreds.has(name)) this.#overtaken ??= branch
    }
    this.replayIfOvertaken()
  }

  /**
   * Ends the pass for a branch that has suspended in a race with code that is no step, such as `Effect.sleep`. Activities outside
   * that race finish first.
   */
  replayIfOvertaken(): void {
    const [body, race] = [this.#body, this.#overtaken]
    if (body === undefined || race === undefined) return
    if ([...this.inner.values()].some((branch) => branch !== race || race === this.instance)) return
    this.#body = undefined
    this.#awaitsReplay = this.instance.suspended = true
    this.branches.owed.close()
    body.interruptUnsafe()
  }

  readonly #start: Effect.Effect<void> = Effect.gen({ self: this }, function* () {
    const { span } = this.journal.state
    this.#context = yield* Effect.context<never>()
    const provided = this.branches.watch(this.#outcomeOfBody()).pipe(
      Effect.flatMap((outcome) => this.#isAbandoned ? Effect.void : Deferred.succeed(this.#outcome, outcome)),
      Effect.provideService(WorkflowEngine.WorkflowInstance, this.instance),
      Effect.provideService(WorkflowEngine.WorkflowEngine, this.registered.engine),
      Effect.provideService(CurrentPass, this)
    )
    const traced = span === null ? provided : Effect.withParentSpan(provided, Tracer.externalSpan(span))
    this.#fiber = yield* Effect.forkDetach(traced)
    this.#fiber.addObserver((exit) => exit._tag === "Failure" && this.#getStuck("a finalizer has interrupted itself"))
  })

  /** Starts the body, or continues it if the pass is parked. */
  readonly run: Effect.Effect<PassOutcome> = Effect.gen({ self: this }, function* () {
    this.startMs = yield* Clock.currentTimeMillis
    const next = this.#outcome
    if (this.#parked === undefined) yield* this.#start
    else this.#unpark(this.#parked)
    const outcome = yield* Deferred.await(next)
    if (outcome.status !== "Stuck") return outcome
    const { body, stuckAt } = this.failures
    if (body._tag === "Failure" && !this.#isAbandoned) yield* this.timeouts.revokeUnhandled
    return { ...outcome, stuckAt: stuckAt ? encodeEntry(stuckAt.entry) : "" }
  })

  #outcomeOfBody(): Effect.Effect<PassOutcome, never, WorkflowEngine.WorkflowEngine | WorkflowEngine.WorkflowInstance> {
    const { body, workflow } = this.registered
    const { payload: payloads, result: results } = codecsOf(workflow)
    return Effect.gen({ self: this }, function* () {
      const read = payloads.read(this.journal.get(PAYLOAD_KEY)!)
      const payload = yield* Effect.catch(read, (why) => this.stuck(`the payload ${why}`))
      const watched = Effect.withFiber((fiber) => {
        this.#body = fiber
        const entered = Effect.suspend(() => {
          const { fibers } = this.branches
          fibers.finalizers.enterBody(fiber, fibers.parentOf(fiber))
          return body(payload, this.self.name)
        })
        return Effect.onExit(
          entered,
          (exit) =>
            this.isStopping && !this.#isAbandoned
              ? Effect.andThen(this.registered.interruptChildren(this), () => this.#honourInterrupt(exit))
              : this.#honourInterrupt(exit)
        )
      })
      const exit = yield* Effect.exit(Workflow.intoResult(watched))
      if (exit._tag === "Failure" && !Cause.hasInterruptsOnly(exit.cause)) {
        return stuckBy(`it has died, and CaptureDefects is off: ${nameError(Cause.squash(exit.cause))}`)
      }
      // a body that interrupts itself has run its compensations
      const result = exit._tag === "Success" ? exit.value : new Workflow.Complete({ exit })
      return yield* Effect.match(results.write(result), {
        onFailure: (why) => stuckBy(`the result of the workflow ${why}`),
        onSuccess: (text) => outcomeWith(this, result, text)
      })
    })
  }

  /** Fails a body that succeeds or suspends although an earlier pass has begun its compensations. */
  #failIfUndone(exit: AnyExit): Effect.Effect<void> {
    const goesOn = exit._tag === "Success" || (this.instance.suspended && Cause.hasInterruptsOnly(exit.cause))
    if (!goesOn || this.journal.state.failedAfterMs === undefined) return Effect.void
    this.instance.suspended = false
    this.failures.body = Exit.die(ALREADY_UNDONE)
    return Effect.die(ALREADY_UNDONE)
  }

  /** A safe interrupt takes effect where the body would suspend, an unsafe one wherever it ends. */
  #honourInterrupt(exit: AnyExit): Effect.Effect<void> {
    const { instance, journal, self } = this
    this.#body = undefined
    this.#isFinalizing = true
    this.failures.body = exit
    const halts = instance.suspended ||
      (exit._tag === "Failure" && Context.get(instance.workflow.annotations, Workflow.SuspendOnFailure))
    const { interrupt } = journal.state
    if (this.#isAbandoned || this.#awaitsReplay) return Effect.void
    if (interrupt === "no" || (interrupt === "safe" && !halts)) return this.#failIfUndone(exit)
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

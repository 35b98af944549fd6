/**
 * A pass is one run of a workflow's body, from its beginning until it suspends or ends. Steps that are already in the
 * journal return their stored results (see `steps.ts`). A large pass is parked instead of suspended, and continues with
 * the next result (see `parkedPass.ts`).
 *
 * A pass is abandoned when its process moves or ends, or when the execution is stuck. An abandoned pass runs no
 * compensations, and stores no result.
 */
import { Cause, Clock, Context, Deferred, Effect, Exit, Fiber, Latch, Ref, type Semaphore, Tracer } from "effect"
import { Workflow, WorkflowEngine } from "effect/workflow"
import type { ExecutionOutcome, Parent } from "./execution.ts"
import { ALREADY_COMPENSATED, nameError, PassFailures } from "./failures.ts"
import { deferredNameOf, encodeEntry, PAYLOAD_KEY, stepOf } from "./journalEntries.ts"
import type { ParkedPass } from "./parkedPass.ts"
import { RepeatedSteps } from "./repeatedSteps.ts"
import { secretsOfResult } from "./secrets.ts"
import { type CallingPass, CurrentPass } from "./retry.ts"
import type { Journal } from "./journal.ts"
import { Branches } from "./branches.ts"
import type { RunningActivities } from "./runningActivities.ts"
import { changeState, type ExecutionSelf } from "./stateChanges.ts"
import { Timeouts } from "./timeouts.ts"
import { type AnyExit, type AnyResult, codecsOf, stuckResult, SUSPENDED_RESULT } from "./valueCodecs.ts"

export type Instance = WorkflowEngine.WorkflowInstance["Service"]

/** A workflow that this node runs. */
export interface RegisteredWorkflow {
  readonly workflow: Workflow.Any
  readonly body: Parameters<WorkflowEngine.Encoded["register"]>[1]
  readonly engine: WorkflowEngine.WorkflowEngine["Service"]
  readonly activities: RunningActivities
  /** Limits the concurrent activities. It is `undefined` if the workflow has no `ActivityConcurrency` annotation. */
  readonly slots: Semaphore.Semaphore | undefined
  readonly minParkedSize: number
  readonly interruptChildren: (pass: Pass) => Effect.Effect<void>
}

/** A child workflow or a queue job whose result the workflow's body waits for. */
export interface ResultSource {
  /** Returns the reason why the result will never arrive, or `undefined` if the source still exists. */
  readonly findLossReason: Effect.Effect<string | undefined>
  readonly begin: Effect.Effect<unknown>
  /** The value of the execution's `pokes` counter when the child or job was last known to exist. */
  checkedAtPokeCount: number
}

export interface PassOutcome extends ExecutionOutcome {
  readonly reason: string
  readonly stuckAt?: string
}

/** The maximum length of a reason. Every node stores the reason with the execution's name. */
const MAX_REASON_LENGTH = 500

const truncateReason = (why: string): string => why.slice(0, MAX_REASON_LENGTH).toWellFormed()

export const stuckOutcome = (why: string, result?: string): PassOutcome => {
  const reason = truncateReason(why)
  return { status: "Stuck", reason, result: result ?? stuckResult(reason) }
}

export const whySuspended = ({ cause = Cause.empty }: Workflow.Suspended, { stuckAt }: PassFailures): string =>
  `it has failed, and has SuspendOnFailure: ${stuckAt?.description ?? nameError(Cause.squash(cause))}`

const passOutcomeOfResult = (
  { failures, missedResults, registered }: Pass,
  result: AnyResult,
  text: string
): PassOutcome => {
  if (result._tag === "Suspended") {
    if (result.failed === true) return stuckOutcome(whySuspended(result, failures), text)
    // The execution is also stuck if a step has failed with `SuspendOnFailure`, and no branch waits for a result that
    // could wake the execution. `result.failed` doesn't show this case, because Effect drops that flag in a race and in
    // `DurableDeferred.into`.
    if (failures.stuckAt !== undefined && missedResults.size === 0) return stuckOutcome(whySuspended(result, failures))
    return { status: "Suspended", result: text, reason: "" }
  }
  const { exit } = result
  const status = exit._tag === "Success" ? "Succeeded" : Cause.hasInterruptsOnly(exit.cause) ? "Interrupted" : "Failed"
  return {
    status,
    result: text,
    secrets: secretsOfResult(registered.workflow),
    reason: truncateReason(failures.reasonFor(exit))
  }
}

/** One run of a workflow's body, from its beginning until it suspends or finishes. */
export class Pass implements CallingPass {
  readonly self: ExecutionSelf
  readonly journal: Journal
  readonly registered: RegisteredWorkflow
  readonly instance: Instance
  readonly branches: Branches
  readonly failures: PassFailures = new PassFailures()
  /**
   * Maps each key for which a branch has suspended to the `WorkflowInstance` of that branch. A race has its own
   * instance.
   */
  readonly missedResults: Map<string, Instance> = new Map()
  /** Maps the `WorkflowInstance` of each running activity to the instance of the activity's branch. */
  readonly activityInstances: Map<Instance, Instance> = new Map()
  readonly sources: Map<string, ResultSource> = new Map()
  /**
   * The child workflows that this run of the body has started or awaited, by the journal keys of their results.
   * Children to which interrupts don't propagate are left out.
   */
  readonly children: Map<string, Parent> = new Map()
  readonly timeouts: Timeouts
  readonly repeats: RepeatedSteps
  /** The number of times that this pass has suspended its waiting branches. */
  suspensions = 0
  startMs = 0
  /**
   * The number of resumes and interrupts that the execution had received when this pass started. If another arrives
   * during the pass, the body is replayed afterwards, unless the execution has finished.
   */
  readonly initialPokeCount: number
  readonly #interruptLatch = Latch.makeUnsafe(false)
  /** The `WorkflowInstance` of a suspended branch whose result has arrived while other branches are still running. */
  #overtakenBranch: Instance | undefined
  #handledPokeCount: number
  /** The number of journal entries that this pass replays. */
  readonly #replayedEntryCount: number
  readonly #observedFibers = new WeakSet<object>()
  /** Whether a branch has failed since the body's fiber last requested a result. */
  #hasFailedBranch = false
  #parked: ParkedPass | undefined
  #hasParkingExpired = false
  /** The next outcome that `run` returns. */
  #outcome = Deferred.makeUnsafe<PassOutcome>()
  readonly #abandonSignal = Deferred.makeUnsafe<never>()
  #isAbandoned = false
  #isFinalizing = false
  /**
   * Whether the workflow's body was stopped early so that it can be replayed. A pending interrupt is then left to the
   * replay, since branches may have missed their results in this pass.
   */
  #awaitsReplay = false
  #fiber: Fiber.Fiber<unknown, unknown> | undefined
  /** The fiber of the body, until the body has ended or is interrupted. */
  #bodyFiber: Fiber.Fiber<unknown, unknown> | undefined
  #context: Context.Context<never> = Context.empty()
  /**
   * Whether an unsafe interrupt was already stored when this pass started. The workflow's body then replays only to
   * register its compensations.
   */
  readonly #isReplayOfInterrupt: boolean
  /**
   * Whether this pass follows a crash or a move that may have cut off an activity, and has not yet stored the result of
   * any activity.
   */
  #isRecovering: boolean
  #isPastReplay = false

  constructor(self: ExecutionSelf, journal: Journal, registered: RegisteredWorkflow, isRecovering: boolean) {
    this.#isRecovering = isRecovering
    this.self = self
    this.journal = journal
    this.registered = registered
    this.instance = WorkflowEngine.WorkflowInstance.initial(registered.workflow, self.name)
    this.#isReplayOfInterrupt = journal.state.interrupt === "unsafe"
    this.#handledPokeCount = this.initialPokeCount = journal.state.pokes
    this.#replayedEntryCount = journal.stored.texts.size
    this.branches = new Branches({
      indexOf: (key) => journal.stored.indexes.get(key),
      onIdle: (lossReason) => {
        if (lossReason !== undefined && !this.isStopping) this.#abandonAsStuck(lossReason)
        // The waiting branches are not suspended while compensations run, because Effect can't suspend a finalizer.
        else if (!this.isCompensating) this.#suspendBranches()
      },
      sleep: (fiber, ms, timer) => this.timeouts.sleep(fiber, ms, timer)
    })
    this.timeouts = new Timeouts(this)
    this.repeats = new RepeatedSteps(journal)
    self.held.awaitedKeys = () => this.branches.awaitedKeys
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

  /**
   * Whether the workflow's body has exited, so that only its finalizers are left. Interrupting the execution doesn't
   * stop the activities of finalizers.
   */
  get isFinalizing(): boolean {
    return this.#isFinalizing
  }

  /** Whether the finalizers are running because the workflow is ending, rather than suspending. */
  get isCompensating(): boolean {
    return this.#isFinalizing && !this.instance.suspended && !this.isOver
  }

  /** Whether the finalizers are running because the body has failed or was interrupted. */
  get isRollingBack(): boolean {
    return this.isCompensating && this.failures.bodyExit._tag === "Failure"
  }

  /**
   * Waits until the execution is interrupted. Never returns while the workflow's finalizers run, since interrupts don't
   * apply to them.
   */
  get untilStopping(): Effect.Effect<void> {
    return this.isStopping ? Effect.void : this.#isFinalizing ? Effect.never : this.#interruptLatch.await
  }

  /**
   * Whether the execution has been interrupted, and its body has not exited yet. The body then only replays its stored
   * steps, in order to register their compensations.
   */
  get isStopping(): boolean {
    return this.journal.state.interrupt !== "no" && !this.#isFinalizing
  }

  /**
   * Whether activities still run although the execution has been interrupted. An activity may have been cut off by a
   * crash or a move, and only an activity with a stored result is compensated, so that activity must run again.
   */
  get repeatsLostActivities(): boolean {
    const { interrupt, wasRunning } = this.journal.state
    return this.#isRecovering && wasRunning && interrupt === "safe"
  }

  /**
   * Whether a branch has received a result that was stored after this run of the body began. No earlier run can have
   * started the steps that follow such a result.
   */
  get isPastReplay(): boolean {
    return this.#isPastReplay
  }

  /** Whether the body has suspended or ended. */
  get isOver(): boolean {
    return this.#fiber?.pollUnsafe() !== undefined
  }

  /** Waits until the pass is abandoned, and then interrupts the caller, even inside an uninterruptible region. */
  get untilAbandoned(): Effect.Effect<never> {
    return Deferred.await(this.#abandonSignal)
  }

  /**
   * Interrupts the workflow's body without running its compensations. Doesn't wait for the body, since its finalizers
   * may be waiting for this execution's process, which handles no messages during a move.
   */
  abandon(): void {
    this.#isAbandoned = true
    this.#parked = undefined
    // These flags must be set before the interruption, which would otherwise start the compensations.
    for (const instance of [this.instance, ...this.activityInstances.keys()]) instance.abandoned = true
    this.branches.undeliveredResults.close()
    this.#fiber?.interruptUnsafe()
    this.branches.resume("again", true)
    Deferred.doneUnsafe(this.#abandonSignal, Effect.interrupt)
  }

  /** Makes a parked pass suspend when it runs again. */
  expire(): void {
    this.#hasParkingExpired = true
  }

  stopAsStuck(reason: string): Effect.Effect<never> {
    return Effect.andThen(Effect.sync(() => this.#abandonAsStuck(reason)), Effect.interrupt)
  }

  #abandonAsStuck(reason: string): void {
    if (this.#isAbandoned) return
    this.abandon()
    Deferred.doneUnsafe(this.#outcome, Effect.succeed(stuckOutcome(reason)))
  }

  /**
   * Suspends the workflow's waiting branches, or parks the workflow's body in memory if that is possible. If a branch
   * has failed, the other branches keep waiting in memory, because Effect fails a race in which one branch has failed
   * and the others suspend. If a branch has failed and this run of the body is stopping, the body is interrupted, which
   * ends the waiting branches too.
   */
  #suspendBranches(): void {
    const body = this.#bodyFiber
    if (!this.#hasFailedBranch || body === undefined) {
      if (body !== undefined && this.#park(body)) return
      this.suspensions++
      return this.branches.resume("missed")
    }
    if (!this.isStopping) return
    this.#bodyFiber = undefined
    this.instance.suspended = true
    body.interruptUnsafe()
  }

  /**
   * Parks this pass, so that its branches wait in memory instead of suspending. A pass is parked only if it is costly
   * to replay, and if suspending would have no other effect than waiting. Returns whether the pass is parked.
   */
  #park(body: Fiber.Fiber<unknown, unknown>): boolean {
    if (this.#parked !== undefined) return true
    const { branches, failures, instance, journal: { stored, state } } = this
    const size = stored.count + branches.awaitedCount
    const isFailingOrStopping = this.isStopping || state.failedAfterMs !== undefined || failures.stuckAt !== undefined
    const needsReplay = this.suspensions > 0 || instance.suspended || state.pokes !== this.initialPokeCount
    // The pass is not parked while a timeout or an activity is running, because a suspension would cancel the timeout,
    // and would free the activity's concurrency slot.
    const isIdle = branches.fibers.awaitsOnlyResults(body) && this.activityInstances.size === 0
    if (
      size < this.registered.minParkedSize || this.#hasParkingExpired || isFailingOrStopping || needsReplay || !isIdle
    ) return false
    // The pass is not parked inside a user's finalizer region, because a suspension would release the permits and locks
    // that the waiting code holds.
    if (branches.fibers.finalizers.wouldRunOnSuspension) return false
    this.#parked = { entries: stored.count, size, newKeys: [] }
    this.#isRecovering = false
    // A new deferred receives the next outcome right away, because the body may exit while the pass is parked: other
    // code can interrupt its fibers.
    const outcome = this.#outcome
    this.#outcome = Deferred.makeUnsafe()
    Deferred.doneUnsafe(outcome, Effect.succeed({ status: "Suspended", result: SUSPENDED_RESULT, reason: "" }))
    return true
  }

  #unpark({ newKeys }: ParkedPass): void {
    this.#parked = undefined
    this.noteStored(newKeys)
  }

  isBody(fiber: Fiber.Fiber<unknown, unknown>): boolean {
    return fiber === this.#bodyFiber
  }

  /** Sets `#hasFailedBranch` if the branch on this fiber fails. */
  observe(fiber: Fiber.Fiber<unknown, unknown>): void {
    if (fiber === this.#bodyFiber) this.#hasFailedBranch = false
    else if (!this.#observedFibers.has(fiber)) {
      this.#observedFibers.add(fiber)
      fiber.addObserver((exit) => {
        this.#hasFailedBranch ||= exit._tag === "Failure" && !Cause.hasInterruptsOnly(exit.cause)
      })
    }
  }

  /**
   * Waits until the other branches have received the results that are being replayed, since one of those branches may
   * then interrupt the calling branch.
   */
  get untilReplayed(): Effect.Effect<void> {
    return this.#replayedEntryCount <= 1 ? Effect.void : this.branches.awaitDeliveryOf(this.#replayedEntryCount)
  }

  /** Whether the calling code runs on the main fiber of the workflow's body, and is therefore not part of a race. */
  get isOnBodyFiber(): boolean {
    return Fiber.getCurrent() === this.#bodyFiber && !this.#hasFailedBranch
  }

  /**
   * Waits until a result is stored and all earlier results have been delivered. Returns `false` if the branch must
   * suspend.
   */
  awaitResult(key: string): Effect.Effect<boolean> {
    return Effect.withFiber((fiber) => {
      if (this.#isAbandoned) return Effect.interrupt
      this.observe(fiber)
      // The main fiber of the workflow's body gets a stored result immediately. That fiber is not part of a race, so
      // the order of delivery doesn't matter.
      if (fiber === this.#bodyFiber && this.journal.get(key) !== undefined) {
        this.repeats.noteDelivery(key)
        return Effect.succeed(true)
      }
      const wait = (why: string | undefined) => this.#isAbandoned ? Effect.interrupt : this.branches.wait(key, why)
      return Effect.flatMap(Effect.flatMap(this.#checkSource(key), wait), (outcome) => {
        if (outcome === "again") return this.awaitResult(key)
        this.repeats.noteDelivery(key)
        this.#isPastReplay ||= (this.journal.stored.indexes.get(key) ?? -1) >= this.#replayedEntryCount
        if (outcome === "missed") {
          this.missedResults.set(key, Context.getUnsafe(fiber.context, WorkflowEngine.WorkflowInstance))
        }
        return Effect.succeed(outcome === "stored")
      })
    })
  }

  /**
   * Checks, once per `Poke` message, whether the child workflow or job that produces the result with this key still
   * exists. If the child or job is gone, a `resume` starts it again. After any other `Poke`, this method returns the
   * reason why the result will never arrive.
   */
  readonly #checkSource = Effect.fnUntraced(
    { self: this },
    function* (this: Pass, key: string): Effect.fn.Return<string | undefined> {
      const { branches, journal } = this
      const source = this.sources.get(key)
      const needsCheck = (): boolean =>
        (journal.state.review ?? "no") !== "no" && journal.get(key) === undefined && !this.isStopping
      let why: string | undefined
      while (source !== undefined && source.checkedAtPokeCount !== journal.state.pokes && needsCheck()) {
        source.checkedAtPokeCount = journal.state.pokes
        // If the child or job is gone, a commit reloads the journal. A child or job sends its result before it
        // disappears, so the result may have just arrived.
        why = yield* branches.step(
          Effect.tap(source.findLossReason, (why) => why === undefined ? Effect.void : journal.commit())
        )
        if (why !== undefined && needsCheck() && journal.state.review === "retry") {
          why = void (yield* branches.step(source.begin))
        }
      }
      return why
    }
  )

  /**
   * Delivers newly stored results to their branches, and applies a newly stored resume or interrupt. `keys` are the
   * keys of the new journal entries.
   */
  noteStored(keys: ReadonlyArray<string>): void {
    const parked = this.#parked
    if (parked !== undefined) return keys.forEach((key) => parked.newKeys.push(key))
    this.#isRecovering &&= !keys.some((key) => stepOf(key).kind === "activity")
    this.branches.noteStored(keys)
    if (this.#handledPokeCount !== this.journal.state.pokes) {
      this.#handledPokeCount = this.journal.state.pokes
      this.branches.resume("again")
    }
    const isInterrupted = this.isStopping || (this.isCompensating && this.journal.state.interrupt !== "no")
    if (isInterrupted && !this.#isAbandoned && this.#interruptLatch.openUnsafe()) {
      // The children are interrupted immediately, since an activity may delay the end of the body.
      Effect.runForkWith(Context.add(this.#context, CurrentPass, this))(this.registered.interruptChildren(this))
    }
    const body = this.#bodyFiber
    if (body === undefined) return
    if (this.journal.state.interrupt === "unsafe" && !this.#isReplayOfInterrupt) {
      this.#bodyFiber = undefined
      return body.interruptUnsafe()
    }
    for (const key of keys) {
      const [branch, name] = [this.missedResults.get(key), deferredNameOf(key)]
      if (name === undefined || this.instance.awaitedDeferreds.has(name)) this.#overtakenBranch ??= branch
    }
    this.replayIfOvertaken()
  }

  /**
   * Stops the workflow's body so that it is replayed, if the result of a suspended branch has arrived while that branch
   * races code that is not a step, such as `Effect.sleep`. Does nothing until the activities outside that race have
   * finished.
   */
  replayIfOvertaken(): void {
    const [body, race] = [this.#bodyFiber, this.#overtakenBranch]
    if (body === undefined || race === undefined) return
    if ([...this.activityInstances.values()].some((branch) => branch !== race || race === this.instance)) return
    this.#bodyFiber = undefined
    this.#awaitsReplay = this.instance.suspended = true
    this.branches.undeliveredResults.close()
    body.interruptUnsafe()
  }

  readonly #start: Effect.Effect<void> = Effect.gen({ self: this }, function* () {
    const { span } = this.journal.state
    this.#context = yield* Effect.context<never>()
    const runBody = this.branches.watch(this.#outcomeOfBody()).pipe(
      Effect.flatMap((outcome) => this.#isAbandoned ? Effect.void : Deferred.succeed(this.#outcome, outcome)),
      Effect.provideService(WorkflowEngine.WorkflowInstance, this.instance),
      Effect.provideService(WorkflowEngine.WorkflowEngine, this.registered.engine),
      Effect.provideService(CurrentPass, this)
    )
    const tracedBody = span === null ? runBody : Effect.withParentSpan(runBody, Tracer.externalSpan(span))
    this.#fiber = yield* Effect.forkDetach(tracedBody)
    this.#fiber.addObserver((exit) =>
      exit._tag === "Failure" && this.#abandonAsStuck("a finalizer has interrupted itself")
    )
  })

  /** Starts the body, or continues it if the pass is parked. */
  readonly run: Effect.Effect<PassOutcome> = Effect.gen({ self: this }, function* () {
    this.startMs = yield* Clock.currentTimeMillis
    const pendingOutcome = this.#outcome
    if (this.#parked === undefined) yield* this.#start
    else this.#unpark(this.#parked)
    const outcome = yield* Deferred.await(pendingOutcome)
    if (outcome.status !== "Stuck") return outcome
    const { bodyExit, stuckAt } = this.failures
    if (bodyExit._tag === "Failure" && !this.#isAbandoned) yield* this.timeouts.revokeUnhandled
    return { ...outcome, stuckAt: stuckAt ? encodeEntry(stuckAt.entry) : "" }
  })

  #outcomeOfBody(): Effect.Effect<PassOutcome, never, WorkflowEngine.WorkflowEngine | WorkflowEngine.WorkflowInstance> {
    const { body, workflow } = this.registered
    const { payload: payloadCodec, result: resultCodec } = codecsOf(workflow)
    return Effect.gen({ self: this }, function* () {
      const read = payloadCodec.read(this.journal.get(PAYLOAD_KEY)!)
      const payload = yield* Effect.catch(read, (why) => this.stopAsStuck(`the payload ${why}`))
      const watchedBody = Effect.withFiber((fiber) => {
        this.#bodyFiber = fiber
        const enterBody = Effect.suspend(() => {
          const { fibers } = this.branches
          fibers.finalizers.enterBody(fiber, fibers.parentOf(fiber))
          return body(payload, this.self.name)
        })
        return Effect.onExit(
          enterBody,
          (exit) =>
            this.isStopping && !this.#isAbandoned
              ? Effect.andThen(this.registered.interruptChildren(this), () => this.#applyPendingInterrupt(exit))
              : this.#applyPendingInterrupt(exit)
        )
      })
      const exit = yield* Effect.exit(Workflow.intoResult(watchedBody))
      if (exit._tag === "Failure" && !Cause.hasInterruptsOnly(exit.cause)) {
        return stuckOutcome(`it has died, and CaptureDefects is off: ${nameError(Cause.squash(exit.cause))}`)
      }
      // A body that has interrupted itself has already run its compensations, so the execution is complete.
      const result = exit._tag === "Success" ? exit.value : new Workflow.Complete({ exit })
      return yield* Effect.match(resultCodec.write(result), {
        onFailure: (why) => stuckOutcome(`the result of the workflow ${why}`),
        onSuccess: (text) => passOutcomeOfResult(this, result, text)
      })
    })
  }

  /**
   * Fails the workflow's body with a defect if it succeeds or suspends in a replay, although the execution has already
   * failed and started its compensations.
   */
  #failIfCompensated(exit: AnyExit): Effect.Effect<void> {
    const succeedsOrSuspends = exit._tag === "Success" ||
      (this.instance.suspended && Cause.hasInterruptsOnly(exit.cause))
    if (!succeedsOrSuspends || this.journal.state.failedAfterMs === undefined) return Effect.void
    this.instance.suspended = false
    this.failures.bodyExit = Exit.die(ALREADY_COMPENSATED)
    return Effect.die(ALREADY_COMPENSATED)
  }

  /**
   * Applies a pending interrupt of the execution when the workflow's body exits. A safe interrupt takes effect only if
   * the body would suspend. An unsafe interrupt takes effect however the body exits.
   */
  #applyPendingInterrupt(exit: AnyExit): Effect.Effect<void> {
    const { instance, journal, self } = this
    this.#bodyFiber = undefined
    this.#isFinalizing = true
    this.failures.bodyExit = exit
    const wouldSuspend = instance.suspended ||
      (exit._tag === "Failure" && Context.get(instance.workflow.annotations, Workflow.SuspendOnFailure))
    const { interrupt } = journal.state
    if (this.#isAbandoned || this.#awaitsReplay) return Effect.void
    if (interrupt === "no" || (interrupt === "safe" && !wouldSuspend)) return this.#failIfCompensated(exit)
    // A safe interrupt is stored as unsafe before the first compensation runs. After a crash, a replay may get further
    // than this run of the body, and the execution must then still be interrupted rather than succeed.
    const storeInterruptAsUnsafe = Effect.suspend(() =>
      Ref.getUnsafe(self.state).interrupt === "unsafe" ? Effect.void : changeState(self, { interrupt: "unsafe" })
    )
    return Effect.andThen(
      interrupt === "safe" ? Effect.asVoid(journal.commit(storeInterruptAsUnsafe)) : Effect.void,
      () => {
        if (this.#isAbandoned) return Effect.interrupt
        instance.interrupted = true
        instance.suspended = false
        return Effect.interruptible(Effect.withFiber(Fiber.interrupt))
      }
    )
  }
}

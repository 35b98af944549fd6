/**
 * Runs the user's code of a process: `acquire`, `init`, `run` and `stop`, and keeps the resources that it opens.
 *
 * Two rules hold for all of that code. The code gets the services of its layer, and inherits only the span from its
 * caller. Only one execution of `run` is in progress at a time (`runHookExecutor.ts`).
 *
 * Normal case: `start` calls `acquire`, whose result is `held`, and `init`, which returns the state. If the process was
 * moved, woken or restored, that state replaces the one from `init`. `run` runs beside the handlers. In the end `close`
 * ends the streams that are being read, interrupts `run`, calls `stop`, and closes the scopes of `run` and of the
 * process.
 *
 * Failure cases:
 * - If `init` fails, is interrupted or exceeds `startTimeout`, the resources acquired so far are released.
 * - If `run` fails, the process crashes. A frozen process only logs a warning.
 * - A handler that can't be interrupted is abandoned after `HANDLER_END_TIMEOUT_MS`.
 * - `stop` and finalizers that exceed `shutdownTimeout` continue in the background, with a warning.
 * - If `stop` fails or a finalizer dies, a warning is logged, and the remaining finalizers still run.
 */
import { Cause, Context, Deferred, Duration, Effect, Exit, Fiber, Scope, Stream } from "effect"
import { hasCollections } from "../../model/hosted/declaredCollections.ts"
import type { ErasedImplementation } from "../../model/hosted/hostedSworm.ts"
import type { StopReason, Timers } from "../../Process.ts"
import { textOf } from "../../protocol/wire/failureText.ts"
import { CallError, StartFailed } from "../../SwormError.ts"
import { describe } from "../../util/describe.ts"
import { afterSteps } from "../../util/effect/afterSteps.ts"
import { inContext } from "../../util/effect/asyncContext.ts"
import { isSuccessExit } from "../../util/effect/exits.ts"
import { openStream } from "../../util/effect/openStream.ts"
import { streamWithOwnServices, withOwnServices } from "../../util/effect/ownServices.ts"
import { warnOfMisuse } from "../../util/options/setupMistakes.ts"
import { UNMEASURED } from "../../util/pacing/pacer.ts"
import { repeatWhile } from "../../util/time/pollingLoops.ts"
import { type CallingProcess, CurrentProcess } from "../currentProcess.ts"
import type { InheritedState } from "../image/image.ts"
import { checkFields } from "../state/stateMisuseChecks.ts"
import { copyValue } from "../messages/copiedValues.ts"
import { POLL_MS } from "../messages/explicitCommits.ts"
import { errorForCaller } from "../messages/notRunErrors.ts"
import { ImmediateWriter, type StreamWriter } from "../messages/streamWriter.ts"
import { CurrentReader, type EntryReader } from "../state/collectionReaders.ts"
import { CurrentWriter, isInterrupted } from "../state/processImage.ts"
import type { DeferredStart } from "./incomingMove.ts"
import { type Probation, type RunningProcess, runOnProbation } from "./probation.ts"
import { closeScopeOf, RunHookExecutor, warnOfOverdue } from "./runHookExecutor.ts"

type Init = ErasedImplementation["init"]
type InitEffect = ReturnType<Init>

/**
 * The result of a start if the process was closed while the start was waiting for the node's pacer, which limits the
 * rate of starts.
 */
const STOPPED_DURING_START = Exit.fail("it was stopped while it started")

/** Time limit for interrupted handlers and streams to end. */
const HANDLER_END_TIMEOUT_MS = 1000
/**
 * How long the merge of two instances waits for an interrupted `run` to finish. The waits of both instances must fit
 * into `settleTimeout`.
 */
const MERGE_RUN_MS = 10_000

interface StartingProcess extends CallingProcess, RunningProcess {
  readonly node: string
  readonly timers: Timers<never>
  readonly probation: Probation | undefined
  readonly deferredStart: DeferredStart | undefined
  readonly handlerFibers: ReadonlyArray<Fiber.Fiber<unknown, unknown>>
  readonly handlers: CallingProcess["handlers"] & { commitPartially(): void }
  retireInstance(): void
}

/** Runs the `acquire`, `init`, `run` and `stop` functions of one process, and owns the resources that they open. */
export class ProcessCode {
  readonly #process: StartingProcess
  #isResident = false
  #acquiredValue: unknown
  /** Whether `self` lacks the result of `acquire` or its first state, in which case the `stop` hook is not called. */
  #isSelfIncomplete = false
  #isRunForbidden = false
  #resources: Resources | undefined
  /** This `Deferred` completes when the most recent `stop` hook and finalizers have finished. */
  #resourcesReleased: Deferred.Deferred<void> | undefined
  #isInInit = false
  #timersOfThisInit: Set<string> | undefined

  constructor(process: StartingProcess) {
    this.#process = process
  }

  /** The result of `acquire`, until it is released. */
  get held(): unknown {
    return this.#acquiredValue
  }

  /** Whether the process holds its resources, which a passive process does not. */
  get isResident(): boolean {
    return this.#isResident
  }

  get #openResources(): Resources | undefined {
    return this.#isResident ? this.#resources ??= new Resources(this.#process) : undefined
  }

  /** Services for the process's code; `undefined` unless it is resident. */
  get context(): Context.Context<never> | undefined {
    return this.#openResources?.context
  }

  /** Whether `acquire` or `init` is running. The status doesn't tell, since a wake may begin during the `stop` hook. */
  get isInInit(): boolean {
    return this.#isInInit
  }

  /** The ids of the one-shot timers that the running `init` has set, and may therefore replace. */
  get timersOfThisInit(): Set<string> {
    return this.#timersOfThisInit ??= new Set()
  }

  // ---- start

  /**
   * Runs `init`. If `handoff` is given, its state replaces the state that `init` returns. The start begins immediately,
   * and returns an `Exit` if `init` is synchronous, which saves a fiber for each process when a node receives
   * thousands.
   */
  start(handoff: InheritedState | undefined): Effect.Effect<void, StartFailed> {
    const process = this.#process
    const implementation = process.type.implementation!
    const args = process.type.args.decode(process.spec.args)
    if (args._tag === "Failure") return Exit.fail(this.#startFailed(`the args do not decode: ${describe(args)}`))
    const { pacer } = process.loadMonitor
    const initExit = pacer.isBusy
      ? Effect.flatMap(
        pacer.wait(pacer.lifecycle),
        () =>
          process.status === "closed"
            ? Exit.succeed(STOPPED_DURING_START)
            : this.#init(implementation, args.value, handoff)
      )
      : this.#init(implementation, args.value, handoff)
    return Effect.flatMapEager(initExit, (exit) => this.#finishStart(exit, handoff))
  }

  /** Sets the state, if there is one, without calling `init`: the process acquires its resources later. */
  startWithoutInit(handoff: InheritedState | undefined): Effect.Effect<void, StartFailed> {
    const process = this.#process
    const args = process.type.args.decode(process.spec.args)
    if (args._tag === "Failure") return Exit.fail(this.#startFailed(`the args do not decode: ${describe(args)}`))
    if (handoff !== undefined) process.image.start(handoff)
    return Exit.void
  }

  #finishStart(
    exit: Exit.Exit<unknown, unknown>,
    handoff: InheritedState | undefined
  ): Effect.Effect<void, StartFailed> {
    const process = this.#process
    this.#isInInit = false
    this.#timersOfThisInit = undefined
    if (exit._tag === "Failure") {
      // Releasing the resources is uninterruptible, so that the process's name stays locked until they are released,
      // even if the caller stops waiting.
      const released = Effect.uninterruptible(this.#closeScope(exit))
      return Effect.andThen(released, Exit.fail(this.#startFailed(describe(exit))))
    }
    if (process.isDurable && !process.type.hasState && exit.value !== undefined) {
      warnOfMisuse(
        `The init of "${process.type.name}" returns a state that is not stored: give Process.make its schema as the option state`
      )
    }
    this.#isSelfIncomplete = false
    // A snapshot of a type without a state has only timers and responses, so the value of `init` counts.
    const inheritsState = handoff !== undefined && (process.type.hasState || handoff.state !== undefined)
    process.image.start(inheritsState ? handoff : { ...handoff, state: this.#ownCopyOf(exit.value) })
    return Exit.void
  }

  /** Copies the result of `init`, which may be a constant. The first snapshot reports a state that doesn't fit its schema. */
  #ownCopyOf(state: unknown): unknown {
    const { type } = this.#process
    const copy = type.hasState ? copyValue(type.state, state) : undefined
    if (copy?._tag !== "Success") return state
    // The copy lacks any undeclared field, so no snapshot would report that field.
    checkFields(type, state)
    return copy.value
  }

  #init(
    { acquire, init }: ErasedImplementation,
    args: unknown,
    handoff: InheritedState | undefined
  ): Effect.Effect<Exit.Exit<unknown, unknown>> {
    const process = this.#process
    const { epoch, name, sworm, timers } = process
    this.#isResident = this.#isInInit = true
    // The one-shot timers of `init` belong to the state, so a process that has lost its state sets them again.
    if (handoff === undefined && process.type.hasState && process.image.parts.timerState?.setByInit !== undefined) {
      process.image.setTimerState({ setByInit: undefined })
    }
    const snapshotAge = handoff?.ageMs === undefined ? undefined : Duration.millis(handoff.ageMs)
    const context = { args, sworm, name, epoch, handoff: handoff?.state, snapshotAge, timers, held: undefined }
    this.#isSelfIncomplete = acquire !== undefined || this.#isFirstStart
    const beganMs = process.loadMonitor.pacer.begin()
    let initEffect: InitEffect
    try {
      initEffect = process.type.enterLayerContext(() =>
        acquire === undefined ? init(context) : this.#initAfterAcquire(acquire(context), init, context)
      )
    } catch (defect) {
      initEffect = Exit.die(defect)
    }
    if (beganMs !== UNMEASURED) process.loadMonitor.endMeasurement(beganMs, process)
    // A synchronous `init` needs neither a fiber nor a timeout.
    return Exit.isExit(initEffect) ? Exit.succeed(initEffect) : this.#initWithTimeout(initEffect)
  }

  get #isFirstStart(): boolean {
    const { image, deferredStart, status } = this.#process
    return status === "starting" || deferredStart !== undefined || image.awaitsInit
  }

  #initAfterAcquire(acquiring: InitEffect, init: Init, context: Parameters<Init>[0]): InitEffect {
    return Effect.flatMap(acquiring, (held) => {
      this.#acquiredValue = held
      this.#isSelfIncomplete = this.#isFirstStart
      this.#process.deferredStart?.observer?.onAcquired?.()
      return init({ ...context, held })
    })
  }

  #initWithTimeout(initEffect: InitEffect): Effect.Effect<Exit.Exit<unknown, unknown>> {
    const process = this.#process
    const init = this.#openResources!.runAsInitCode(initEffect)
    const sinceMs = process.nowMs()
    const duration = process.options.startTimeoutMs
    const awaitLimit = process.deferredStart?.observer?.awaitLimit
    const limitedInit = withOwnServices(inContext(process.type.enterLayerContext, init), this.context!).pipe(
      (start) => awaitLimit === undefined ? start : Effect.raceFirst(start, awaitLimit),
      Effect.timeoutOrElse({ duration, orElse: () => Effect.fail(`init took longer than ${duration} ms`) })
    )
    return process.loadMonitor.pacer.lifecycleTurn.pipe(
      Effect.flatMap(() => process.status === "closed" ? STOPPED_DURING_START : limitedInit),
      Effect.tap(() => Effect.sync(() => process.loadMonitor.onAsyncStartSucceeded(process, sinceMs))),
      // Releases what `init` has acquired so far.
      Effect.onInterrupt(() => this.#closeScope(Exit.void)),
      Effect.exit,
      Effect.catchDefect((defect) => Effect.succeed(Exit.die(defect)))
    )
  }

  /** Releases the resources that a failed `init` has acquired. */
  #closeScope(exit: Exit.Exit<unknown, unknown>): Effect.Effect<void> {
    return Effect.suspend(() => {
      const resources = this.#detachResources()
      this.#acquiredValue = undefined
      if (resources !== undefined) this.#beginClosing(resources, Effect.void, exit)
      return this.#awaitClosingWithTimeout()
    })
  }

  /**
   * Runs the `stop` hook, and then closes the scopes. Both run in the background, so that they can continue beyond
   * `shutdownTimeout`.
   */
  #beginClosing(resources: Resources, runStopHook: Effect.Effect<unknown>, exit: Exit.Exit<unknown, unknown>): void {
    const closed = this.#resourcesReleased = Deferred.makeUnsafe<void>()
    const closing = Effect.andThen(Effect.ignoreCause(runStopHook), resources.closeScopes(exit))
    resources.fork(Effect.ensuring(closing, Deferred.succeed(closed, undefined)))
  }

  /** Detaches the resources from the process and returns them: the caller must close them. */
  #detachResources(): Resources | undefined {
    const resources = this.#resources
    this.#isResident = false
    this.#resources = undefined
    return resources
  }

  #startFailed(detail: string): StartFailed {
    return new StartFailed({ name: this.#process.name, node: this.#process.node, detail })
  }

  // ---- `run` and streams

  /** Interrupts `run` for good, because another node is about to start the process. */
  forbidRun(): void {
    this.#isRunForbidden = true
    this.stopRun()
  }

  /** Whether the instance is about to close, because its node has lost the quorum. */
  get isRunForbidden(): boolean {
    return this.#isRunForbidden
  }

  startRun(): void {
    const process = this.#process
    const { probation, type: { implementation } } = process
    if (implementation?.run === undefined || this.#isRunForbidden) return
    const run = probation === undefined
      ? Effect.suspend(() => implementation.run!(process.self))
      : runOnProbation(process, probation, implementation)
    this.#openResources?.runs.start(run, (exit) => {
      if (process.status === "running") return process.crash(exit)
      if (process.status !== "frozen") return
      // A frozen process doesn't crash, since the freeze itself can make `run` fail, by delaying or rejecting its calls
      // to this process. A crash would then discard the state that is about to be moved or stored.
      const { name, sworm } = process
      const text =
        `The run of "${name}" of "${sworm}" has failed during a move, merge, correction, deletion or shutdown`
      process.warn(`${text}, and starts again if the process continues: ${describe(exit)}`, `run ${sworm}`)
    })
  }

  /** True if `run` is active, or waits for its previous execution. */
  get hasRun(): boolean {
    return this.#resources?.existingRuns?.isActive === true
  }

  /** True if `run` is active, or has been interrupted and is still ending. */
  get hasUnendedRun(): boolean {
    return this.#resources?.existingRuns?.isOver === false
  }

  /** Whether the running code is that of `init` or `run` itself, and not of a fiber that these have forked. */
  get isOnMainFiber(): boolean {
    const [resources, fiber] = [this.#resources, Fiber.getCurrent()]
    if (resources === undefined || fiber === undefined) return false
    return resources.initFiber === fiber || resources.existingRuns?.isAwaited(fiber) === true
  }

  /**
   * Whether the process has just become passive, and its `run`, `stop` hook or finalizers may still change the state.
   */
  get isClosing(): boolean {
    return !this.#isResident && !isClosed(this.#resourcesReleased)
  }

  /** Ends `run`, and waits for the hooks of a process that has just become passive: both may still change the state. */
  finishRun(): Effect.Effect<void> {
    if (!this.hasUnendedRun) return this.awaitClosed()
    return this.#resources!.runs.stop(this.#process.options.shutdownTimeoutMs)
  }

  /** Interrupts `run` immediately. The returned effect waits until `run` has ended. */
  stopRun(): Effect.Effect<void> {
    return this.#resources?.existingRuns?.stop() ?? Exit.void
  }

  /**
   * Interrupts `run` before two instances are merged, and waits only briefly, since a merge that takes too long loses a
   * state. Only the first attempt of a merge waits. If `run` continues, the next execution of `run` and the `stop` hook
   * still wait for it.
   */
  stopRunBriefly(): Effect.Effect<void> {
    const { name, sworm } = this.#process
    const duration = this.hasRun ? MERGE_RUN_MS : 0
    const ended = this.stopRun()
    if (isSuccessExit(ended)) return ended
    const text = `The run of "${name}" of "${sworm}" has not ended in time for a merge, which may lack its last changes`
    const warn = (): void => this.#process.warn(`${text}. Let run end sooner when it is interrupted`, `merge ${sworm}`)
    return Effect.timeoutOrElse(ended, { duration, orElse: () => Effect.sync(warn) })
  }

  /** Wraps a reply stream so that it fails when the process's resources are closed. */
  openStream(stream: Stream.Stream<unknown, unknown>, writer?: StreamWriter): Stream.Stream<unknown, unknown> {
    return this.#openResources!.open(this.#process, stream, writer)
  }

  get hasReadStreams(): boolean {
    return (this.#resources?.readStreams ?? 0) > 0
  }

  get streamWriters(): ReadonlyArray<StreamWriter> {
    return [...this.#resources?.streamWriters ?? []]
  }

  /** Ends the streams of a frozen process, and lets their finalizers change it. The caller must commit. */
  finishStreams(reason: StopReason): Effect.Effect<unknown> {
    const writers = this.streamWriters
    this.#resources!.endStreams(this.#process.name, reason)
    return this.#withShortTimeout(
      repeatWhile(() => writers.some((writer) => writer.isOpen), () => Effect.sleep(POLL_MS))
    )
  }

  #withShortTimeout(wait: Effect.Effect<unknown>): Effect.Effect<unknown> {
    return Effect.timeoutOption(wait, Math.min(HANDLER_END_TIMEOUT_MS, this.#process.options.shutdownTimeoutMs))
  }

  /** Whether `run`, a stream or a fiber in the process's scope may still change the state. */
  get isActive(): boolean {
    return this.#resources !== undefined && (!this.#resources.isEmpty || this.#resources.streamsEnded !== undefined)
  }

  // ---- end

  /** Whether the process can be closed without waiting for anything. */
  get endsImmediately(): boolean {
    return this.#process.options.shutdownTimeoutMs === 0 ||
      (this.#process.handlerFibers.length === 0 && !this.hasCleanup)
  }

  /** Whether a `stop` hook or finalizers have yet to run or to end. */
  get hasCleanup(): boolean {
    if (!this.#isResident) return this.isClosing
    return this.#stopHook !== undefined || this.#resources?.isEmpty === false
  }

  /** Keeps the `stop` hook of this instance from running. */
  skipStopHook(): void {
    this.#isSelfIncomplete = true
  }

  get #stopHook(): ErasedImplementation["stop"] {
    const { options, type } = this.#process
    return options.shutdownTimeoutMs === 0 || this.#isSelfIncomplete ? undefined : type.implementation?.stop
  }

  /** Interrupts the handlers and waits for them, so that their resources are released before those of the process. */
  interruptHandlers(): Effect.Effect<unknown> {
    const fibers = this.#process.handlerFibers
    for (const fiber of fibers) fiber.interruptUnsafe()
    return fibers.length === 0 ? Effect.void : this.#withShortTimeout(Fiber.awaitAll(fibers))
  }

  /**
   * Begins to release all resources. The returned effect waits for that up to `shutdownTimeout`, and is an `Exit` if
   * the release is already complete.
   */
  closeNow(reason: StopReason): Effect.Effect<void> {
    const [process, stop] = [this.#process, this.#stopHook]
    const wasResident = this.#isResident
    const resources = stop === undefined ? this.#resources : this.#openResources
    this.#detachResources()
    resources?.endStreams(process.name, reason)
    // An earlier call may still be releasing the resources.
    if (!wasResident) return this.#awaitClosingWithTimeout()
    if (resources === undefined) return Effect.void
    if (stop === undefined && resources.isEmpty) {
      for (const scope of resources.takeScopes()) Scope.closeUnsafe(scope, Exit.void)
      return Effect.void
    }
    const { self } = process
    const stopEffect = Effect.suspend(() => stop?.(reason, self) ?? Effect.void)
    const runStopHook = Effect.map(Effect.exit(Effect.provideContext(stopEffect, resources.context)), (exit) => {
      // The result of `acquire` is cleared only if no new instance has started meanwhile. A new instance has another
      // `self`.
      if (process.self === self) this.#acquiredValue = undefined
      if (exit._tag === "Success") return
      const { name, sworm } = process
      process.warn(`The stop hook of "${name}" of "${sworm}" has failed: ${describe(exit)}`, `stop hook ${sworm}`)
    })
    const pacedStopHook = Effect.andThen(process.loadMonitor.pacer.lifecycleTurn, runStopHook)
    const runEnded = Effect.suspend(() => resources.existingRuns?.stop(Infinity) ?? Effect.void)
    this.#beginClosing(resources, Effect.andThen(runEnded, pacedStopHook), Exit.void)
    return this.#awaitClosingWithTimeout()
  }

  /**
   * Called when the node stops waiting for a close before `shutdownTimeout`, as when it has to leave. The close
   * continues.
   */
  closeUnawaited(reason: StopReason): void {
    const { name, options, sworm } = this.#process
    this.closeNow(reason)
    if (isClosed(this.#resourcesReleased) || options.shutdownTimeoutMs === 0) return
    const text =
      `The cleanup of "${name}" of "${sworm}" has not ended in the time that its node has, and may overlap with the next start`
    const advice = "To wait longer on a leaving node, raise the node's shutdownTimeout and handoffTimeout"
    this.#process.warn(`${text}. ${advice}`, `overdue ${sworm}`)
  }

  #awaitClosingWithTimeout(): Effect.Effect<void> {
    if (isClosed(this.#resourcesReleased)) return Effect.void
    const duration = this.#process.options.shutdownTimeoutMs
    const orElse = () => Exit.succeed(warnOfOverdue(this.#process, "The cleanup", duration))
    return Effect.timeoutOrElse(Deferred.await(this.#resourcesReleased!), { duration, orElse })
  }

  /** Waits for the most recent cleanup, and abandons it after `shutdownTimeout`. */
  awaitClosed(): Effect.Effect<void> {
    return Effect.map(this.#awaitClosingWithTimeout(), () => this.abandonClosing())
  }

  /**
   * Abandons finalizers that have exceeded their time limit. They are not awaited again, and can't change the process
   * any more.
   */
  abandonClosing(): void {
    if (!isClosed(this.#resourcesReleased)) this.#process.retireInstance()
    this.#resourcesReleased = undefined
  }
}

// ---- resources
//
// Resources of a resident process: its scope, the executions of `run`, and the reply streams that are being read.

/** How long a stream that has stopped its own process may continue, in order to deliver its last elements. */
const STREAM_GRACE_MS = 1000

type ReplyStream = Stream.Stream<unknown, unknown>

/** A process caches its context once it has needed the context this many times. */
const USES_BEFORE_CACHING_CONTEXT = 8

/** The resources are created when the process's code first needs a fiber, which most processes never do. */
class Resources {
  readonly scope: Scope.Closeable = Scope.makeUnsafe()
  readonly #process: CallingProcess
  #context: Context.Context<never> | undefined
  #contextCount = 0
  /** The executions of `run`, or `undefined` until `run` has started. */
  existingRuns: RunHookExecutor | undefined
  initFiber: Fiber.Fiber<unknown, unknown> | undefined
  /**
   * This `Deferred` is failed in order to end all reply streams. It is created when a handler first returns a stream,
   * even if that stream is read only later.
   */
  streamsEnded: Deferred.Deferred<never, CallError> | undefined
  /** The number of reply streams that are being read. */
  readStreams = 0
  /**
   * The objects that track and commit the state changes of each reply stream that is being read, in an `"eachCall"`
   * process.
   */
  streamWriters: Set<StreamWriter> | undefined

  constructor(process: CallingProcess) {
    this.#process = process
  }

  /** Services for the process's code: those of its layer, its scope, and `CurrentProcess`. */
  get context(): Context.Context<never> {
    return this.#context ?? this.#makeContext()
  }

  #makeContext(): Context.Context<never> {
    const process = this.#process
    const context = Context.add(Context.add(process.type.context, Scope.Scope, this.scope), CurrentProcess, process)
    // A cached context takes 200 bytes, so a process whose calls all wait for a commit caches it only once the process
    // has proved busy.
    const shouldCache = !process.isAtomic || process.type.hasReads === true ||
      ++this.#contextCount >= USES_BEFORE_CACHING_CONTEXT
    return shouldCache ? this.#context = context : context
  }

  fork<A, E>(code: Effect.Effect<A, E>): Fiber.Fiber<A, E> {
    return this.#process.type.enterLayerContext(() => Effect.runForkWith(this.context)(code))
  }

  get runs(): RunHookExecutor {
    return this.existingRuns ??= new RunHookExecutor(this.#process, (code) => this.fork(code))
  }

  /** Whether there is nothing to interrupt or finalize. */
  get isEmpty(): boolean {
    return this.existingRuns?.isEmpty !== false && this.scope.state._tag === "Empty"
  }

  /**
   * Removes and returns the scopes in the order in which they must close, since `run` may use what `init` has opened.
   */
  takeScopes(): ReadonlyArray<Scope.Closeable> {
    const runScope = this.existingRuns?.takeScope()
    return runScope === undefined ? [this.scope] : [runScope, this.scope]
  }

  closeScopes(exit: Exit.Exit<unknown, unknown>): Effect.Effect<void> {
    const close = (scope: Scope.Closeable) => closeScopeOf(this.#process, scope, exit)
    return Effect.suspend(() => Effect.forEach(this.takeScopes(), close, { discard: true }))
  }

  runAsInitCode<A, E>(code: Effect.Effect<A, E>): Effect.Effect<A, E> {
    return Effect.withFiber((fiber) => {
      this.initFiber = fiber
      return code
    })
  }

  /** Wraps a reply stream so that it fails with `Stopped` when these resources are closed. */
  open(process: StartingProcess, stream: ReplyStream, writer?: StreamWriter): ReplyStream {
    const { handlers, image, isAtomic, name, type } = process
    if (type.hasState) image.watchState()
    const immediateWriter = isAtomic ? undefined : new ImmediateWriter(image, handlers)
    const context = Context.add(this.context, CurrentWriter, writer ?? immediateWriter)
    const closed = this.streamsEnded ??= Deferred.makeUnsafe()
    return openStream((onEnd) => {
      const reader: EntryReader | undefined = hasCollections(type) ? Deferred.makeUnsafe() : undefined
      this.readStreams++
      if (writer !== undefined) (this.streamWriters ??= new Set()).add(writer)
      onEnd(() => {
        this.readStreams--
        if (writer !== undefined) this.streamWriters!.delete(writer)
        if (reader !== undefined) Deferred.doneUnsafe(reader, Exit.void)
        writer?.end()
        if (this.readStreams === 0) this.#process.onLastReaderLeft()
      })
      const fail = (cause: Cause.Cause<unknown>): Effect.Effect<never, unknown> => {
        // An interruption inside the stream must not interrupt its reader.
        if (isInterrupted(Exit.failCause(cause))) {
          cause = Cause.fail(new CallError({ name, code: "Stopped", detail: "the stream was interrupted" }))
        }
        const reason = cause.reasons[0]
        // A defect in a stream fails only its reader, and the process continues.
        return reason?._tag === "Die"
          ? Exit.fail(new CallError({ name, code: "Crashed", detail: textOf(reason.defect) }))
          : Exit.failCause(Cause.map(cause, (error) => errorForCaller(writer?.errorOf(error) ?? error)))
      }
      const elements = afterSteps(stream, (exit) => {
        // After a read of a collection has failed, the stream emits nothing more. A fallback in the user's code could
        // otherwise emit an element before `interruptWhen` ends the stream.
        if (reader !== undefined && Deferred.isDoneUnsafe(reader)) return Effect.never
        const outcome = writer?.stored(exit) ?? this.#delayWhileChangeIsUnsaved(exit)
        return outcome === exit && exit._tag === "Success" ? exit : Effect.catchCause(outcome, fail)
      })
      const waitForLastElements = () => writer?.hasStopped === true ? Effect.sleep(STREAM_GRACE_MS) : Effect.void
      const ended = Effect.tapError(Deferred.await(closed), waitForLastElements)
      const awaitCutOff = reader === undefined ? ended : Effect.raceFirst(ended, Deferred.await(reader))
      const services = reader === undefined ? context : Context.add(context, CurrentReader, reader)
      const interruptibleStream = Stream.interruptWhen(
        streamWithOwnServices(elements, services),
        Effect.catchCause(awaitCutOff, fail)
      )
      // The `Stopped` error is converted only at the very end, since a finalizer may make the stream's first state
      // change after the stream has been cut off. After such a change, a retry is not safe.
      return writer === undefined
        ? interruptibleStream
        : Stream.catch(interruptibleStream, (error) =>
          Stream.failSync(() =>
            error instanceof CallError && error.code === "Stopped" ? writer.errorOf(error) : error
          ))
    })
  }

  /**
   * Delays the next elements of a reply stream while the process has changes that were made after its state was
   * captured for a move or a shutdown. The elements could show a change that the next instance lacks.
   */
  #delayWhileChangeIsUnsaved<A>(exit: Exit.Exit<A, unknown>): Effect.Effect<A, unknown> {
    const { isAtomic, lifecycle, name, status } = this.#process
    // An `"eachCall"` process needs no delay, because only its read-only streams get here, and they read only the
    // stored state.
    if (isAtomic || !lifecycle.isChangedSinceFinalImage || isInterrupted(exit)) return exit
    if (status === "closed") return closedStream(name, lifecycle.stopReason!)
    return Effect.flatMap(lifecycle.holdStream(), () => this.#delayWhileChangeIsUnsaved(exit))
  }

  endStreams(name: string, reason: StopReason): void {
    if (this.streamsEnded === undefined) return
    Deferred.doneUnsafe(this.streamsEnded, closedStream(name, reason))
    // A new `Deferred` is created for later streams, since the process serves again if its move fails.
    this.streamsEnded = Deferred.makeUnsafe()
  }
}

const closedStream = (name: string, reason: StopReason): Exit.Exit<never, CallError> =>
  Exit.fail(
    new CallError({ name, code: "Stopped", detail: `the stream's process was closed (${reason}): call again` })
  )

const isClosed = (closing: Deferred.Deferred<void> | undefined): boolean => !closing || Deferred.isDoneUnsafe(closing)

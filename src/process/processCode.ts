/**
 * Runs the user's code of a process: `acquire`, `init`, the handlers, `run` and `stop`. When each of them is called is
 * decided by `LocalProcess`.
 *
 * Normal case: `start` calls `acquire`, whose result is `held`, and `init`, which returns the state. If the process was
 * moved, woken or restored, that state replaces the one from `init`. `invoke` calls the handler of a message; `run` runs
 * beside the handlers. In the end `closeResources` ends the streams that are being read, interrupts `run`, calls `stop`,
 * and closes the scope.
 *
 * Faults:
 * - If `init` fails, is interrupted or exceeds `startTimeout`, the resources acquired so far are released.
 * - A handler that can't be interrupted is abandoned after `HANDLER_END_MS`.
 * - `stop` and finalizers that exceed `shutdownTimeout` continue in the background.
 */
import { Context, Deferred, Duration, Effect, Exit, Fiber, Ref, Scope, type Stream } from "effect"
import type { FencingToken, Self, StopReason } from "../Process.ts"
import type { Spec } from "../protocol/rules/claims.ts"
import { StartFailed } from "../SwormError.ts"
import type { ErasedImplementation, Hosted, HostedType, Message, ResolvedProcessOptions } from "../hosted/hosted.ts"
import { describe } from "../util/describe.ts"
import { optionsFor } from "./options.ts"
import { type Image, installAttachments, installUnknownFields } from "../image/image.ts"
import { handleOnce, type SpilledAnswers } from "./keyedCalls.ts"
import { callError, type Envelope, NO_CHAIN } from "./envelope.ts"
import { Mailbox } from "./mailbox.ts"
import { protect } from "./middleware.ts"
import { OwnTurn } from "./ownTurns.ts"
import { ReadingSelf } from "./readingSelf.ts"
import { CurrentTurn } from "./turn.ts"
import type { ProcessTimers } from "./timers/api.ts"
import { closedInTime, closeInTime, Resources } from "./resources.ts"
import { reportMistake } from "../util/mistakes.ts"
import { UNMEASURED } from "../util/pacer.ts"
import { type Probation, runOnProbation } from "./attempts.ts"
import { checkRead } from "./codeMistakes.ts"

/** An image with which a process starts: its state replaces the one that `init` returns. */
export interface GivenState extends Image {
  /** Age of the snapshot that it is from; `undefined` if it is not from a snapshot. */
  readonly ageMs?: number | undefined
}

type Init = ErasedImplementation["init"]
type Started = ReturnType<Init>

/** The end of a start that has waited for the pacer while its process was closed. */
const STOPPED = Exit.fail("it was stopped while it started")

/** Time limit for interrupted handlers to end. */
const HANDLER_END_MS = 1000

/** The outcome of `acquire`; allocated only for processes that have one. */
interface AcquiredValue {
  held: unknown
  /** Whether `acquire` is running or has failed: then `stop` is not called. */
  isAcquiring: boolean
}

export abstract class Resident extends Mailbox implements Self<unknown, never> {
  readonly hosted: Hosted
  readonly type: HostedType
  readonly options: ResolvedProcessOptions
  readonly name: string
  /** The same object as in the claim. */
  readonly spec: Spec
  #epoch: number
  #state: Ref.Ref<unknown> | undefined
  /** The state until `state` is first read. Many processes never get a message, and need no `Ref`. */
  #firstState: unknown
  /** The state before the current message, for messages that only read. */
  #finishedState: unknown
  #isResident = false
  #acquired: AcquiredValue | undefined
  #args: unknown
  #resources: Resources | undefined
  /** Completes when the resources that were closed last are released. */
  protected closing: Deferred.Deferred<void> | undefined

  constructor(hosted: Hosted, type: HostedType, name: string, spec: Spec, epoch: number) {
    super()
    this.hosted = hosted
    this.type = type
    this.options = optionsFor(type.options, spec.options)
    this.name = name
    this.spec = spec
    this.#epoch = epoch
  }

  abstract get node(): string
  abstract get token(): FencingToken
  abstract get timers(): ProcessTimers
  abstract wallMs(): number
  abstract get isBusy(): boolean
  /** Set if it was taken over. */
  protected abstract readonly probation: Probation | undefined
  /** Limit for the answers to messages with a key. */
  abstract get maxAnswerBytes(): number
  abstract get spilledAnswers(): SpilledAnswers | undefined
  /** Called with the first answer to a message with a key: expired ones are forgotten from then on. */
  abstract remembers(): void
  abstract warn(text: string, kind: string): void
  /** Whether each of its turns is stored before it is answered. */
  protected abstract readonly isAtomic: boolean
  /** The image that was stored last, if each turn is. */
  protected abstract readonly storedImage: Image | undefined
  /** Begins the turn of a message; returns its reply if the handler is not to run. */
  protected abstract beginTurn(envelope: Envelope): Exit.Exit<unknown, unknown> | undefined

  /** Runs the turn of an internal message of stored sends. */
  protected abstract handleOfSends(envelope: Envelope): Effect.Effect<unknown, unknown>

  get sworm(): string {
    return this.hosted.id
  }

  get epoch(): number {
    return this.#epoch
  }

  protected set epoch(epoch: number) {
    this.#epoch = epoch
  }

  /** The result of `acquire`, until it is released. */
  get held(): unknown {
    return this.#acquired?.held
  }

  get args(): unknown {
    if (this.#args === undefined) {
      const decoded = this.type.args.decode(this.spec.args)
      if (decoded._tag === "Success") this.#args = decoded.value
    }
    return this.#args
  }

  get state(): Ref.Ref<unknown> {
    if (this.#state === undefined) {
      this.#state = Ref.makeUnsafe(this.#firstState)
      this.#firstState = undefined
    }
    return this.#state
  }

  get stop(): Effect.Effect<void> {
    return Effect.map(CurrentTurn, (turn) => this.changeFor(turn, "stop", () => this.stopSoon()))
  }

  /** Whether the process holds its resources; a passive one does not. */
  get isResident(): boolean {
    return this.#isResident
  }

  get #opened(): Resources | undefined {
    return this.#isResident ? this.#resources ??= new Resources(this.type.context, this) : undefined
  }

  protected get context(): Context.Context<never> | undefined {
    return this.#opened?.context
  }

  // ---- start

  /**
   * Runs `init`; `handoff` replaces the state that it returns, and at the first start the attachments, too. The process handles
   * no messages until `serve`.
   */
  start(handoff: GivenState | undefined): Effect.Effect<void, StartFailed> {
    return Effect.suspend(() => this.startNow(handoff))
  }

  /**
   * Like `start`, but begins immediately and returns an exit if `init` is synchronous. That saves a fiber for each process
   * when a node receives thousands.
   */
  startNow(handoff: GivenState | undefined): Effect.Effect<void, StartFailed> {
    const implementation = this.type.implementation
    if (implementation === undefined) {
      return Exit.fail(this.#startFailed(`"${this.type.name}" is not implemented here`))
    }
    const args = this.type.args.decode(this.spec.args)
    if (args._tag === "Failure") return Exit.fail(this.#startFailed(`the args do not decode: ${describe(args)}`))
    if (handoff !== undefined && this.status === "starting") installAttachments(this, handoff)
    const { pacer } = this.workload
    const begun = pacer.isBusy
      ? Effect.flatMap(
        pacer.wait(pacer.lifecycle),
        () => this.status === "closed" ? Exit.succeed(STOPPED) : this.#init(implementation, args.value, handoff)
      )
      : this.#init(implementation, args.value, handoff)
    return Effect.flatMapEager(begun, (exit) => this.#started(exit, handoff))
  }

  /** Sets the state without calling `init`: the process acquires its resources later. */
  protected rest(handoff: GivenState | undefined): Effect.Effect<void, StartFailed> {
    const args = this.type.args.decode(this.spec.args)
    if (args._tag === "Failure") return Exit.fail(this.#startFailed(`the args do not decode: ${describe(args)}`))
    this.#state = undefined
    this.#firstState = handoff?.state
    installUnknownFields(this, handoff)
    if (handoff !== undefined) installAttachments(this, handoff)
    return Exit.void
  }

  #started(exit: Exit.Exit<unknown, unknown>, handoff: GivenState | undefined): Effect.Effect<void, StartFailed> {
    if (exit._tag === "Failure") {
      return Effect.andThen(this.#closeScope(exit), Exit.fail(this.#startFailed(describe(exit))))
    }
    if (
      !this.type.hasState && exit.value !== undefined && this.hosted.names === "durable" &&
      this.hosted.durable !== false
    ) {
      reportMistake(
        `The init of "${this.type.name}" returns a state that is not stored: give Process.make its schema as the option state`
      )
    }
    this.#state = undefined
    this.#firstState = handoff === undefined ? exit.value : handoff.state
    installUnknownFields(this, handoff)
    return Exit.void
  }

  #init(
    { acquire, init }: ErasedImplementation,
    args: unknown,
    handoff: GivenState | undefined
  ): Effect.Effect<Exit.Exit<unknown, unknown>> {
    const { epoch, name, sworm, timers } = this
    this.#isResident = true
    const snapshotAge = handoff?.ageMs === undefined ? undefined : Duration.millis(handoff.ageMs)
    const context = { args, sworm, name, epoch, handoff: handoff?.state, snapshotAge, timers, held: undefined }
    if (acquire !== undefined) this.#acquired = { held: this.held, isAcquiring: true }
    const beganMs = this.workload.pacer.begin()
    let started: Started
    try {
      started = acquire === undefined ? init(context) : this.#initWith(acquire(context), init, context)
    } catch (defect) {
      started = Exit.die(defect)
    }
    if (beganMs !== UNMEASURED) this.workload.ran(beganMs, this)
    // a synchronous `init` needs neither a fiber nor a timeout
    return Exit.isExit(started) ? Exit.succeed(started) : this.#initInTime(started)
  }

  #initWith(acquiring: Started, init: Init, context: Parameters<Init>[0]): Started {
    return Effect.flatMap(acquiring, (held) => {
      this.#acquired = { held, isAcquiring: false }
      return init({ ...context, held })
    })
  }

  #initInTime(started: Started): Effect.Effect<Exit.Exit<unknown, unknown>> {
    const inTime = Effect.provideContext(started, this.context!).pipe(
      Effect.timeoutOrElse({
        duration: this.options.startTimeoutMs,
        orElse: () => Effect.fail(`init took longer than ${this.options.startTimeoutMs} ms`)
      })
    )
    return this.workload.pacer.lifecycleTurn.pipe(
      Effect.flatMap(() => this.status === "closed" ? STOPPED : inTime),
      Effect.tap(() => Effect.sync(() => this.workload.resumed(this))),
      // releases what `init` has acquired so far
      Effect.onInterrupt(() => this.#closeScope(Exit.void)),
      Effect.exit,
      Effect.catchDefect((defect) => Effect.succeed(Exit.die(defect)))
    )
  }

  /** Releases the resources that a failed `init` has acquired. */
  #closeScope(exit: Exit.Exit<unknown, unknown>): Effect.Effect<void> {
    return Effect.suspend(() => {
      const resources = this.#release()
      if (this.#acquired !== undefined) this.#acquired.held = undefined
      if (resources === undefined) return Effect.void
      const closed = this.closing = Deferred.makeUnsafe<void>()
      return closeInTime(resources, Effect.void, this.options.shutdownTimeoutMs, closed, exit)
    })
  }

  /** Detaches the resources from the process and returns them: the caller must close them. */
  #release(): Resources | undefined {
    const resources = this.#resources
    this.#isResident = false
    this.#resources = undefined
    return resources
  }

  #startFailed(detail: string): StartFailed {
    return new StartFailed({ name: this.name, node: this.node, detail })
  }

  // ---- handlers and `run`

  protected startRun(): void {
    const { probation, type: { implementation } } = this
    if (implementation?.run === undefined) return
    const run = probation === undefined
      ? Effect.suspend(() => implementation.run!(this))
      : runOnProbation(this, probation, implementation)
    this.#opened?.run(run, (exit) => {
      if (this.status === "running") this.crash(exit)
    })
  }

  protected invoke(envelope: Envelope): Effect.Effect<unknown, unknown> {
    const { message } = envelope
    if (this.type.hasReads === true && this.atHand === envelope) this.#finishedState = Ref.getUnsafe(this.state)
    if (message.hasKey === true || this.isAtomic) {
      const refusal = this.beginTurn(envelope)
      if (refusal !== undefined) return refusal
    }
    const result = this.#protected(envelope)
    if (!message.isStream) {
      return message.isUninterruptible === true && !Exit.isExit(result) ? Effect.uninterruptible(result) : result
    }
    const open = (stream: unknown) => this.#opened!.open(this.name, stream as Stream.Stream<unknown, unknown>)
    return Effect.mapEager(result, open)
  }

  /** Calls the handler of a stored send, in the turn of its delivery. */
  invokeSent({ answer, forward }: Envelope, message: Message, payload: unknown): Effect.Effect<unknown, unknown> {
    const result = this.#protected({ message, payload, from: undefined, chain: NO_CHAIN, answer, forward })
    return message.isUninterruptible === true ? Effect.uninterruptible(result) : result
  }

  /** Calls a handler within the middleware of its message. */
  #protected(envelope: Envelope): Effect.Effect<unknown, unknown> {
    if (envelope.message.middleware === undefined) return this.#handle(envelope)
    const scope = Context.get(this.context! as Context.Context<Scope.Scope>, Scope.Scope)
    return protect(this, envelope, scope, () => this.#handle(envelope))
  }

  #handle(envelope: Envelope): Effect.Effect<unknown, unknown> {
    const handled = this.#callHandler(envelope)
    return envelope.turn === undefined ? handled : envelope.turn.watch(handled)
  }

  #callHandler(envelope: Envelope): Effect.Effect<unknown, unknown> {
    const { message, payload, timer } = envelope
    const handler = this.type.implementation!.handlers[message.tag]
    if (handler === undefined || message.type !== this.type.name) {
      if (message.isOfSends === true) return this.handleOfSends(envelope)
      if (message === OwnTurn) return (payload as () => Effect.Effect<unknown, unknown>)()
      const detail = `it is a "${this.type.name}", which has no "${message.tag}" of "${message.type}"`
      return callError(this, "UnknownMessage", detail)
    }
    // each message of a timer is meant, also if it has the same payload again
    if (message.hasKey === true && timer === undefined) {
      return handleOnce(this, envelope, () => handler(payload, this) as Effect.Effect<unknown, unknown>)
    }
    const self = message.isRead === true ? this.#reader(envelope) : this
    if (self !== this && !message.isStream) {
      return checkRead(message, self.state, () => handler(payload, self) as Effect.Effect<unknown, unknown>)
    }
    const result = handler(payload, self)
    return message.isStream ? Exit.succeed(result) : result as Effect.Effect<unknown, unknown>
  }

  /** The process as a message that only reads sees it: with the stored state, or that before the current message. */
  #reader(envelope: Envelope): ReadingSelf {
    if (this.isFree || this.atHand === envelope) return new ReadingSelf(this, Ref.getUnsafe(this.state))
    const { storedImage } = this
    return new ReadingSelf(this, storedImage === undefined ? this.#finishedState : storedImage.state)
  }

  /** Whether `run` is active. */
  get hasRun(): boolean {
    return this.#resources?.hasRun === true
  }

  protected stopRun(): Effect.Effect<void> {
    return Effect.suspend(() => this.#resources?.stopRun() ?? Effect.void)
  }

  /** Number of the process's reply streams that are being read. */
  protected get readStreams(): number {
    return this.#resources?.readStreams ?? 0
  }

  /** Whether `run`, a stream or a fiber in the process's scope may still change the state. */
  protected get isActive(): boolean {
    return this.#resources !== undefined && (!this.#resources.isEmpty || this.#resources.hasStreamed)
  }

  // ---- end

  /** Whether the process can be closed without waiting for anything. */
  get endsAtOnce(): boolean {
    if (this.options.shutdownTimeoutMs === 0) return true
    if (this.handlers().length > 0) return false
    if (!this.#isResident) return this.closing === undefined || Deferred.isDoneUnsafe(this.closing)
    return this.type.implementation?.stop === undefined && this.#resources?.isEmpty !== false
  }

  /** Interrupts the handlers and waits for them, so that their resources are released before those of the process. */
  protected interruptHandler(): Effect.Effect<void> {
    const fibers = this.handlers()
    if (fibers.length === 0) return Effect.void
    for (const fiber of fibers) fiber.interruptUnsafe()
    const wait = Math.min(HANDLER_END_MS, this.options.shutdownTimeoutMs)
    return Effect.timeoutOrElse(Effect.asVoid(Fiber.awaitAll(fibers)), { duration: wait, orElse: () => Effect.void })
  }

  /** Releases all resources of the process; completes when that is done, or after `shutdownTimeout`. */
  protected closeResources(reason: StopReason): Effect.Effect<void> {
    return Effect.suspend(() => this.closeResourcesNow(reason, Infinity))
  }

  /** Like `closeResources`, but begins immediately and returns an exit if there is nothing to wait for. */
  protected closeResourcesNow(reason: StopReason, limitMs: number): Effect.Effect<void> {
    const { shutdownTimeoutMs } = this.options
    const waitMs = Math.min(shutdownTimeoutMs, limitMs)
    const stop = shutdownTimeoutMs === 0 || this.#acquired?.isAcquiring === true
      ? undefined
      : this.type.implementation?.stop
    const wasResident = this.#isResident
    const resources = stop === undefined ? this.#resources : this.#opened
    this.#release()
    resources?.endStreams(this.name, reason)
    if (!wasResident) {
      // an earlier call may still be releasing them
      return this.closing === undefined ? Effect.void : closedInTime(this.closing, waitMs)
    }
    if (resources === undefined) return Effect.void
    if (stop === undefined && resources.isEmpty) {
      Scope.closeUnsafe(resources.scope, Exit.void)
      return Effect.void
    }
    const { held } = this
    const clearHeld = Effect.sync(() => {
      // the process may have restarted meanwhile, and hold something new
      if (this.#acquired !== undefined && this.#acquired.held === held) this.#acquired.held = undefined
    })
    const hook = stop === undefined
      ? clearHeld
      : Effect.ensuring(Effect.provideContext(Effect.suspend(() => stop(reason, this)), resources.context), clearHeld)
    const closed = this.closing = Deferred.makeUnsafe<void>()
    const inTurn = Effect.andThen(this.workload.pacer.lifecycleTurn, hook)
    return closeInTime(resources, Effect.andThen(resources.stopRun(), inTurn), waitMs, closed)
  }
}

/**
 * The running handlers of a process: the handler of the current message, reentrant calls within that handler, and
 * read-only messages.
 *
 * Normal case: `begin` runs a handler. When the handler has finished, the sender gets the reply, and the next message
 * begins. A handler that returns an `Exit` needs no fiber. With `snapshot: "eachCall"` the reply waits until the state
 * is committed. With `groupCommit`, and among the messages of sends, the next handler runs meanwhile: the reply is
 * *held*.
 *
 * Failure cases:
 * - A handler that dies crashes the process. The call fails with `Crashed`, and the queued messages wait for the
 *   restart.
 * - A move or a crash interrupts the read-only messages, and their senders retry them.
 */
import { Cause, Effect, Exit, type Fiber, Ref } from "effect"
import { labelOf } from "../../model/hosted/hostedSworm.ts"
import type { MovedCall } from "../../protocol/rules/calls.ts"
import { isCompleted } from "../../util/effect/exits.ts"
import { warn, withLogSubject } from "../../util/log.ts"
import { UNMEASURED } from "../../util/pacing/pacer.ts"
import type { Followers } from "../followers.ts"
import type { OwnerOf } from "../owner.ts"
import { isInterrupted, type Turn } from "../state/processImage.ts"
import { callStack, isStackDeep } from "./callStack.ts"
import {
  asOutcomeUnknown,
  callError,
  type Envelope,
  type Failed,
  HALF_DONE_DETAIL,
  rejectedCall,
  type WaitingProcess
} from "./envelope.ts"
import { invoke, type InvokedProcess } from "./invocation.ts"
import { concurrencyLimit } from "./mailboxLimits.ts"
import { answer, endTiming, type ReplyingProcess, replyOf } from "./replies.ts"
import type { RunningHandler } from "./waitGraph.ts"

type HandlerFiber = Fiber.Fiber<unknown, unknown>
type HandlerOutcome = Exit.Exit<unknown, unknown>
type AfterHandler = (envelope: Envelope, exit: HandlerOutcome) => void

interface HandlingProcess extends InvokedProcess, ReplyingProcess, WaitingProcess {
  readonly owner: Pick<OwnerOf<this>, "deadlines" | "maxAnswerBytes" | "sends" | "spentKeysOf" | "timings">
  readonly existing: {
    readonly followers: Pick<Followers, "handled"> | undefined
    readonly waits: WaitingProcess["waits"] | undefined
  }
}

let lastHandlerId = 0
/**
 * These two variables pass the arguments to `ProcessHandlers.#recordFiberAndRun`. They are set right before the
 * handler's fiber starts.
 */
let nextHandlers: ProcessHandlers | undefined
let nextEffect: Effect.Effect<unknown, unknown> = Effect.void

/**
 * This marker is the value of `#stateBeforeHandlers` while no handler runs, and means that the process's current state
 * should be read. Storing a marker instead of a state lets an earlier state be garbage-collected.
 */
const USE_WORKING_STATE = Symbol()

const crashOf = (exit: HandlerOutcome): Failed | undefined =>
  exit._tag === "Failure" && Cause.hasDies(exit.cause) ? exit : undefined

/** The messages that run concurrently with the current message. Only processes that get such messages allocate this. */
class ConcurrentHandlers {
  /** The number of replies that wait for a commit while later messages are handled. */
  heldReplies = 0
  /** The running reentrant calls. */
  nested: Map<Envelope, RunningHandler> | undefined
  /** The fibers of the running read-only messages. */
  reads: Map<Envelope, HandlerFiber> | undefined
  /**
   * The crash of a reentrant call. It crashes the process only once the outer handler, which is waiting for that call,
   * has finished.
   */
  pendingCrash: Failed | undefined
  /** The callbacks that roll back interrupted turns, once the reentrant calls within those turns have ended. */
  postponed: Array<() => void> = []
}

/** Runs the handlers of one process, commits or rolls back their changes, and sends their replies. */
export class ProcessHandlers {
  readonly #process: HandlingProcess
  #current: Envelope | undefined
  /** The id of the current handler, which is unique on this node. */
  #handlerId = 0
  /** The fiber of the current handler, or `undefined` if the handler is synchronous. */
  #fiber: HandlerFiber | undefined
  /** The state before the current message, which read-only messages see. */
  #stateBeforeMessage: unknown
  /** The state when the running handlers began, or were last partially committed. */
  #stateBeforeHandlers: unknown = USE_WORKING_STATE
  #concurrent: ConcurrentHandlers | undefined

  constructor(process: HandlingProcess) {
    this.#process = process
  }

  // ---- what runs

  get currentEnvelope(): Envelope | undefined {
    return this.#current
  }

  get hasBegunAnyHandler(): boolean {
    return this.#handlerId > 0
  }

  /** The current handler and the reentrant ones, the outermost first. */
  get running(): ReadonlyArray<RunningHandler> {
    const envelope = this.#current
    const current = envelope === undefined
      ? []
      : [{ envelope, run: this.#handlerId, fiber: this.#fiber, hasBegun: true }]
    return this.#concurrent?.nested === undefined ? current : [...current, ...this.#concurrent.nested.values()]
  }

  /**
   * The fibers of all running handlers, outermost first. If a nested call were interrupted first, the handler that waits
   * for it could catch the error, and acknowledge changes that the closing instance has already left out of its state.
   */
  fibers(): Array<HandlerFiber> {
    const { nested, reads } = this.#concurrent ?? {}
    const nestedFibers = [...nested?.values() ?? []].map(({ fiber }) => fiber!)
    return [...this.#fiber === undefined ? [] : [this.#fiber], ...nestedFibers, ...reads?.values() ?? []]
  }

  /**
   * Interrupts the handler of a message, whose sender still gets a reply. Returns `false` if the message has no fiber.
   */
  interrupt(envelope: Envelope): boolean {
    const fiber = this.#current === envelope
      ? this.#fiber
      : this.#concurrent?.nested?.get(envelope)?.fiber ?? this.#concurrent?.reads?.get(envelope)
    // The handler of a send is not interrupted, or a handler that takes longer than the delivery's timeout would never
    // finish.
    if (envelope.message.isStoredSendsMessage !== true) fiber?.interruptUnsafe()
    return fiber !== undefined
  }

  // ---- turns

  /**
   * The state without the changes of unfinished handlers, or of a handler that has just died. In-place mutations remain
   * visible.
   */
  get settledState(): unknown {
    // The current state is used once the turn can't be rolled back any more. That can be the case while a middleware is
    // still running, after the response has been remembered for an idempotency key.
    const hasEnded = this.#stateBeforeHandlers === USE_WORKING_STATE ||
      this.#current?.turn?.needsRollback(Exit.interrupt()) === false
    return hasEnded ? Ref.getUnsafe(this.#process.state) : this.#stateBeforeHandlers
  }

  /**
   * Protects the changes that the running turns have made so far from a rollback, since other code has built on those
   * changes. `inner` is the turn of the reentrant call that has just finished.
   */
  commitPartially(inner?: Turn): void {
    this.#process.image.advanceTurnCheckpoints(inner)
    this.#acceptChangesSoFar()
  }

  #acceptChangesSoFar(): void {
    this.#stateBeforeHandlers = this.#process.isFree ? USE_WORKING_STATE : Ref.getUnsafe(this.#process.state)
    this.#process.image.noteHandled()
  }

  /**
   * The `OutcomeUnknown` replies for the running calls that have already committed some of their changes. Each snapshot
   * includes these replies, so that a retry after the loss of this node doesn't run such a call again.
   */
  get halfDone(): ReadonlyArray<MovedCall> {
    if (this.#concurrent?.nested === undefined) return []
    const halfDone = this.running.filter(({ envelope }) => envelope.turn?.isHalfDone === true)
    return halfDone.flatMap(({ envelope }) =>
      envelope.record?.(callError(this.#process, "OutcomeUnknown", HALF_DONE_DETAIL)) ?? []
    )
  }

  /**
   * An effect that waits until the earlier turns are committed, and returns whether they were stored. This is
   * `undefined` if no earlier turn is waiting for its commit.
   */
  get awaitEarlierTurns(): Effect.Effect<boolean> | undefined {
    return (this.#concurrent?.heldReplies ?? 0) === 0 ? undefined : this.#process.snapshots?.commits?.earlier
  }

  /**
   * Postpones the rollback of a turn while a reentrant call within that turn is running, since the call builds on the
   * turn's changes. Returns whether the rollback is postponed.
   */
  #postponeRollback(envelope: Envelope, exit: HandlerOutcome, onEnded: AfterHandler): boolean {
    if (this.#concurrent?.nested === undefined || envelope.turn?.needsRollback(exit) !== true) return false
    // A reentrant call that is only waiting for its commit doesn't delay the rollback, because the state to which this
    // turn rolls back already includes that call's changes.
    const innermostHandler = this.running.findLast(({ envelope: { turn }, fiber, hasBegun }) =>
      turn === undefined
        ? hasBegun && fiber?.pollUnsafe() === undefined
        : this.#process.image.history.turns.includes(turn)
    )
    if (innermostHandler?.envelope === envelope) return false
    return this.#concurrent.postponed.push(() => onEnded.call(this, envelope, exit)) > 0
  }

  /**
   * Finishes the turn of a message, and consumes the timer that has sent the message, if any. Returns the reply if
   * there is nothing to commit.
   */
  #endTurn(envelope: Envelope, handlerExit: HandlerOutcome): HandlerOutcome | undefined {
    const { firing, turn } = envelope
    const process = this.#process
    const { image, status } = process
    // A close can resume a handler before it interrupts that handler, for example by rejecting a queued call. The final
    // state lacks the handler's changes, and without `"eachCall"` no failed commit would say so.
    const isTooLate = status === "closed" && !process.isAtomic && !Exit.hasDies(handlerExit)
    const lateReply = isTooLate ? Exit.interrupt() : undefined
    if (turn === undefined && firing === undefined) return lateReply
    // If a nested call has died, its partial changes are in the state, so the outer turn must not commit.
    const crash = this.#concurrent?.pendingCrash
    const exit = crash ?? handlerExit
    let reply: HandlerOutcome | undefined = crash ?? lateReply
    const isServing = status === "running" || status === "frozen"
    if (isServing && turn !== undefined && (turn.isVoid || turn.needsRollback(exit))) {
      reply = this.#rollBack(envelope, exit)
    }
    if (turn !== undefined) image.endTurn(turn)
    if (!isServing || turn?.isVoid === true) return reply
    const commits = reply === undefined && !Exit.hasDies(exit)
    if (firing !== undefined) process.timerScheduler.handlerEnded(envelope, exit, commits)
    if (commits && process.isEnding) image.markStopping()
    if (commits && image.parts.ledger !== undefined) process.owner.sends?.beforeCommit(process)
    return reply
  }

  /** Rolls a turn back, and returns its reply. */
  #rollBack({ expectsResponse, message, turn }: Envelope, exit: HandlerOutcome): HandlerOutcome {
    const process = this.#process
    const { error, isHalfDone, isVoid } = turn!
    // A turn that a restart or a rejected commit has invalidated was rolled back already, but its handler may have
    // mutated the state in place since. Its checkpoint is therefore renewed before this second rollback.
    if (isVoid) turn!.advance()
    process.image.rollBack(turn!)
    process.snapshots?.onRolledBack()
    if (!process.isAtomic) process.timerScheduler.publish()
    if (isVoid) return callError(process, "OutcomeUnknown", "its process has restarted before its changes were stored")
    if (expectsResponse === false && error?.code === "OutcomeUnknown") {
      process.warn(
        `"${labelOf(message)}" to "${process.name}" of "${process.sworm}" is undone: ${error.detail}`,
        "undone"
      )
    }
    return error === undefined ? exit : Exit.fail(isHalfDone ? asOutcomeUnknown(error, "its handler") : error)
  }

  /**
   * Commits a turn. Returns `undefined` if the reply can be sent now. Otherwise `reply` is called later, and the result
   * says whether the next turn may begin before the commit has finished (`"shareable"`) or not (`"alone"`).
   */
  #commit(envelope: Envelope, exit: HandlerOutcome, reply: AfterHandler): "alone" | "shareable" | undefined {
    const { owner: { timings }, snapshots } = this.#process
    const { timing } = envelope
    if (timing !== undefined) timing.handledMs = timings.nowMs
    if (snapshots!.commits === undefined) return void this.#requestPeriodicSnapshot(exit)
    const isTurnBeingCommitted = snapshots!.commits.add(
      envelope,
      exit,
      (finalExit) => reply.call(this, envelope, finalExit)
    )
    if (timing !== undefined) timings.awaitsSnapshot(timing)
    // The next turn must wait for the process's first commit, since read-only messages have no stored state to read
    // until then.
    return isTurnBeingCommitted && snapshots!.isStored ? "shareable" : "alone"
  }

  /**
   * Requests a periodic snapshot once the last of the handlers that run together has ended, so that the snapshot has no
   * half-done call.
   */
  #requestPeriodicSnapshot(exit: HandlerOutcome): void {
    const concurrent = this.#concurrent
    const isLastHandler = concurrent?.nested === undefined || this.running.length === 1
    // A crash must not restore the partial changes of the handlers that it has cut short.
    const isCrashing = Exit.hasDies(exit) || concurrent?.pendingCrash !== undefined ||
      this.#process.status === "restarting"
    if (isLastHandler && !isCrashing) this.#process.snapshots!.handled()
  }

  // ---- the current message

  /** Whether the message `next` can begin now. Without a message, returns whether the process is completely free. */
  mayBegin(next: Envelope | undefined): boolean {
    const concurrent = this.#concurrent
    if (this.#current !== undefined || concurrent === undefined) return this.#current === undefined
    return (concurrent.nested?.size ?? 0) === 0 &&
      (concurrent.heldReplies === 0 || (next !== undefined && this.#mayShareCommit(next)))
  }

  /** Whether the turn of a message may share a commit with the turns before and after it. */
  #mayShareCommit({ message }: Envelope): boolean {
    const { isStopDue, options: { mailboxCapacity, snapshot }, snapshots } = this.#process
    return (snapshot?.groupCommit === true || message.isStoredSendsMessage === true) && !message.isStream &&
      !isStopDue && (this.#concurrent?.heldReplies ?? 0) < snapshots!.committer.maxWaitingTurns(mailboxCapacity)
  }

  begin(envelope: Envelope): void {
    this.#current = envelope
    this.#handlerId = ++lastHandlerId
    // A call that an earlier handler has abandoned may still run, but the new handler doesn't wait for that call.
    this.#process.existing.waits?.waitFor(undefined)
    if (this.#process.type.hasState) this.#stateBeforeHandlers = Ref.getUnsafe(this.#process.state)
    if (this.#process.type.hasReads === true) this.#stateBeforeMessage = Ref.getUnsafe(this.#process.state)
    this.#runHandler(envelope, this.#onHandlerEnded)
  }

  #onHandlerEnded(envelope: Envelope, exit: HandlerOutcome): void {
    this.#fiber = undefined
    if (this.#postponeRollback(envelope, exit, this.#onHandlerEnded)) return
    const replyWithoutCommit = this.#endTurn(envelope, exit)
    if (replyWithoutCommit !== undefined) return this.#finishMessage(envelope, replyWithoutCommit)
    // The changes so far are protected from a rollback, since a reentrant call may have outlived this handler and could
    // still fail.
    if (this.#concurrent !== undefined && !Exit.hasDies(exit)) this.commitPartially()
    const commitMode = this.#process.snapshots && this.#commit(envelope, exit, this.#finishMessage)
    if (commitMode === undefined) return this.#finishMessage(envelope, exit)
    // The next message may begin while this reply waits for its commit, unless this message came from a timer. A
    // timer's message remains the current message until it is stored, so that the timer doesn't fire again.
    const isHeld = commitMode === "shareable" && this.#current === envelope && this.#mayShareCommit(envelope) &&
      envelope.timer === undefined && (this.#concurrent?.nested?.size ?? 0) === 0
    if (isHeld) {
      envelope.isHeld = true
      ;(this.#concurrent ??= new ConcurrentHandlers()).heldReplies++
      this.#current = undefined
      this.#process.processQueued()
    }
  }

  #finishMessage(envelope: Envelope, exit: HandlerOutcome): void {
    const process = this.#process
    if (envelope.isHeld === true) this.#concurrent!.heldReplies--
    else this.#current = undefined
    envelope.isHeld &&= false
    const pendingCrash = this.takeCrash()
    const crash = crashOf(exit) ?? pendingCrash
    if (crash === undefined && envelope.message.isRead !== true) this.#acceptChangesSoFar()
    if (crash === undefined) process.existing.followers?.handled()
    answer(process, envelope, exit, crash)
    this.#continueMailbox()
  }

  #continueMailbox(): void {
    const process = this.#process
    if (process.isFree) this.#stateBeforeHandlers = USE_WORKING_STATE
    if (process.status === "frozen" && process.isFree) process.lifecycle.handlersEnded()
    process.processQueued()
  }

  // ---- messages that only read

  /**
   * Whether a read-only message can begin now. A process that stores each turn shows only stored states, so a read has
   * to wait until an unstored state has been stored.
   */
  get mayRead(): boolean {
    const process = this.#process
    if (!process.isAtomic) return true
    const { stored } = process.image
    // The state of `init` may be read without being stored, since the next instance would begin with the same state.
    if (stored === undefined) return !process.hasRun
    return process.snapshots!.isStored && process.snapshots!.isOnCurrentServer &&
      (!process.isFree || stored.image.state === Ref.getUnsafe(process.state))
  }

  /**
   * Returns the state that a read-only message sees: the stored state, or else the state before the current message.
   */
  stateForReadOnlyMessage(envelope: Envelope): unknown {
    const { image: { stored }, isAtomic, isFree, state } = this.#process
    if (isFree || this.#current === envelope) return Ref.getUnsafe(state)
    return isAtomic && stored !== undefined ? stored.image.state : this.#stateBeforeMessage
  }

  /** Handles a read-only message, which neither waits for other messages nor delays them. */
  read(envelope: Envelope): void {
    const reads = (this.#concurrent ??= new ConcurrentHandlers()).reads ??= new Map()
    if (reads.size >= concurrencyLimit(this.#process)) {
      return envelope.answer(
        rejectedCall(this.#process, "MailboxFull", `${reads.size} read-only messages are already running`)
      )
    }
    if (isStackDeep()) return queueMicrotask(() => this.#process.receive(envelope))
    this.#runHandler(envelope, this.#onReadEnded, reads)
  }

  #onReadEnded(envelope: Envelope, exit: HandlerOutcome): void {
    this.#concurrent!.reads!.delete(envelope)
    if (envelope.timing !== undefined) endTiming(this.#process, envelope, envelope.timing)
    // An interrupted read has changed nothing, so its sender may retry it on another instance.
    const wasInterrupted = exit._tag === "Failure" && Cause.hasInterruptsOnly(exit.cause)
    envelope.answer(
      wasInterrupted ? rejectedCall(this.#process, "Stopped", "Superseded") : replyOf(this.#process, envelope, exit)
    )
  }

  // ---- reentrant calls

  /** Handles a reentrant call while the handler that waits for its sender is suspended, once `ready` has completed. */
  beginNested(envelope: Envelope, ready: Effect.Effect<void> = Effect.void): void {
    const process = this.#process
    const nested = (this.#concurrent ??= new ConcurrentHandlers()).nested ??= new Map()
    if (nested.size >= concurrencyLimit(process)) {
      return envelope.answer(rejectedCall(process, "MailboxFull", `${nested.size} reentrant calls are already running`))
    }
    // The reentrant call is rejected if the process is about to restart, since the restart would drop the call's
    // changes. It is also rejected if an outer turn has failed, since the call's commit would include that turn's
    // changes.
    const isRestartPending = this.#concurrent.pendingCrash !== undefined ||
      (process.status === "restarting" && !process.isFree)
    if (isRestartPending || process.image.history.turns.some((turn) => turn.error !== undefined)) {
      return envelope.answer(
        rejectedCall(
          process,
          "Reentrant",
          "the handler that waits for this call will be rolled back. Repeat the outer call"
        )
      )
    }
    if (!process.isResident) return envelope.answer(rejectedCall(process, "Stopped", ""))
    if (isStackDeep()) return queueMicrotask(() => this.beginNested(envelope, ready))
    if (process.isFree) this.#stateBeforeHandlers = Ref.getUnsafe(process.state)
    callStack.depth++
    if (envelope.timing !== undefined) envelope.timing.beganMs = process.owner.timings.nowMs
    try {
      const fiber = process.type.enterLayerContext(() =>
        this.#fork(Effect.withFiber((handlerFiber) => {
          const handler = { envelope, run: ++lastHandlerId, fiber: handlerFiber, hasBegun: false }
          nested.set(envelope, handler)
          return Effect.flatMap(ready, () => (handler.hasBegun = true, invoke(process, envelope)))
        }))
      )
      const exit = fiber.pollUnsafe()
      if (exit !== undefined) return this.#onNestedEnded(envelope, exit)
      this.#observeHandler(envelope, fiber, this.#onNestedEnded)
    } finally {
      callStack.depth--
    }
  }

  #onNestedEnded(envelope: Envelope, exit: HandlerOutcome): void {
    if (this.#postponeRollback(envelope, exit, this.#onNestedEnded)) return
    const { snapshots } = this.#process
    const replyWithoutCommit = this.#endTurn(envelope, exit) ??
      (crashOf(exit) ?? (isInterrupted(exit) && envelope.turn === undefined ? exit : undefined))
    if (replyWithoutCommit !== undefined) {
      // A reentrant call can outlive the outer handler, which has then left the periodic snapshot to this call.
      if (snapshots?.isAtomic === false) this.#requestPeriodicSnapshot(replyWithoutCommit)
      return this.#finishNested(envelope, replyWithoutCommit)
    }
    this.commitPartially(envelope.turn)
    const commitMode = snapshots && this.#commit(envelope, exit, this.#finishNested)
    if (commitMode === undefined) this.#finishNested(envelope, exit)
    else this.#runPostponedRollbacks()
  }

  #runPostponedRollbacks(): void {
    for (const end of this.#concurrent!.postponed.splice(0)) end()
  }

  #finishNested(envelope: Envelope, exit: HandlerOutcome): void {
    const process = this.#process
    const concurrent = this.#concurrent!
    concurrent.nested!.delete(envelope)
    // A reentrant call that dies crashes the process too, after the waiting handler has been interrupted.
    const isOutermost = this.#current === undefined
    if (!isOutermost) concurrent.pendingCrash ??= crashOf(exit)
    answer(process, envelope, exit, isOutermost ? crashOf(exit) : undefined)
    if (concurrent.pendingCrash !== undefined) this.#fiber?.interruptUnsafe()
    this.#runPostponedRollbacks()
    process.existing.followers?.handled()
    this.#continueMailbox()
  }

  /** Returns and clears the pending crash of a reentrant call. */
  takeCrash(): Failed | undefined {
    const crash = this.#concurrent?.pendingCrash
    if (crash !== undefined) this.#concurrent!.pendingCrash = undefined
    return crash
  }

  // ---- fibers

  /**
   * Runs the handler of the current message, or of a read-only message if `reads` is given, and calls `onEnded` with
   * its exit.
   */
  #runHandler(envelope: Envelope, onEnded: AfterHandler, reads?: Map<Envelope, HandlerFiber>): void {
    // A direct local call runs in its caller's `AsyncLocalStorage` context, because entering the context of the
    // process's layer would slow the call down.
    if (envelope.isDirect === true) this.#runHandlerInCurrentContext(envelope, onEnded, reads)
    else this.#process.type.enterLayerContext(this.#runHandlerInCurrentContext.bind(this, envelope, onEnded, reads))
  }

  #runHandlerInCurrentContext(
    envelope: Envelope,
    onEnded: AfterHandler,
    reads: Map<Envelope, HandlerFiber> | undefined
  ): void {
    const process = this.#process
    if (envelope.timing !== undefined) envelope.timing.beganMs = process.owner.timings.nowMs
    process.touch()
    callStack.depth++
    try {
      const beganMs = process.loadMonitor.pacer.begin()
      const effect = invoke(process, envelope)
      const fiber = isCompleted(effect)
        ? undefined
        : this.#fork(reads === undefined ? this.#withFiberRecording(effect) : effect)
      if (beganMs !== UNMEASURED) process.loadMonitor.endMeasurement(beganMs, process, labelOf(envelope.message))
      const exit = fiber === undefined ? effect as HandlerOutcome : fiber.pollUnsafe()
      if (exit !== undefined) return onEnded.call(this, envelope, exit)
      if (reads === undefined) envelope.from?.waits.waitFor(process)
      else reads.set(envelope, fiber!)
      this.#observeHandler(envelope, fiber!, onEnded)
    } catch (defect) {
      onEnded.call(this, envelope, Exit.die(defect))
    } finally {
      callStack.depth--
    }
  }

  #fork(effect: Effect.Effect<unknown, unknown>): HandlerFiber {
    return Effect.runForkWith(this.#process.code.context!)(effect)
  }

  #withFiberRecording(effect: Effect.Effect<unknown, unknown>): Effect.Effect<unknown, unknown> {
    nextHandlers = this
    nextEffect = effect
    return ProcessHandlers.#recordFiberAndRun
  }

  /**
   * The first step of the current handler's fiber, which stores that fiber in `#fiber`. All messages share this effect,
   * which saves a closure per message.
   */
  static readonly #recordFiberAndRun: Effect.Effect<unknown, unknown> = Effect.withFiber((handlerFiber) => {
    nextHandlers!.#fiber = handlerFiber
    return nextEffect
  })

  /** Calls `onEnded` when the fiber of an asynchronous handler has ended. */
  #observeHandler(envelope: Envelope, fiber: HandlerFiber, onEnded: AfterHandler): void {
    const { loadMonitor } = this.#process
    loadMonitor.pacer.onHandlerSuspended(envelope.message)
    fiber.addObserver((exit) => {
      if (!isInterrupted(exit)) {
        loadMonitor.pacer.onResumedHandlerEnded(envelope.message)
        loadMonitor.onAsyncCodeEnded(this.#process, labelOf(envelope.message))
      }
      this.#replyFromObserver(() => onEnded.call(this, envelope, exit))
    })
  }

  /**
   * Sends a reply from a fiber's observer. The reply resumes the caller, which may finish and send the next reply, so
   * this method limits the depth of the stack (`callStack.ts`).
   */
  #replyFromObserver(answer: () => void): void {
    if (isStackDeep()) return queueMicrotask(() => this.#replyFromObserver(answer))
    callStack.depth++
    try {
      answer()
    } catch (error) {
      // An exception that escapes from an observer would terminate the program.
      Effect.runFork(
        withLogSubject(
          this.#process,
          warn(`The answer of "${this.#process.name}" could not be given`, Cause.die(error))
        )
      )
    } finally {
      callStack.depth--
    }
  }
}

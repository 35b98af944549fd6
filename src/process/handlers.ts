/**
 * The running handlers of a process: that of the current message, reentrant calls within it, and messages that only read.
 *
 * Normal case: `begin` runs a handler. When that has finished, the sender gets the reply, and the mailbox goes on. A handler
 * that returns an `Exit` needs no fiber. With `snapshot: "eachCall"` the reply waits until the state is committed. With
 * `groupCommit`, and among the messages of sends, the next handler runs meanwhile: the reply is *held*.
 *
 * Faults:
 * - A handler that dies crashes the process. The call fails with `Crashed`, and the queued messages wait for the restart.
 * - A move or a crash interrupts the messages that only read, and they are sent again.
 */
import { Cause, Effect, Exit, type Fiber, Ref } from "effect"
import type { MovedCall } from "../protocol/rules/calls.ts"
import { isOver } from "../util/done.ts"
import { about, warn } from "../util/log.ts"
import { UNMEASURED } from "../util/pacer.ts"
import { callStack, isStackDeep } from "./callStack.ts"
import { concurrencyLimit } from "./capacity.ts"
import {
  afterChange,
  callError,
  type Envelope,
  type Failed,
  HALF_DONE,
  refusedCall,
  type WaitingProcess
} from "./envelope.ts"
import type { Followers } from "./followers.ts"
import { invoke, type InvokedProcess } from "./invocation.ts"
import type { OwnerOf } from "./owner.ts"
import { isInterrupted, type Turn } from "./processImage.ts"
import { answer, endTiming, type ReplyingProcess, replyOf } from "./replies.ts"
import type { RunningHandler } from "./waitGraph.ts"

type HandlerFiber = Fiber.Fiber<unknown, unknown>
type HandlerEnd = Exit.Exit<unknown, unknown>
type AfterHandler = (envelope: Envelope, exit: HandlerEnd) => void

interface HandlingProcess extends InvokedProcess, ReplyingProcess, WaitingProcess {
  readonly owner: Pick<OwnerOf<this>, "deadlines" | "maxAnswerBytes" | "sends" | "timings">
  readonly existing: {
    readonly followers: Pick<Followers, "handled"> | undefined
    readonly waits: WaitingProcess["waits"] | undefined
  }
}

let lastRun = 0
/** Arguments of `ProcessHandlers.#first`, set right before the handler's fiber starts. */
let nextHandlers: ProcessHandlers | undefined
let nextEffect: Effect.Effect<unknown, unknown> = Effect.void

/** Stands for the working state while no handler runs, so that an earlier state can be freed. */
const WORKING = Symbol()

const crashOf = (exit: HandlerEnd): Failed | undefined =>
  exit._tag === "Failure" && Cause.hasDies(exit.cause) ? exit : undefined

/** State of the messages that run beside the current one; allocated only for processes that get some. */
class Concurrent {
  /** Number of held replies. */
  held = 0
  /** Reentrant calls. */
  nested: Map<Envelope, RunningHandler> | undefined
  /** Messages that only read. */
  reads: Map<Envelope, HandlerFiber> | undefined
  /** Crash of a reentrant call, which takes effect when the waiting handler has ended. */
  crashAfter: Failed | undefined
  /** The ends of the turns that are cut short, and wait for the reentrant calls within them. */
  postponed: Array<() => void> = []
}

export class ProcessHandlers {
  readonly #process: HandlingProcess
  #current: Envelope | undefined
  /** Number of the current handler. */
  #run = 0
  /** Fiber of the current handler, if that needs one. */
  #fiber: HandlerFiber | undefined
  /** The state before the current message, for messages that only read. */
  #finishedState: unknown
  /** The state when the running handlers began, or were last partially committed. */
  #settledState: unknown = WORKING
  #concurrent: Concurrent | undefined

  constructor(process: HandlingProcess) {
    this.#process = process
  }

  // ---- what runs

  get atHand(): Envelope | undefined {
    return this.#current
  }

  get hasBegunAny(): boolean {
    return this.#run > 0
  }

  /** The current handler and the reentrant ones, the outermost first. */
  get running(): ReadonlyArray<RunningHandler> {
    const envelope = this.#current
    const current = envelope === undefined ? [] : [{ envelope, run: this.#run, fiber: this.#fiber, hasBegun: true }]
    return this.#concurrent?.nested === undefined ? current : [...current, ...this.#concurrent.nested.values()]
  }

  /** The fibers of all running handlers. */
  fibers(): Array<HandlerFiber> {
    const { nested, reads } = this.#concurrent ?? {}
    return [...nested?.values() ?? []].map(({ fiber }) => fiber!).concat(this.#fiber ?? [], [...reads?.values() ?? []])
  }

  /** Interrupts the handler of a message, which still sends a reply; `false` if it has no fiber. */
  interrupt(envelope: Envelope): boolean {
    const fiber = this.#current === envelope
      ? this.#fiber
      : this.#concurrent?.nested?.get(envelope)?.fiber ?? this.#concurrent?.reads?.get(envelope)
    // a send whose handler outlasts the timeout of its delivery would never end otherwise
    if (envelope.message.isOfSends !== true) fiber?.interruptUnsafe()
    return fiber !== undefined
  }

  // ---- turns

  /** The state without the changes of unfinished handlers, or of one that has just died. Changes in place can't be left out. */
  get settledState(): unknown {
    // A middleware may still be running after the answer of a turn has been remembered.
    const hasEnded = this.#settledState === WORKING || this.#current?.turn?.isCutShort(Exit.interrupt()) === false
    return hasEnded ? Ref.getUnsafe(this.#process.state) : this.#settledState
  }

  /** Makes the changes so far count, since other code has built on them. `inner` is the reentrant turn that has ended. */
  commitPartially(inner?: Turn): void {
    this.#process.image.splitTurns(inner)
    this.#settle()
  }

  #settle(): void {
    this.#settledState = this.#process.isFree ? WORKING : Ref.getUnsafe(this.#process.state)
    this.#process.image.noteHandled()
  }

  /** The replies that retries of half-done calls get if this node is lost. Each snapshot has them until the calls are answered. */
  get halfDone(): ReadonlyArray<MovedCall> {
    if (this.#concurrent?.nested === undefined) return []
    const halfDone = this.running.filter(({ envelope }) => envelope.turn?.isHalfDone === true)
    return halfDone.flatMap(({ envelope }) =>
      envelope.record?.(callError(this.#process, "OutcomeUnknown", HALF_DONE)) ?? []
    )
  }

  /** Waits for the turns before the present one, and returns whether they are stored; `undefined` if no reply is held. */
  get heldTurns(): Effect.Effect<boolean> | undefined {
    return (this.#concurrent?.held ?? 0) === 0 ? undefined : this.#process.snapshots?.commits?.earlier
  }

  /** Postpones a rollback while a reentrant call within that turn is running, since the call builds on the turn's changes. */
  #postpones(envelope: Envelope, exit: HandlerEnd, ended: AfterHandler): boolean {
    if (this.#concurrent?.nested === undefined || envelope.turn?.isCutShort(exit) !== true) return false
    // A call that only waits for its commit is part of this turn's checkpoint already.
    const innermost = this.running.findLast(({ envelope: { turn }, fiber, hasBegun }) =>
      turn === undefined
        ? hasBegun && fiber?.pollUnsafe() === undefined
        : this.#process.image.history.turns.includes(turn)
    )
    if (innermost?.envelope === envelope) return false
    return this.#concurrent.postponed.push(() => ended.call(this, envelope, exit)) > 0
  }

  /** Ends the turn of a message, and consumes its timer. Returns the reply if there is nothing to commit. */
  #endTurn(envelope: Envelope, own: HandlerEnd): HandlerEnd | undefined {
    const { firing, turn } = envelope
    if (turn === undefined && firing === undefined) return undefined
    const process = this.#process
    const { image, status } = process
    // If a nested call has died, its partial changes are in the state, so the outer turn must not commit.
    const crash = this.#concurrent?.crashAfter
    const exit = crash ?? own
    let reply: HandlerEnd | undefined = crash
    const isServing = status === "running" || status === "frozen"
    if (isServing && turn !== undefined && (turn.isVoid || turn.isCutShort(exit))) {
      reply = this.#rollBack(envelope, exit)
    }
    if (turn !== undefined) image.endTurn(turn)
    if (!isServing || turn?.isVoid === true) return reply
    const commits = reply === undefined && !Exit.hasDies(exit)
    if (firing !== undefined) process.timetable.handlerEnded(envelope, exit, commits)
    if (commits && process.isEnding) image.markStopping()
    if (commits && image.parts.ledger !== undefined) process.owner.sends?.beforeCommit(process)
    return reply
  }

  /** Undoes a turn, and returns its reply. */
  #rollBack({ isAnswered, message, turn }: Envelope, exit: HandlerEnd): HandlerEnd {
    const process = this.#process
    const { error, isHalfDone, isVoid } = turn!
    // The image has gone back already for a void turn, but its handler may have changed the state in place since.
    if (isVoid) turn!.advance()
    process.image.rollBack(turn!)
    process.snapshots?.undone()
    if (!process.isAtomic) process.timetable.publish()
    if (isVoid) return callError(process, "OutcomeUnknown", "its process has restarted before its changes were stored")
    if (isAnswered === false && error?.reason === "OutcomeUnknown") {
      process.warn(`"${message.tag}" to "${process.name}" of "${process.sworm}" is undone: ${error.detail}`, "undone")
    }
    return error === undefined ? exit : Exit.fail(isHalfDone ? afterChange(error, "its handler") : error)
  }

  /** Returns `undefined` if the reply can be sent now. Otherwise `reply` is called later, and the result says if turns may follow. */
  #commit(envelope: Envelope, exit: HandlerEnd, reply: AfterHandler): "alone" | "shareable" | undefined {
    const { owner: { timings }, snapshots } = this.#process
    const { timing } = envelope
    if (timing !== undefined) timing.handledMs = timings.nowMs
    if (snapshots!.commits === undefined) return void (Exit.hasDies(exit) || snapshots!.handled())
    const isSealed = snapshots!.commits.add(envelope, exit, (late) => reply.call(this, envelope, late))
    if (timing !== undefined) timings.awaitsSnapshot(timing)
    // Until the first commit, messages that only read have no stored image to look at.
    return isSealed && snapshots!.isStored ? "shareable" : "alone"
  }

  // ---- the current message

  /** Whether this message can begin now; without one, whether any could. */
  mayBegin(next: Envelope | undefined): boolean {
    const concurrent = this.#concurrent
    if (this.#current !== undefined || concurrent === undefined) return this.#current === undefined
    return (concurrent.nested?.size ?? 0) === 0 &&
      (concurrent.held === 0 || (next !== undefined && this.#mayShareCommit(next)))
  }

  /** Whether the turn of a message may share a commit with those before and after it. */
  #mayShareCommit({ message }: Envelope): boolean {
    const { mailboxCapacity, snapshot } = this.#process.options
    return (snapshot?.groupCommit === true || message.isOfSends === true) && !message.isStream &&
      !this.#process.isStopDue && (this.#concurrent?.held ?? 0) < mailboxCapacity
  }

  begin(envelope: Envelope): void {
    this.#current = envelope
    this.#run = ++lastRun
    // a call that an earlier handler has given up may still run, but this one doesn't wait for it
    this.#process.existing.waits?.waitFor(undefined)
    if (this.#process.type.hasState) this.#settledState = Ref.getUnsafe(this.#process.state)
    if (this.#process.type.hasReads === true) this.#finishedState = Ref.getUnsafe(this.#process.state)
    this.#launch(envelope, this.#handled)
  }

  #handled(envelope: Envelope, exit: HandlerEnd): void {
    this.#fiber = undefined
    if (this.#postpones(envelope, exit, this.#handled)) return
    const uncommitted = this.#endTurn(envelope, exit)
    if (uncommitted !== undefined) return this.#finish(envelope, uncommitted)
    // A reentrant call may have outlived this handler.
    if (this.#concurrent !== undefined && !Exit.hasDies(exit)) this.commitPartially()
    const waits = this.#process.snapshots && this.#commit(envelope, exit, this.#finish)
    if (waits === undefined) return this.#finish(envelope, exit)
    // the message of a timer stays at hand, so that the timer doesn't fire again
    const isHeld = waits === "shareable" && this.#current === envelope && this.#mayShareCommit(envelope) &&
      envelope.timer === undefined && (this.#concurrent?.nested?.size ?? 0) === 0
    if (isHeld) {
      envelope.isHeld = true
      ;(this.#concurrent ??= new Concurrent()).held++
      this.#current = undefined
      this.#process.pump()
    }
  }

  #finish(envelope: Envelope, exit: HandlerEnd): void {
    const process = this.#process
    if (envelope.isHeld === true) this.#concurrent!.held--
    else this.#current = undefined
    envelope.isHeld &&= false
    const pending = this.takeCrash()
    const crash = crashOf(exit) ?? pending
    if (crash === undefined && envelope.message.isRead !== true) this.#settle()
    if (crash === undefined) process.existing.followers?.handled()
    answer(process, envelope, exit, crash)
    this.#goOn()
  }

  #goOn(): void {
    const process = this.#process
    if (process.isFree) this.#settledState = WORKING
    if (process.status === "frozen" && process.isFree) process.lifecycle.handlersEnded()
    process.pump()
  }

  // ---- messages that only read

  /** Whether a read can begin now. A state that is not stored is read after a turn has stored it. */
  get mayRead(): boolean {
    const process = this.#process
    if (!process.isAtomic) return true
    const { stored } = process.image
    // the state of `init` is not stored, but a next copy would begin with it, too
    if (stored === undefined) return !process.hasRun
    return process.snapshots!.isStored && (!process.isFree || stored.image.state === Ref.getUnsafe(process.state))
  }

  /** The state that a message sees which only reads: the stored one, or that before the current message. */
  stateFor(envelope: Envelope): unknown {
    const { image: { stored }, isAtomic, isFree, state } = this.#process
    if (isFree || this.#current === envelope) return Ref.getUnsafe(state)
    return isAtomic && stored !== undefined ? stored.image.state : this.#finishedState
  }

  /** Handles a message that only reads. It neither waits for others nor delays them. */
  read(envelope: Envelope): void {
    const reads = (this.#concurrent ??= new Concurrent()).reads ??= new Map()
    if (reads.size >= concurrencyLimit(this.#process)) {
      return envelope.answer(
        refusedCall(this.#process, "MailboxFull", `${reads.size} read-only messages are already running`)
      )
    }
    if (isStackDeep()) return queueMicrotask(() => this.#process.receive(envelope))
    this.#launch(envelope, this.#hasRead, reads)
  }

  #hasRead(envelope: Envelope, exit: HandlerEnd): void {
    this.#concurrent!.reads!.delete(envelope)
    if (envelope.timing !== undefined) endTiming(this.#process, envelope, envelope.timing)
    // it has changed nothing, so its sender may repeat it elsewhere
    const isCut = exit._tag === "Failure" && Cause.hasInterruptsOnly(exit.cause)
    envelope.answer(
      isCut ? refusedCall(this.#process, "Stopped", "Superseded") : replyOf(this.#process, envelope, exit)
    )
  }

  // ---- reentrant calls

  /** Handles a reentrant call while the handler that waits for its sender is suspended, once `ready` has completed. */
  beginNested(envelope: Envelope, ready: Effect.Effect<void> = Effect.void): void {
    const process = this.#process
    const nested = (this.#concurrent ??= new Concurrent()).nested ??= new Map()
    if (nested.size >= concurrencyLimit(process)) {
      return envelope.answer(refusedCall(process, "MailboxFull", `${nested.size} reentrant calls are already running`))
    }
    // A restart would drop the changes of this call, and its commit would include those of a failed turn.
    const isOvertaken = process.status === "restarting" && !process.isFree
    if (isOvertaken || process.image.history.turns.some((turn) => turn.error !== undefined)) {
      return envelope.answer(
        refusedCall(process, "Reentrant", "the handler that waits for this call will be rolled back")
      )
    }
    if (!process.isResident) return envelope.answer(refusedCall(process, "Stopped", ""))
    if (isStackDeep()) return queueMicrotask(() => this.beginNested(envelope, ready))
    if (process.isFree) this.#settledState = Ref.getUnsafe(process.state)
    callStack.depth++
    if (envelope.timing !== undefined) envelope.timing.beganMs = process.owner.timings.nowMs
    try {
      const fiber = process.type.inLayer(() =>
        this.#fork(Effect.withFiber((own) => {
          const handler = { envelope, run: ++lastRun, fiber: own, hasBegun: false }
          nested.set(envelope, handler)
          return Effect.flatMap(ready, () => (handler.hasBegun = true, invoke(process, envelope)))
        }))
      )
      const exit = fiber.pollUnsafe()
      if (exit !== undefined) return this.#handledNested(envelope, exit)
      this.#await(envelope, fiber, this.#handledNested)
    } finally {
      callStack.depth--
    }
  }

  #handledNested(envelope: Envelope, exit: HandlerEnd): void {
    if (this.#postpones(envelope, exit, this.#handledNested)) return
    const { snapshots } = this.#process
    const uncommitted = this.#endTurn(envelope, exit) ??
      (crashOf(exit) ?? (isInterrupted(exit) && envelope.turn === undefined ? exit : undefined))
    if (uncommitted !== undefined) return this.#finishNested(envelope, uncommitted)
    this.commitPartially(envelope.turn)
    const waits = snapshots && this.#commit(envelope, exit, this.#finishNested)
    if (waits === undefined) this.#finishNested(envelope, exit)
    else this.#endPostponed()
  }

  #endPostponed(): void {
    for (const end of this.#concurrent!.postponed.splice(0)) end()
  }

  #finishNested(envelope: Envelope, exit: HandlerEnd): void {
    const process = this.#process
    const concurrent = this.#concurrent!
    concurrent.nested!.delete(envelope)
    // a reentrant call that dies crashes the process too, after the waiting handler has been interrupted
    const isLast = this.#current === undefined
    if (!isLast) concurrent.crashAfter ??= crashOf(exit)
    answer(process, envelope, exit, isLast ? crashOf(exit) : undefined)
    if (concurrent.crashAfter !== undefined) this.#fiber?.interruptUnsafe()
    this.#endPostponed()
    process.existing.followers?.handled()
    this.#goOn()
  }

  /** Returns and clears the pending crash of a reentrant call. */
  takeCrash(): Failed | undefined {
    const crash = this.#concurrent?.crashAfter
    if (crash !== undefined) this.#concurrent!.crashAfter = undefined
    return crash
  }

  // ---- fibers

  /** Runs the current handler, or one of the `reads`, and calls `ended` with its exit. */
  #launch(envelope: Envelope, ended: AfterHandler, reads?: Map<Envelope, HandlerFiber>): void {
    // entering a context would slow a direct call, which is in its caller's already
    if (envelope.isDirect === true) this.#launchHere(envelope, ended, reads)
    else this.#process.type.inLayer(this.#launchHere.bind(this, envelope, ended, reads))
  }

  #launchHere(envelope: Envelope, ended: AfterHandler, reads: Map<Envelope, HandlerFiber> | undefined): void {
    const process = this.#process
    if (envelope.timing !== undefined) envelope.timing.beganMs = process.owner.timings.nowMs
    process.touch()
    callStack.depth++
    try {
      const beganMs = process.workload.pacer.begin()
      const effect = invoke(process, envelope)
      const fiber = isOver(effect) ? undefined : this.#fork(reads === undefined ? this.#asCurrent(effect) : effect)
      if (beganMs !== UNMEASURED) process.workload.ran(beganMs, process, envelope.message.tag)
      const exit = fiber === undefined ? effect as HandlerEnd : fiber.pollUnsafe()
      if (exit !== undefined) return ended.call(this, envelope, exit)
      if (reads === undefined) envelope.from?.waits.waitFor(process)
      else reads.set(envelope, fiber!)
      this.#await(envelope, fiber!, ended)
    } catch (defect) {
      ended.call(this, envelope, Exit.die(defect))
    } finally {
      callStack.depth--
    }
  }

  #fork(effect: Effect.Effect<unknown, unknown>): HandlerFiber {
    return Effect.runForkWith(this.#process.code.context!)(effect)
  }

  #asCurrent(effect: Effect.Effect<unknown, unknown>): Effect.Effect<unknown, unknown> {
    nextHandlers = this
    nextEffect = effect
    return ProcessHandlers.#first
  }

  /** First step of the current handler's fiber: records that fiber. One shared effect saves a closure per message. */
  static readonly #first: Effect.Effect<unknown, unknown> = Effect.withFiber((own) => {
    nextHandlers!.#fiber = own
    return nextEffect
  })

  /** Calls `ended` when a handler has ended that waits for something. */
  #await(envelope: Envelope, fiber: HandlerFiber, ended: AfterHandler): void {
    const { workload } = this.#process
    workload.pacer.onHandlerSuspended(envelope.message)
    fiber.addObserver((exit) => {
      if (!isInterrupted(exit)) {
        workload.pacer.onResumedHandlerEnded(envelope.message)
        workload.resumed(this.#process, envelope.message.tag)
      }
      this.#answerLater(() => ended.call(this, envelope, exit))
    })
  }

  /** Sends a reply from a fiber's observer. It resumes the caller, whose end may be the next reply: see `callStack.ts`. */
  #answerLater(answer: () => void): void {
    if (isStackDeep()) return queueMicrotask(() => this.#answerLater(answer))
    callStack.depth++
    try {
      answer()
    } catch (error) {
      // an exception that leaves an observer would end the program
      Effect.runFork(
        about(this.#process, warn(`The answer of "${this.#process.name}" could not be given`, Cause.die(error)))
      )
    } finally {
      callStack.depth--
    }
  }
}

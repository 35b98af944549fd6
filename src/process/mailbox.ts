/**
 * The mailbox of a process: a bounded FIFO queue whose messages are handled one at a time.
 *
 * Normal case: `receive` runs the handler immediately if no message runs or waits, else it queues the message. When the
 * handler has finished, the sender gets the reply, and `pump` takes the next message. A handler that returns an `Exit`
 * needs no fiber. With `snapshot: "eachCall"`, `beforeAnswer` delays the reply until the state is committed. With
 * `groupCommit`, and among the messages of sends, the next handler runs meanwhile: the reply is *held*.
 *
 * Faults:
 * - A full queue refuses messages: the call fails with `MailboxFull`. So does one that is too slow (`shedding.ts`).
 * - A closed process, or one whose node has lost the quorum (`guard`), fails calls with `Stopped`. In all other states
 *   the queue accepts messages, and the process handles them later.
 * - A call to a process that waits for the caller, directly or through others, would be a deadlock: it fails with
 *   `Reentrant`. A process declared `reentrant` handles it while its own handler waits (`#handleNested`).
 * - A handler that dies crashes the process. The call fails with `Crashed`, and the queued messages wait for the restart.
 * - A sender that stops waiting calls `cancel`: its message is interrupted, or leaves the queue.
 *
 * Messages that only read run beside the others (`#read`). A move or a crash interrupts them, and they are sent again.
 */
import { Cause, type Context, Effect, Exit, type Fiber, type Tracer } from "effect"
import type { StateView } from "../Process.ts"
import type { PublishedViews } from "../following/publishedViews.ts"
import type { CallError } from "../SwormError.ts"
import { isOver } from "../util/done.ts"
import type { ResolvedProcessOptions } from "../hosted/hosted.ts"
import { describe } from "../util/describe.ts"
import { fault } from "../util/log.ts"
import { type BeforeAnswer, callError, type Envelope, isRead, NO_CHAIN, type WaitingProcess } from "./envelope.ts"
import { mayBecome, type ProcessStatus } from "./status.ts"
import { handling } from "./tracing.ts"
import type { Timing, Timings } from "./callLatency.ts"
import { isInterrupted, type Turn } from "./turn.ts"
import { exitForCaller } from "./untaken.ts"
import { OwnTurn } from "./ownTurns.ts"
import { UNMEASURED } from "../util/pacer.ts"
import { Shedding } from "./shedding.ts"
import type { Workload } from "./workload.ts"

// A reply resumes its caller synchronously, and that may call again. Beyond this depth, calls and replies continue in a
// microtask: a long chain would overflow the stack.
const MAX_DEPTH = 32
const MAX_CHAIN = 32
const FENCED =
  "its node has lost the quorum, or its lease: it is cut off, or was stalled. The call was not executed: repeat it"
const DRAINING =
  "it is ending, and stays only until its sends are settled and its end is stored. The call was not executed"
let depth = 0
let lastRun = 0
/** Arguments of `Mailbox.#first`, set right before the handler's fiber starts. */
let nextMailbox: Mailbox | undefined
let nextEffect: Effect.Effect<unknown, unknown> = Effect.void

/** The exit with which a process crashed. */
export type Failed = Exit.Failure<unknown, unknown>

const crashOf = (exit: Exit.Exit<unknown, unknown>): Failed | undefined =>
  exit._tag === "Failure" && Cause.hasDies(exit.cause) ? exit : undefined

interface Nested {
  readonly run: number
  readonly fiber: Fiber.Fiber<unknown, unknown>
}

/** State of the messages that wait or run beside the current one; allocated only for processes that get some. */
class Concurrent {
  shedding: Shedding | undefined
  /** Whether the queue waits for the pacer. */
  isPaced = false
  /** Number of held replies. */
  held = 0
  /** Reentrant calls. */
  nested: Map<Envelope, Nested> | undefined
  /** Messages that only read. */
  reads: Map<Envelope, Fiber.Fiber<unknown, unknown>> | undefined
  /** Crash of a reentrant call, which takes effect when the waiting handler has ended. */
  crashAfter: Failed | undefined
}

export abstract class Mailbox implements WaitingProcess {
  #status: ProcessStatus = "starting"
  #waitingFor: WaitingProcess | undefined
  abstract readonly sworm: string
  abstract readonly name: string
  abstract readonly options: ResolvedProcessOptions
  /** Checked before each message is handled: whether the process may run now. `undefined`: always. */
  protected guard: ((envelope?: Envelope) => boolean) | undefined
  /** Whether it takes only the internal messages of stored sends, since it is about to end. */
  abstract readonly isDraining: boolean
  /** Services for the process's code; `undefined` unless it is resident. */
  protected abstract readonly context: Context.Context<never> | undefined
  abstract readonly isResident: boolean
  abstract readonly snapshots: {
    readonly earlierTurns: Effect.Effect<boolean> | undefined
    keep(what: string, change: () => void): void
  } | undefined
  /** Whether the process's code has called `stop`: it ends after the current message. */
  protected stopsAfter = false
  #current: Envelope | undefined
  /** Number of the current message, unique on this node. Chains contain it, to tell a waiting handler from earlier ones. */
  #run = 0
  /** Number of calls for which its handlers wait. */
  #outgoing = 0
  /** Fiber of the current handler, if that needs one. */
  #fiber: Fiber.Fiber<unknown, unknown> | undefined
  #queue: Array<Envelope> | undefined
  #concurrent: Concurrent | undefined
  #whenIdle: (() => void) | undefined

  get status(): ProcessStatus {
    return this.#status
  }

  /** Changes the status. A transition that `status.ts` does not allow is reported and ignored. */
  protected become(status: ProcessStatus): void {
    if (mayBecome(this.#status, status)) this.#status = status
    else Effect.runFork(fault(`"${this.name}" of "${this.sworm}" is ${this.#status}, and can't become ${status}`))
  }

  /** Identifies the process in chains; the same on every node. */
  abstract get key(): string
  protected abstract readonly timings: Timings
  abstract readonly workload: Workload
  abstract nowMs(): number
  /** The time that the snapshot store took for the last snapshot. */
  protected abstract readonly storeMs: number
  /** Calls the handler. Returns an exit if the handler is synchronous, otherwise the effect to run. */
  protected abstract invoke(envelope: Envelope): Effect.Effect<unknown, unknown>
  /** Whether a probation has taken this send, to deliver or answer it later. */
  protected abstract holdsBack(envelope: Envelope): boolean
  protected abstract touch(): void
  protected abstract wake(): void
  protected abstract stopped(): void
  /** Stores the end of a durable name; `undefined` for others. */
  protected abstract awaitEnd(): Effect.Effect<boolean> | undefined
  /** `envelope`: the message whose handler has died. */
  protected abstract crash(exit: Failed, envelope?: Envelope): void
  /** Ends the turn of a message; returns its reply if it has nothing to store. */
  protected abstract endTurn(
    envelope: Envelope,
    exit: Exit.Exit<unknown, unknown>
  ): Exit.Exit<unknown, unknown> | undefined
  /** Whether a message that only reads can be answered now, without waiting for a snapshot. */
  protected abstract readonly isReadable: boolean
  /** The reply to all messages while the process pauses after too many crashes. */
  protected abstract readonly refusal: Exit.Exit<never, CallError> | undefined
  /** The views of the state that are followed; `undefined` if there are none. */
  protected published: PublishedViews | undefined
  /** Answers with a stream of a view, which neither waits for other messages nor wakes the process. */
  protected abstract show(envelope: Envelope, view: StateView): void
  /** Called after each message while there are followers. */
  protected abstract publishHandled(): void
  /** Delays replies until the state is replicated; `undefined` without snapshots. */
  protected abstract readonly beforeAnswer: BeforeAnswer | undefined

  /**
   * Returns the chain for a call made on this fiber; `undefined` unless it is the fiber of a handler. A fiber that a
   * handler has forked may call the handler's own process: the handler does not wait for it, so there is no deadlock.
   */
  chainOn(fiber: Fiber.Fiber<unknown, unknown>): ReadonlyArray<string> | undefined {
    if (this.#fiber === fiber && this.#current !== undefined) return this.#chain(this.#current, this.#run)
    for (const [envelope, nested] of this.#concurrent?.nested ?? []) {
      if (nested.fiber === fiber) return this.#chain(envelope, nested.run)
    }
    return undefined
  }

  #chain({ chain }: Envelope, run: number): ReadonlyArray<string> {
    return [...chain.slice(1 - MAX_CHAIN), `${this.key}\n${run}`]
  }

  /** Counts a call for which a handler waits. Only while there is one can an incoming call close a cycle. */
  calling<A, E>(call: Effect.Effect<A, E>): Effect.Effect<A, E> {
    return Effect.suspend(() => {
      this.#outgoing++
      return Effect.ensuring(call, Effect.sync(() => void this.#outgoing--))
    })
  }

  get waitingFor(): WaitingProcess | undefined {
    return this.#waitingFor
  }

  waitFor(process: WaitingProcess | undefined): void {
    this.#waitingFor = process
  }

  get waiting(): number {
    return this.#queue?.length ?? 0
  }

  get atHand(): Envelope | undefined {
    return this.#current
  }

  /** Whether no message is being handled, or waits for its commit. */
  get isFree(): boolean {
    return this.#mayBegin(undefined)
  }

  #mayBegin(next: Envelope | undefined): boolean {
    const concurrent = this.#concurrent
    if (this.#current !== undefined || concurrent === undefined) return this.#current === undefined
    return (concurrent.nested?.size ?? 0) === 0 && (concurrent.held === 0 || (next !== undefined && this.#shares(next)))
  }

  /** Whether the turn of a message may share a commit with those before and after it. */
  #shares({ message }: Envelope): boolean {
    const { mailboxCapacity, snapshot } = this.options
    return (snapshot?.groupCommit === true || message.isOfSends === true) && !message.isStream && !this.stopsAfter &&
      (this.#concurrent?.held ?? 0) < mailboxCapacity
  }

  /** Waits for the turns before the present one, and returns whether they are stored; `undefined` if no reply is held. */
  get heldTurns(): Effect.Effect<boolean> | undefined {
    return (this.#concurrent?.held ?? 0) === 0 ? undefined : this.snapshots?.earlierTurns
  }

  /** Clears a pending `stop` or crash before a restart. */
  protected forgetEnds(): void {
    this.stopsAfter = false
    this.#takeCrash()
  }

  /** Returns and clears the pending crash of a reentrant call. */
  #takeCrash(): Failed | undefined {
    const concurrent = this.#concurrent
    if (concurrent === undefined) return undefined
    const { crashAfter } = concurrent
    concurrent.crashAfter = undefined
    return crashAfter
  }

  /** Ends the process normally after the current message. */
  protected stopSoon(): void {
    this.stopsAfter = true
    if (this.isFree) this.pump()
  }

  /** Handles a message immediately if the process is idle; otherwise queues it, or refuses it with an error. */
  receive(envelope: Envelope): void {
    if (envelope.message.isOfSends === true && this.holdsBack(envelope)) return
    if (envelope.message.untimed! > 0) envelope.message.untimed!--
    else this.#time(envelope)
    if (this.guard !== undefined && !this.guard(envelope)) return this.#refuse(envelope)
    if (isRead(envelope)) {
      if (envelope.message.view !== undefined) return this.show(envelope, envelope.message.view)
      const isServing = this.status === "running" && !this.stopsAfter
      if (isServing && (this.isReadable || this.#isCycle(envelope))) return this.#read(envelope)
    }
    if (this.status === "running" && this.#mayBegin(this.#queue?.[0] ?? envelope)) {
      if (depth < MAX_DEPTH && this.waiting === 0 && !isRead(envelope)) return this.#handle(envelope)
      // the first queued message is about to begin
      this.#enqueue(envelope, 1)
      // this message has had its turn at the pacer, and passes it on: pacing alone must not fill a mailbox
      if (this.#concurrent?.isPaced === true && depth < MAX_DEPTH && !this.stopsAfter) this.#next()
      queueMicrotask(() => this.pump())
      return
    }
    if (this.status === "closed") return envelope.answer(callError(this, "Stopped", ""))
    const { refusal } = this
    if (refusal !== undefined) return envelope.answer(refusal)
    if (this.#isCycle(envelope)) {
      // a reentrant call would commit half of a send
      const isReentrant = this.options.reentrant && this.#current?.message.isOfSends !== true
      if (isReentrant && this.isResident) return this.#handleNested(envelope)
      const how = "fork the call, use cast, or declare its type `reentrant`"
      return envelope.answer(callError(this, "Reentrant", `it waits for its own caller: ${how}`))
    }
    this.#enqueue(envelope)
    if (this.status === "passive" && this.waiting > 0) this.wake()
  }

  #refuse(envelope: Envelope): void {
    envelope.answer(callError(this, "Stopped", this.isDraining ? DRAINING : FENCED))
  }

  /** Begins to time a call, or the message of a timer. Casts are not timed: they may queue for long by design. */
  #time(envelope: Envelope): void {
    const { isAnswered, message, timer, timing, waitedMs = 0 } = envelope
    if ((isAnswered === false && timer === undefined) || timing !== undefined) return
    envelope.timing = this.timings.begin(message, waitedMs, timer !== undefined)
  }

  #timed(envelope: Envelope, timing: Timing): void {
    this.timings.end(
      timing,
      { sworm: this.sworm, type: envelope.message.type, name: this.name },
      envelope.message,
      this.storeMs
    )
  }

  #enqueue(envelope: Envelope, extraRoom = 0): void {
    const queue = this.#queue ??= []
    if (queue.length >= this.options.mailboxCapacity + extraRoom) {
      if (envelope.isAnswered !== false) this.timings.refused(this.sworm, envelope.message, envelope.timing)
      return envelope.answer(callError(this, "MailboxFull", `${queue.length} messages wait already`))
    }
    if (!((this.#concurrent ??= new Concurrent()).shedding ??= new Shedding(this)).admits(envelope)) {
      return this.timings.refused(this.sworm, envelope.message, envelope.timing)
    }
    queue.push(envelope)
    envelope.from?.waitFor(this)
  }

  /** Whether this process waits, directly or through others, for the process that calls it. */
  #isCycle({ chain, from }: Envelope): boolean {
    if (chain.length > 0 && this.#outgoing > 0 && this.#isIn(chain)) return true
    if (from === undefined) return false
    // two calls with separate chains can also close a cycle; that is detected only among processes of this node
    let at = this.#waitingFor
    for (let hops = 0; at !== undefined && hops < 64; hops++) {
      if (at === from) return true
      at = at.waitingFor
    }
    return false
  }

  /** Whether the chain contains a message that is being handled here. An earlier message of this process doesn't wait. */
  #isIn(chain: ReadonlyArray<string>): boolean {
    const { key } = this
    if (this.#current !== undefined && chain.includes(`${key}\n${this.#run}`)) return true
    for (const { run } of this.#concurrent?.nested?.values() ?? []) if (chain.includes(`${key}\n${run}`)) return true
    return false
  }

  /**
   * Called when the sender stops waiting. Interrupts the handler if it has started; that still sends a reply. Otherwise
   * removes the message from the queue, and returns `true`.
   */
  cancel(envelope: Envelope): boolean {
    const fiber = this.#current === envelope
      ? this.#fiber
      : this.#concurrent?.nested?.get(envelope)?.fiber ?? this.#concurrent?.reads?.get(envelope)
    // a send whose handler outlasts the timeout of its delivery would never end otherwise
    if (envelope.message.isOfSends !== true) fiber?.interruptUnsafe()
    const at = fiber === undefined ? this.#queue?.indexOf(envelope) ?? -1 : -1
    if (at < 0) return false
    this.#queue!.splice(at, 1)
    if (envelope.timing !== undefined) this.#timed(envelope, envelope.timing)
    if (envelope.from?.waitingFor === this) envelope.from.waitFor(undefined)
    return true
  }

  /** First step of each handler's fiber: records the fiber in its mailbox. One shared effect saves a closure per message. */
  static readonly #first: Effect.Effect<unknown, unknown> = Effect.withFiber((own) => {
    nextMailbox!.#fiber = own
    return nextEffect
  })

  #handle(envelope: Envelope): void {
    this.#current = envelope
    this.#run = ++lastRun
    if (envelope.timing !== undefined) envelope.timing.beganMs = this.timings.nowMs
    this.touch()
    depth++
    try {
      const beganMs = this.workload.pacer.begin()
      const effect = envelope.span === undefined ? this.invoke(envelope) : this.#traced(envelope, envelope.span)
      const fiber = isOver(effect) ? undefined : this.#fork(effect)
      if (beganMs !== UNMEASURED) this.workload.ran(beganMs, this, envelope.message.tag)
      const exit = fiber === undefined ? effect as Exit.Exit<unknown, unknown> : fiber.pollUnsafe()
      if (exit !== undefined) return this.#handled(envelope, exit)
      envelope.from?.waitFor(this)
      this.#await(envelope, fiber!, this.#handled)
    } catch (defect) {
      this.#handled(envelope, Exit.die(defect))
    } finally {
      depth--
    }
  }

  #fork(effect: Effect.Effect<unknown, unknown>): Fiber.Fiber<unknown, unknown> {
    nextMailbox = this
    nextEffect = effect
    return Effect.runForkWith(this.context!)(Mailbox.#first)
  }

  /** Calls `ended` when a handler has ended that waits for something. */
  #await(
    envelope: Envelope,
    fiber: Fiber.Fiber<unknown, unknown>,
    ended: (this: Mailbox, envelope: Envelope, exit: Exit.Exit<unknown, unknown>) => void
  ): void {
    const { workload } = this
    workload.pacer.suspended(envelope.message)
    fiber.addObserver((exit) => {
      if (!isInterrupted(exit)) {
        workload.pacer.resumed(envelope.message)
        workload.resumed(this, envelope.message.tag)
      }
      this.#answerLater(() => ended.call(this, envelope, exit))
    })
  }

  #traced(envelope: Envelope, span: Tracer.AnySpan): Effect.Effect<unknown, unknown> {
    const isAnswered = envelope.isAnswered !== false
    return handling(this, envelope.message, { span, isAnswered }, () => this.invoke(envelope))
  }

  /** Handles a message that only reads. It neither waits for others nor delays them. */
  #read(envelope: Envelope): void {
    const reads = (this.#concurrent ??= new Concurrent()).reads ??= new Map()
    if (reads.size >= this.options.mailboxCapacity) {
      return envelope.answer(callError(this, "MailboxFull", `${reads.size} messages read already`))
    }
    if (depth >= MAX_DEPTH) return queueMicrotask(() => this.receive(envelope))
    if (envelope.timing !== undefined) envelope.timing.beganMs = this.timings.nowMs
    this.touch()
    depth++
    try {
      const beganMs = this.workload.pacer.begin()
      const effect = envelope.span === undefined ? this.invoke(envelope) : this.#traced(envelope, envelope.span)
      const fiber = isOver(effect) ? undefined : Effect.runForkWith(this.context!)(effect)
      if (beganMs !== UNMEASURED) this.workload.ran(beganMs, this, envelope.message.tag)
      const exit = fiber === undefined ? effect as Exit.Exit<unknown, unknown> : fiber.pollUnsafe()
      if (exit !== undefined) return this.#hasRead(envelope, exit)
      reads.set(envelope, fiber!)
      this.#await(envelope, fiber!, this.#hasRead)
    } catch (defect) {
      this.#hasRead(envelope, Exit.die(defect))
    } finally {
      depth--
    }
  }

  #hasRead(envelope: Envelope, exit: Exit.Exit<unknown, unknown>): void {
    this.#concurrent!.reads!.delete(envelope)
    if (envelope.timing !== undefined) this.#timed(envelope, envelope.timing)
    // it has changed nothing, so its sender may repeat it elsewhere
    const isCut = exit._tag === "Failure" && Cause.hasInterruptsOnly(exit.cause)
    envelope.answer(isCut ? callError(this, "Stopped", "Superseded") : this.#answerOf(envelope, exit))
  }

  /** Answers the queued messages that only read, and have waited for a first snapshot, beside the current message. */
  protected readQueued(): void {
    if (this.status !== "running" || this.isFree || this.guard?.() === false) return
    for (const envelope of this.queued.filter(isRead)) {
      if (this.cancel(envelope)) this.#read(envelope)
    }
  }

  /** Handles a reentrant call while the handler that waits for its sender is suspended. */
  #handleNested(envelope: Envelope): void {
    const nested = (this.#concurrent ??= new Concurrent()).nested ??= new Map()
    if (nested.size >= this.options.mailboxCapacity) {
      return envelope.answer(callError(this, "MailboxFull", `${nested.size} calls of its own are under way`))
    }
    if (depth >= MAX_DEPTH) {
      return queueMicrotask(() =>
        !this.isResident ? envelope.answer(callError(this, "Stopped", "")) : this.#handleNested(envelope)
      )
    }
    depth++
    if (envelope.timing !== undefined) envelope.timing.beganMs = this.timings.nowMs
    try {
      const { span } = envelope
      const effect = span === undefined ? Effect.suspend(() => this.invoke(envelope)) : this.#traced(envelope, span)
      const fiber = Effect.runForkWith(this.context!)(Effect.withFiber((own) => {
        nested.set(envelope, { run: ++lastRun, fiber: own })
        return effect
      }))
      const exit = fiber.pollUnsafe()
      if (exit !== undefined) return this.#handledNested(envelope, exit)
      this.#await(envelope, fiber, this.#handledNested)
    } finally {
      depth--
    }
  }

  #handledNested(envelope: Envelope, exit: Exit.Exit<unknown, unknown>): void {
    const { timing } = envelope
    if (timing !== undefined && this.beforeAnswer !== undefined) timing.handledMs = this.timings.nowMs
    const uncommitted = this.#uncommitted(envelope, exit) ??
      (crashOf(exit) ?? (isInterrupted(exit) && envelope.turn === undefined ? exit : undefined))
    if (uncommitted !== undefined) return this.#finishNested(envelope, uncommitted)
    for (const turn of this.turns) turn.advance()
    const waits = this.beforeAnswer?.(envelope, exit, (late) => this.#finishNested(envelope, late)) !== undefined
    if (!waits) this.#finishNested(envelope, exit)
    else if (timing !== undefined) this.timings.awaitsSnapshot(timing)
  }

  #finishNested(envelope: Envelope, exit: Exit.Exit<unknown, unknown>): void {
    const concurrent = this.#concurrent!
    concurrent.nested!.delete(envelope)
    // a reentrant call that dies crashes the process too, after the waiting handler has been interrupted
    const isLast = this.#current === undefined
    if (!isLast) concurrent.crashAfter ??= crashOf(exit)
    this.#answer(envelope, exit, isLast ? crashOf(exit) : undefined)
    if (concurrent.crashAfter !== undefined) this.#fiber?.interruptUnsafe()
    if (this.published !== undefined) this.publishHandled()
    if (this.isFree || this.status === "running") this.#whenIdle?.()
    this.pump()
  }

  /** Sends a reply from a fiber's observer. It resumes the caller, whose end may be the next reply: see `MAX_DEPTH`. */
  #answerLater(answer: () => void): void {
    if (depth >= MAX_DEPTH) return queueMicrotask(() => this.#answerLater(answer))
    depth++
    try {
      answer()
    } catch (error) {
      // an exception that leaves an observer would end the program
      Effect.runFork(Effect.logError(`The answer of "${this.name}" could not be given`, error))
    } finally {
      depth--
    }
  }

  /** Converts the exit of a handler to the reply for its sender. */
  #answerOf(envelope: Envelope, exit: Exit.Exit<unknown, unknown>): Exit.Exit<unknown, unknown> {
    if (exit._tag === "Success") return exit
    const hasDied = Cause.hasDies(exit.cause)
    if (!hasDied && Cause.hasFails(exit.cause)) return exitForCaller(exit)
    const isOfTimer = envelope.timer !== undefined
    if (envelope.isAnswered !== false || isOfTimer) this.timings.failed(this.sworm, envelope.message, isOfTimer)
    if (hasDied) return callError(this, "Crashed", describe(exit))
    const isRunning = this.status === "running" || this.status === "frozen"
    return callError(this, isRunning ? "Timeout" : "OutcomeUnknown", "it was interrupted")
  }

  /**
   * Replies to the sender. A crash or `stop` is carried out first: the sender may call again synchronously, and that call
   * must not see the state that the process is about to lose.
   */
  #answer(envelope: Envelope, exit: Exit.Exit<unknown, unknown>, crash: Failed | undefined): void {
    envelope.from?.waitFor(undefined)
    if (envelope.timing !== undefined) this.#timed(envelope, envelope.timing)
    const reply = this.#answerOf(envelope, exit)
    if (crash !== undefined && this.status !== "closed" && this.status !== "restarting") this.crash(crash, envelope)
    else if (this.stopsAfter && this.status === "running" && this.isFree) {
      this.stopped()
      const kept = this.awaitEnd()
      if (kept !== undefined) return this.#answerAfter(kept, envelope, reply)
    }
    envelope.answer(reply)
  }

  /** Replies once the end is stored: the caller of a room that closes relies on finding it closed. */
  #answerAfter(kept: Effect.Effect<boolean>, envelope: Envelope, reply: Exit.Exit<unknown, unknown>): void {
    Effect.runFork(kept).addObserver((exit) => {
      const isKept = exit._tag === "Success" && exit.value
      envelope.answer(isKept ? reply : callError(this, "OutcomeUnknown", "it has ended, but that is not stored"))
    })
  }

  #handled(envelope: Envelope, exit: Exit.Exit<unknown, unknown>): void {
    this.#fiber = undefined
    if (envelope.turn !== undefined || envelope.firing !== undefined) {
      const uncommitted = this.#uncommitted(envelope, exit)
      if (uncommitted !== undefined) return this.#finish(envelope, uncommitted)
    }
    if (this.beforeAnswer !== undefined && this.#waits(this.beforeAnswer, envelope, exit)) return
    this.#finish(envelope, exit)
  }

  /** Ends a turn; returns its reply if it commits nothing. A reentrant call that has died has left half of its changes. */
  #uncommitted(envelope: Envelope, exit: Exit.Exit<unknown, unknown>): Exit.Exit<unknown, unknown> | undefined {
    if (envelope.turn === undefined && envelope.firing === undefined) return undefined
    const crash = this.#concurrent?.crashAfter
    return this.endTurn(envelope, crash ?? exit) ?? crash
  }

  /** The messages that are being handled, the outermost first. */
  get handled(): ReadonlyArray<Envelope> {
    return [...this.#current === undefined ? [] : [this.#current], ...this.#concurrent?.nested?.keys() ?? []]
  }

  protected get turns(): ReadonlyArray<Turn> {
    return this.handled.flatMap(({ turn }) => turn ?? [])
  }

  /** Makes a change for the code of a turn, or for code outside any: then it outlasts the turns that are undone. */
  changeFor(own: Turn | undefined, what: string, change: () => void): void {
    if (own?.isVoid === true) return
    const turns = this.isFree ? [] : this.turns
    if (own === undefined || !turns.includes(own)) { for (const turn of turns) turn.keep(what, change) }
    if (own === undefined) this.snapshots?.keep(what, change)
    change()
  }

  /** A method of its own, so that only processes with snapshots allocate the closure. */
  #waits(beforeAnswer: BeforeAnswer, envelope: Envelope, exit: Exit.Exit<unknown, unknown>): boolean {
    const { timing } = envelope
    if (timing !== undefined) timing.handledMs = this.timings.nowMs
    const waits = beforeAnswer(envelope, exit, (late) => this.#finish(envelope, late))
    if (waits === undefined) return false
    if (timing !== undefined) this.timings.awaitsSnapshot(timing)
    // the message of a timer stays at hand, so that the timer doesn't fire again
    const isHeld = waits === "shareable" && this.#current === envelope && this.#shares(envelope) &&
      envelope.timer === undefined && (this.#concurrent?.nested?.size ?? 0) === 0
    if (isHeld) {
      envelope.isHeld = true
      ;(this.#concurrent ??= new Concurrent()).held++
      this.#current = undefined
      this.pump()
    }
    return true
  }

  #finish(envelope: Envelope, exit: Exit.Exit<unknown, unknown>): void {
    if (envelope.isHeld === true) this.#concurrent!.held--
    else this.#current = undefined
    envelope.isHeld &&= false
    const pending = this.#takeCrash()
    const crash = crashOf(exit) ?? pending
    if (this.published !== undefined && crash === undefined) this.publishHandled()
    this.#answer(envelope, exit, crash)
    if (this.isFree || this.status === "running") this.#whenIdle?.()
    this.pump()
  }

  protected pump(): void {
    while (this.status === "running" && this.#mayBegin(this.#queue?.[0])) {
      if (this.stopsAfter) return this.stopped()
      const concurrent = this.#concurrent
      if (concurrent === undefined) return
      if (this.waiting === 0) return void (concurrent.shedding = undefined)
      if (depth >= MAX_DEPTH) return queueMicrotask(() => this.pump())
      if (this.workload.pacer.isBusy) return this.#pumpInTurn(concurrent)
      this.#next()
    }
  }

  #pumpInTurn(concurrent: Concurrent): void {
    if (concurrent.isPaced) return
    concurrent.isPaced = true
    const run = (): void => {
      concurrent.isPaced = false
      this.pump()
    }
    this.workload.pacer.admitted.add({ run })
  }

  /** Begins the first queued message. */
  #next(): void {
    const envelope = this.status === "running" && this.#mayBegin(this.#queue?.[0]) ? this.#queue?.shift() : undefined
    if (envelope === undefined) return
    if (this.guard !== undefined && !this.guard(envelope)) this.#refuse(envelope)
    else if (isRead(envelope) && this.isReadable) this.#read(envelope)
    else if (isRead(envelope) && envelope.hasWaitedForStore !== true) this.#storeFor(envelope)
    else this.#handle(envelope)
    this.#concurrent!.shedding?.served()
  }

  /** Stores the state in an empty turn, so that a slow read doesn't become that turn, and hold up the mailbox. */
  #storeFor(read: Envelope): void {
    read.hasWaitedForStore = true
    this.#queue!.unshift(read)
    const answer: Envelope["answer"] = (exit) =>
      void (exit._tag === "Failure" && this.cancel(read) && read.answer(exit))
    this.#handle({
      message: OwnTurn,
      payload: () => Exit.void,
      from: undefined,
      chain: NO_CHAIN,
      answer,
      forward: read.forward
    })
  }

  /** The queued messages, in order. */
  get queued(): ReadonlyArray<Envelope> {
    return this.#queue ?? []
  }

  /** Removes and returns the queued messages. The caller must answer or forward each of them. */
  takeWaiting(): Array<Envelope> {
    const waiting = this.#queue ?? []
    this.#queue = undefined
    for (const { from } of waiting) from?.waitFor(undefined)
    return waiting
  }

  /** Completes when no message is being handled, or when the process has restarted and serves again. */
  protected idle(): Effect.Effect<void> {
    return Effect.callback<void>((resume) => {
      if (this.isFree) return resume(Effect.void)
      this.#whenIdle = () => {
        this.#whenIdle = undefined
        resume(Effect.void)
      }
      return Effect.sync(() => {
        this.#whenIdle = undefined
      })
    })
  }

  /** The fibers of all running handlers. */
  protected handlers(): Array<Fiber.Fiber<unknown, unknown>> {
    const { nested, reads } = this.#concurrent ?? {}
    const fibers = nested === undefined ? [] : Array.from(nested.values(), ({ fiber }) => fiber)
    if (this.#fiber !== undefined) fibers.push(this.#fiber)
    if (reads !== undefined) fibers.push(...reads.values())
    return fibers
  }
}

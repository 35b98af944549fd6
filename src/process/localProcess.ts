/**
 * A process on this node: its identity, its state, and its life cycle, whose transitions are in `status.ts`. All else is done
 * by its parts. They are created on first use, and no fiber waits for messages, so an idle process is small.
 *
 * `code.start` runs the user's `init`. Once the claim is written, `serve` lets the process handle messages, until `close`
 * ends it. After `idleTimeout`, `passivate` releases its resources and keeps its state; the next message wakes it. For a
 * move, `freeze` stops it here, and a copy at the target continues with its state.
 */
import { Effect, Exit, type Fiber, type Ref } from "effect"
import type { FencingToken, StopReason } from "../Process.ts"
import type { ProcessRef } from "../SwormError.ts"
import type { Hosted, HostedType, ResolvedProcessOptions } from "../model/hosted/hosted.ts"
import { agendaOf } from "./image/image.ts"
import type { Change } from "../protocol/rules/claimExtras.ts"
import type { Spec } from "../protocol/rules/claims.ts"
import { withContinuityOf } from "../util/continuityOf.ts"
import { fault } from "../util/log.ts"
import { admit } from "./admission.ts"
import { Arrival, type Late } from "./arrival.ts"
import type { Probation } from "./attempts.ts"
import { OwnEnd } from "./ending.ts"
import { callError, type Envelope, type Failed } from "./envelope.ts"
import { Followers } from "./followers.ts"
import { ProcessHandlers } from "./handlers.ts"
import type { SpilledAnswers } from "./keyedCalls.ts"
import { noteClosed, watchedState } from "./looseChanges.ts"
import { Mailbox } from "./mailbox.ts"
import { optionsFor } from "./options.ts"
import type { OwnerOf } from "./owner.ts"
import { recallOwnTurns } from "./ownTurns.ts"
import { ProcessCode } from "./processCode.ts"
import { ProcessSnapshots } from "./processSnapshots.ts"
import { Restarts } from "./restarts.ts"
import { ProcessSelf, ReadingSelf } from "./self.ts"
import { spilledAnswersOf } from "./spilledAnswers.ts"
import { mayBecome, type ProcessStatus } from "./status.ts"
import { ProcessTimers } from "./timers/api.ts"
import { Timetable } from "./timers/timetable.ts"
import { WaitGraph } from "./waitGraph.ts"
import type { Workload } from "./workload.ts"

export type ProcessOwner = OwnerOf<LocalProcess>

/** The parts that most processes never need, and which therefore share one field. */
class RareParts {
  mailbox: Mailbox | undefined
  waits: WaitGraph | undefined
  restarts: Restarts<LocalProcess> | undefined
  ending: OwnEnd<LocalProcess> | undefined
  arrival: Arrival | undefined
  followers: Followers | undefined
  probation: Probation | undefined
  /** Changes that `init` has made to the claim before that exists. */
  early: Array<Change> | undefined
}

const NO_PARTS = new RareParts()
const NONE: ReadonlyArray<never> = []

export class LocalProcess {
  readonly owner: ProcessOwner
  readonly hosted: Hosted
  readonly type: HostedType
  readonly options: ResolvedProcessOptions
  readonly name: string
  /** The same object as in the claim. */
  readonly spec: Spec
  readonly code: ProcessCode = new ProcessCode(this)
  /** `undefined` without the option `snapshot`. */
  readonly snapshots: ProcessSnapshots | undefined
  readonly #guard: (() => boolean) | undefined
  #status: ProcessStatus = "starting"
  #epoch: number
  #state: Ref.Ref<unknown> | undefined
  /** The state until `state` is first read. Many processes never get a message, and need no `Ref`. */
  #firstState: unknown
  #isUsed = false
  #self: ProcessSelf | undefined
  #handlers: ProcessHandlers | undefined
  #existing = NO_PARTS

  constructor(owner: ProcessOwner, hosted: Hosted, type: HostedType, name: string, spec: Spec, epoch: number) {
    this.owner = owner
    this.hosted = hosted
    this.type = type
    this.options = optionsFor(type.options, spec.options, hosted.durable)
    this.name = name
    this.spec = spec
    this.#epoch = epoch
    this.#guard = owner.guard?.(hosted)
    const plan = type.hasState || type.hasKeys === true ? this.options.snapshot : undefined
    this.snapshots = plan === undefined ? undefined : new ProcessSnapshots(plan, this, owner.storage!)
  }

  // ---- parts

  /** The rare parts that it has so far, for questions that should create none. */
  get existing(): Readonly<RareParts> {
    return this.#existing
  }

  get #rare(): RareParts {
    return this.#existing === NO_PARTS ? this.#existing = new RareParts() : this.#existing
  }

  get handlers(): ProcessHandlers {
    return this.#handlers ??= new ProcessHandlers(this)
  }

  get mailbox(): Mailbox {
    return this.#rare.mailbox ??= new Mailbox(this)
  }

  get waits(): WaitGraph {
    return this.#rare.waits ??= new WaitGraph(this)
  }

  get restarts(): Restarts<LocalProcess> {
    return this.#rare.restarts ??= new Restarts<LocalProcess>(this)
  }

  get ending(): OwnEnd<LocalProcess> {
    return this.#rare.ending ??= new OwnEnd<LocalProcess>(this)
  }

  get arrival(): Arrival {
    return this.#rare.arrival ??= new Arrival(this)
  }

  get followers(): Followers {
    return this.#rare.followers ??= new Followers(this)
  }

  get timetable(): Timetable<LocalProcess> {
    return new Timetable<LocalProcess>(this)
  }

  get self(): ProcessSelf {
    return this.#self ??= new ProcessSelf(this)
  }

  readingSelf(state: Ref.Ref<unknown>): ReadingSelf {
    return new ReadingSelf(this, state, new ProcessTimers(this, true))
  }

  get timers(): ProcessTimers {
    return new ProcessTimers(this)
  }

  get spilledAnswers(): SpilledAnswers | undefined {
    return spilledAnswersOf(this)
  }

  /** Set while it is watched after a takeover. */
  get probation(): Probation | undefined {
    if (this.#existing.probation?.isOver === true) this.#rare.probation = undefined
    return this.#existing.probation
  }

  changeEarly(change: Change): void {
    ;(this.#rare.early ??= []).push(change)
  }

  /** Returns and clears the changes made during `init`, for the claim that is being written. */
  takeEarly(): ReadonlyArray<Change> {
    const early = this.#existing.early ?? NONE
    if (early.length > 0) this.#rare.early = undefined
    return early
  }

  // ---- identity and state

  get sworm(): string {
    return this.hosted.id
  }

  get epoch(): number {
    return this.#epoch
  }

  /** Continues under a higher epoch; the snapshot is replicated again under it. */
  rise(epoch: number): void {
    if (epoch !== this.epoch) this.snapshots?.expire()
    this.#epoch = epoch
  }

  get node(): string {
    return this.owner.node.id
  }

  /** Identifies the process in chains; the same on every node. */
  get key(): string {
    return `${this.hosted.id}\n${this.name}`
  }

  get ref(): ProcessRef {
    const { epoch, name, node, sworm } = this
    return { sworm, name, node, epoch }
  }

  get token(): FencingToken {
    return withContinuityOf(this, { epoch: this.epoch, node: this.owner.node.id, boot: this.owner.node.boot })
  }

  get continuity(): number | undefined {
    return this.owner.continuityOf?.(this)
  }

  overtake(stored: FencingToken): Effect.Effect<boolean> {
    return this.owner.overtake?.(this, stored) ?? Exit.succeed(false)
  }

  get state(): Ref.Ref<unknown> {
    if (this.#state === undefined) {
      this.#state = watchedState(this, this.#firstState)
      this.#firstState = undefined
    }
    return this.#state
  }

  /** Sets the state of a start. It gets a new `Ref`, which code of an earlier start can't change. */
  beginWith(state: unknown): void {
    this.#state = undefined
    this.#firstState = state
  }

  /** Called when a new image is stored. */
  stored(): void {
    if (this.isAtomic) {
      this.#existing.followers?.publish()
      if (this.waiting > 0) this.mailbox.readQueued()
      this.timetable.stored()
      this.owner.sends?.stored(this)
    }
    this.probation?.stored()
  }

  // ---- its node

  get workload(): Workload {
    return this.owner.workload
  }

  nowMs(): number {
    return this.owner.nowMs()
  }

  wallMs(): number {
    return this.owner.wallMs()
  }

  remembers(): void {
    this.owner.remembers?.(this)
  }

  warn(text: string, kind: string): void {
    this.owner.warn(text, kind)
  }

  // ---- status

  get status(): ProcessStatus {
    return this.#status
  }

  /** Changes the status. A transition that `status.ts` does not allow is reported and ignored. */
  become(status: ProcessStatus): void {
    if (mayBecome(this.#status, status)) this.#status = status
    else Effect.runFork(fault(`"${this.name}" of "${this.sworm}" is ${this.#status}, and can't become ${status}`))
  }

  get isServing(): boolean {
    return this.status === "running" || this.status === "passive" || this.status === "waking"
  }

  get isFrozen(): boolean {
    return this.status === "frozen"
  }

  /** Whether it is in a status from which it can be moved. */
  get isMovable(): boolean {
    return this.status === "running" || this.status === "passive" || this.isPaused
  }

  /** Whether a moved process has yet to start: none of its code has seen its state on this node. */
  get isYetToStart(): boolean {
    return this.status === "waking" && this.late !== undefined
  }

  get late(): Late | undefined {
    return this.#existing.arrival?.late
  }

  /** Whether each of its turns is stored before it is answered. */
  get isAtomic(): boolean {
    return this.snapshots?.isEachCall === true
  }

  get hasRun(): boolean {
    return this.code.hasRun
  }

  /** Whether it refuses messages after too many crashes. */
  get isPaused(): boolean {
    return this.#existing.restarts?.refusal !== undefined
  }

  /** Whether it ends after the current message. */
  get isStopDue(): boolean {
    return this.#existing.ending?.isDue === true
  }

  get isDraining(): boolean {
    return this.#existing.ending?.isDraining === true
  }

  /** Whether the process's code has called `stop`: it ends before it is moved. */
  get isEnding(): boolean {
    return this.isStopDue || this.#existing.ending?.isCommitting === true
  }

  get isFollowed(): boolean {
    return this.#existing.followers?.hasAny === true
  }

  // ---- messages

  /** Whether no message is being handled, or waits for its commit. */
  get isFree(): boolean {
    return this.#handlers?.mayBegin(undefined) !== false
  }

  get atHand(): Envelope | undefined {
    return this.#handlers?.atHand
  }

  get handlerFibers(): ReadonlyArray<Fiber.Fiber<unknown, unknown>> {
    return this.#handlers?.fibers() ?? NONE
  }

  get queued(): ReadonlyArray<Envelope> {
    return this.#existing.mailbox?.queued ?? NONE
  }

  get waiting(): number {
    return this.queued.length
  }

  /** Whether neither its own end nor a lost quorum keeps it from handling a message. */
  mayHandle(envelope?: Envelope): boolean {
    return this.#existing.ending?.admits(envelope) !== false && this.#guard?.() !== false
  }

  receive(envelope: Envelope): void {
    admit(this, envelope)
  }

  /** Interrupts the handler of a message whose sender has left, or removes it from the mailbox and returns `true`. */
  cancel(envelope: Envelope): boolean {
    return this.#handlers?.interrupt(envelope) !== true && this.#existing.mailbox?.remove(envelope) === true
  }

  /** Removes and returns the queued messages. The caller must answer or forward each of them. */
  takeWaiting(): Array<Envelope> {
    return this.#existing.mailbox?.takeAll() ?? []
  }

  pump(): void {
    if (this.#existing.mailbox !== undefined || this.isStopDue) this.mailbox.pump()
  }

  // ---- life cycle

  /** Handles messages from now on, queued ones first. During a restart or wake-up only the epoch is set. */
  serve(epoch: number): void {
    if (this.status === "restarting" || this.status === "waking") this.rise(epoch)
    else if (this.owner.admits?.(this, epoch) !== false) this.beginServing(epoch)
  }

  /** Like `serve`, without asking the node; also completes a restart or wake-up. */
  beginServing(epoch: number): void {
    if (this.status === "closed") return
    const before = this.status
    this.rise(epoch)
    this.#existing.arrival?.serves(before === "prepared")
    const isFirst = before === "starting" || before === "prepared"
    const probation = isFirst ? this.owner.probationOf?.(this, before === "prepared") : undefined
    if (probation !== undefined) this.#rare.probation = probation
    if (this.late !== undefined) {
      if (before === "prepared") this.owner.arrived?.(this, "moved")
      // `acquire` may take long, and the source may be gone by then
      if (this.late.state !== undefined) this.snapshots?.cadence.serves()
      return this.restarts.wake()
    }
    // a process that was frozen while passive stays passive
    this.become(this.code.isResident ? "running" : "passive")
    if (!this.isAtomic || agendaOf(this)?.isStopping !== true) this.code.startRun()
    else if (this.spec.restart === "permanent" || !this.ending.staysForSends()) return this.ending.stop()
    this.#existing.followers?.publish()
    this.owner.serves(this, true)
    if (!isFirst) this.probation?.serves()
    this.snapshots?.cadence.serves()
    this.#keepResident()
    if (before === "starting") this.owner.arrived?.(this, "started")
    if (before === "prepared") this.owner.arrived?.(this, "moved")
    // `run` may have to act on a state that has come from another copy
    const isNews = this.isAtomic && this.snapshots?.isChangeDue === true && this.type.implementation?.run !== undefined
    if (this.status === "passive" && (this.waiting > 0 || this.timetable.isBusy || isNews)) return this.restarts.wake()
    this.pump()
  }

  /** Called when it no longer serves: timers and own turns leave the mailbox. */
  cease(): void {
    if (this.waiting > 0) this.timetable.recallTimerMessages()
    if (this.waiting > 0) recallOwnTurns(this)
    this.owner.serves(this, false)
    this.probation?.ceased()
  }

  crash(exit: Failed, envelope?: Envelope): void {
    this.restarts.afterCrash(exit, envelope)
  }

  touch(): void {
    this.#isUsed = true
    this.#keepResident()
  }

  /** Returns whether it has handled a message since the last call. */
  takeUse(): boolean {
    const isUsed = this.#isUsed
    this.#isUsed = false
    return isUsed
  }

  #keepResident(): void {
    if (this.options.idleTimeoutMs !== undefined || this.hosted.maxResident !== Infinity) this.owner.used(this)
  }

  /** Releases the process's resources and keeps its state; `false` if it is not idle. */
  passivate(): boolean {
    const isIdle = this.status === "running" && this.isFree && this.waiting === 0 && this.handlerFibers.length === 0
    if (!isIdle || this.code.hasReadStreams || this.timetable.isBusy) return false
    this.become("passive")
    Effect.runForkWith(this.type.context)(this.code.close("Idle"))
    return true
  }

  /** Stops handling messages; completes when the current one is answered. */
  freeze(): Effect.Effect<void> {
    return Effect.suspend(() => {
      this.freezeNow()
      if (this.freezesAtOnce) return Effect.void
      return Effect.flatMap(this.handlers.idle(), () => this.status === "running" ? Effect.void : this.code.stopRun())
    })
  }

  /** Stops handling messages, without waiting for the current one. */
  freezeNow(): void {
    if (this.status !== "running" && this.status !== "passive" && !this.isYetToStart) return
    this.become("frozen")
    this.snapshots?.settleAwaited(false)
    if (this.late !== undefined) this.#existing.restarts?.interrupt()
    this.cease()
  }

  /** Whether `freeze` has nothing to wait for: no handler and no `run` is active. */
  get freezesAtOnce(): boolean {
    return this.isFree && !this.hasRun
  }

  /** Whether `close` has nothing to wait for. */
  get endsAtOnce(): boolean {
    return this.code.endsAtOnce && (this.options.shutdownTimeoutMs === 0 || !this.#existing.restarts?.isOpening)
  }

  /**
   * Ends the process for good: interrupts its handlers, answers queued messages, and closes its scope. Completes when that is
   * done, or after the process's `shutdownTimeout` or the given limit. May be called again.
   */
  close(reason: StopReason): Effect.Effect<void> {
    return Effect.suspend(() => this.closeNow(reason))
  }

  /** Like `close`, but begins immediately and returns an exit if there is nothing to wait for. */
  closeNow(reason: StopReason, limitMs = Infinity): Effect.Effect<void> {
    if (this.status === "closed") return Effect.void
    this.become("closed")
    if (this.isAtomic) noteClosed(this, reason)
    this.snapshots?.giveUpAnswers()
    this.#existing.followers?.end(reason)
    this.cease()
    const started = this.#existing.restarts?.endStart(limitMs) ?? Effect.void
    const interrupted = this.code.interruptHandlers()
    for (const envelope of this.takeWaiting()) envelope.answer(callError(this, "Stopped", reason))
    const release = (): Effect.Effect<void> => this.code.closeNow(reason, limitMs)
    return Effect.flatMapEager(started, () => Effect.flatMapEager(interrupted, release))
  }
}

/**
 * The life cycle of a process on this node; `status.ts` has its states and transitions.
 *
 * Normal case: `start` runs the user's `init`. Once the claim is written, `serve` lets the process handle messages, until
 * `close` ends it. An idle process is this object and nothing else: no fiber waits for messages. After `idleTimeout`,
 * `passivate` releases its resources and keeps its state; the next message wakes it. For a move, `freeze` stops it here,
 * and a copy at the target continues with its state.
 *
 * Faults:
 * - A process that crashes restarts under a higher epoch, from its last snapshot or else its args. Beyond `restartLimit` it
 *   ends for good (`GivenUp`); with a durable name it keeps all it has, and refuses messages for a growing pause.
 * - A restart is abandoned if the process has lost its name meanwhile (`renew`).
 * - A moved process that fails to start here is moved again, to the source or a third node (`moveOn`).
 * - Finalizers get `shutdownTimeout`. Slower ones go on in the background, and nothing waits for them.
 *
 * Base classes: `Mailbox` queues messages, `Resident` runs the user's code, `Followable` shows the state to followers,
 * `Timed` sets timers, and `Arriving` is the target's side of a move.
 */
import { Effect, Exit, Fiber } from "effect"
import type { FencingToken, StopReason } from "../Process.ts"
import type { Spec, Timer } from "../protocol/rules/claims.ts"
import type { TimerList } from "../protocol/rules/timers.ts"
import { withContinuityOf } from "../util/continuityOf.ts"
import type { Hosted, HostedType } from "../hosted/hosted.ts"
import type { CollectingSelf } from "../hosted/collections.ts"
import type { CommittingSelf, LoggingSelf, LogParts } from "../hosted/ownCode.ts"
import { describe } from "../util/describe.ts"
import { Arriving } from "./arriving.ts"
import { type BeforeAnswer, callError, type Envelope } from "./envelope.ts"
import type { Failed } from "./mailbox.ts"
import { agendaOf, answersOf, capture, changeLedger, installAttachments, ledgerOf } from "../image/image.ts"
import type { OwnerOf } from "./owner.ts"
import { commitOwnTurn, recallOwnTurns } from "./ownTurns.ts"
import type { GivenState } from "./processCode.ts"
import { closedInTime } from "./resources.ts"
import { Restarts } from "./restarts.ts"
import { ProcessSnapshots } from "./processSnapshots.ts"
import type { Timings } from "./callLatency.ts"
import { emptied } from "../protocol/rules/sends.ts"
import type { Declared, SendOptions } from "../Sends.ts"
import { Turn } from "./turn.ts"
import type { CallError, ProcessRef } from "../SwormError.ts"
import type { Workload } from "./workload.ts"
import { attemptOfSend, type Probation } from "./attempts.ts"
import { beginTurn, endTurn } from "./turnBounds.ts"
import type { SpilledAnswers } from "./keyedCalls.ts"
import { ProcessEntries } from "./processEntries.ts"
import { spilledAnswersOf } from "./spilledAnswers.ts"

export type ProcessOwner = OwnerOf<LocalProcess>

type RestartReason = "Ended" | "Crashed" | "Followed"

/** State of restarts and wake-ups; allocated with the first of them. */
class LaterStarts {
  isFollowing = false
  isDraining = false
  restarts: Restarts | undefined
  probation: Probation | undefined
  /** The state from which it restarts after its pause. */
  pausedWith: GivenState | undefined
  /** The fiber of the last one. */
  fiber: Fiber.Fiber<void> | undefined
  /** Commits the end after a `stop`, and returns whether it holds. */
  ending: Fiber.Fiber<boolean> | undefined
}

export class LocalProcess extends Arriving implements CollectingSelf, CommittingSelf, LoggingSelf {
  /** `undefined` without the option `snapshot`. */
  readonly snapshots: ProcessSnapshots | undefined
  readonly #owner: ProcessOwner
  #again: LaterStarts | undefined
  #isUsed = false

  constructor(owner: ProcessOwner, hosted: Hosted, type: HostedType, name: string, spec: Spec, epoch: number) {
    super(hosted, type, name, spec, epoch)
    this.#owner = owner
    this.guard = owner.guard?.(hosted)
    const plan = type.hasState || type.hasKeys === true ? this.options.snapshot : undefined
    this.snapshots = plan === undefined ? undefined : new ProcessSnapshots(plan, this, owner.storage!)
  }

  // ---- used by the process's own code

  get node(): string {
    return this.#owner.node.id
  }

  get token(): FencingToken {
    return withContinuityOf(this, { epoch: this.epoch, node: this.#owner.node.id, boot: this.#owner.node.boot })
  }

  get continuity(): number | undefined {
    return this.#owner.continuityOf?.(this)
  }

  overtake(stored: FencingToken): Effect.Effect<boolean> {
    return this.#owner.overtake?.(this, stored) ?? Exit.succeed(false)
  }

  commit<A, E, R>(change: Effect.Effect<A, E, R>, timeoutMs: number): Effect.Effect<A, E | CallError, R> {
    return commitOwnTurn(this, change, this.#owner.deadlines, timeoutMs)
  }

  get logParts(): LogParts {
    return this.snapshots!.storage.logParts!
  }

  get entries(): ProcessEntries {
    return new ProcessEntries(this)
  }

  get spilledAnswers(): SpilledAnswers | undefined {
    return spilledAnswersOf(this)
  }

  get storedParts(): ReadonlyArray<string> {
    return this.snapshots?.row.base?.parts ?? []
  }

  protected get timings(): Timings {
    return this.#owner.timings
  }

  get workload(): Workload {
    return this.#owner.workload
  }

  protected get beforeAnswer(): BeforeAnswer | undefined {
    return this.snapshots?.beforeAnswer
  }

  protected get storeMs(): number {
    return this.snapshots?.storeMs ?? 0
  }

  // ---- used by the node

  get key(): string {
    return `${this.hosted.id}\n${this.name}`
  }

  get ref(): ProcessRef {
    const { epoch, name, node, sworm } = this
    return { sworm, name, node, epoch }
  }

  nowMs(): number {
    return this.#owner.nowMs()
  }

  wallMs(): number {
    return this.#owner.wallMs()
  }

  get maxAnswerBytes(): number {
    return this.#owner.maxAnswerBytes
  }

  remembers(): void {
    this.#owner.remembers?.(this)
  }

  get isIdle(): boolean {
    return this.status === "running" && this.isFree && this.waiting === 0 && this.handlers().length === 0 &&
      this.readStreams === 0 && !this.isBusy
  }

  warn(text: string, kind: string): void {
    this.#owner.warn(text, kind)
  }

  // ---- timers

  protected noteFired(timer: Timer): void {
    this.#owner.timerFired?.(this, timer)
  }

  protected get listedTimers(): TimerList | undefined {
    return this.status === "starting" ? undefined : this.#owner.timersOf(this)
  }

  protected listTimers(timers: TimerList): void {
    this.#owner.listTimers(this, timers)
    this.armTimers()
  }

  protected armTimers(): void {
    if (this.isServing) this.#owner.armTimers(this)
  }

  protected reportTimer(timer: Timer, detail: string): void {
    this.#owner.timerFailed(this, timer, detail)
  }

  #cease(): void {
    this.recallTimerMessages()
    if (this.waiting > 0) recallOwnTurns(this)
    this.#owner.serves(this, false)
    this.probation?.ceased()
  }

  // ---- probation

  protected get probation(): Probation | undefined {
    const later = this.#again
    if (later?.probation?.isOver === true) later.probation = undefined
    return later?.probation
  }

  /** Why its timers, its `run` and sends to it are held back, if they are. */
  get quarantine(): string | undefined {
    return this.probation?.quarantine
  }

  protected holdsBack(envelope: Envelope): boolean {
    if (this.probation === undefined || envelope.isAdmitted === true || !this.isServing) return false
    const attempt = attemptOfSend(this, envelope, (envelope) => this.receive(envelope))
    if (attempt !== undefined) this.probation.attempt(attempt)
    return attempt !== undefined
  }

  // ---- sends

  get send(): (
    to: Declared,
    key: unknown,
    tag: string,
    payload?: unknown,
    options?: SendOptions<unknown>
  ) => Effect.Effect<void> {
    return (to, key, tag, payload, options) => this.#owner.sends!.send(this, { to, key, tag, payload, options })
  }

  protected handleOfSends(envelope: Envelope): Effect.Effect<unknown, unknown> {
    return this.#owner.sends?.handle(this, envelope) ?? callError(this, "NotRegistered", "the name is adopted")
  }

  /** Whether the handler of this turn is running. */
  isInTurn(turn: Turn): boolean {
    return turn.isOpen && this.turns.includes(turn)
  }

  get isServing(): boolean {
    return this.status === "running" || this.status === "passive" || this.status === "waking"
  }

  get isDraining(): boolean {
    return this.#again?.isDraining === true
  }

  /** Begins or ceases to refuse all messages except the internal ones of sends. While its end is committed, it refuses all. */
  drain(isDraining: boolean): void {
    const guard = this.#owner.guard?.(this.hosted)
    const isOver = this.#later.ending !== undefined
    this.#later.isDraining = isDraining || isOver
    this.guard = this.isDraining
      ? (envelope) => !isOver && envelope?.message.isOfSends === true && guard?.() !== false
      : guard
  }

  /** Ends a process that has called `stop`, and has stayed for its sends. */
  endDrained(): void {
    this.stopped()
  }

  settleSends(): Effect.Effect<boolean> | undefined {
    return this.#owner.sends?.settle(this)
  }

  /** Makes the process stay for its sends, if it has any, and end after them wherever it runs next. */
  #staysForSends(): boolean {
    if (!this.isAtomic || this.#owner.sends?.delaysEnd(this) !== true) return false
    this.drain(true)
    this.noteStop()
    this.snapshots?.schedule(0)
    return true
  }

  override stored(): void {
    super.stored()
    if (this.isAtomic) this.#owner.sends?.stored(this)
    this.probation?.stored()
  }

  // ---- turns

  protected beginTurn(envelope: Envelope): Exit.Exit<unknown, unknown> | undefined {
    return beginTurn(this, envelope)
  }

  protected endTurn(envelope: Envelope, exit: Exit.Exit<unknown, unknown>): Exit.Exit<unknown, unknown> | undefined {
    return endTurn<LocalProcess>(this, envelope, exit, this.#owner.sends)
  }

  get looseTimers(): TimerList | undefined {
    return this.isAtomic ? undefined : this.listedTimers
  }

  goBack(isEnding: boolean, looseTimers: TimerList | undefined): void {
    this.stopsAfter = isEnding
    if (looseTimers !== undefined) this.listTimers(looseTimers)
  }

  // ---- start

  /** Whether the process's code has called `stop`: it ends before it is moved. */
  get isEnding(): boolean {
    return this.stopsAfter || this.#again?.ending !== undefined
  }

  /** Whether its registration has ended or is about to, so that a caller may have been told. */
  get isAtEnd(): boolean {
    if (this.status === "closed" || this.#again?.ending !== undefined || this.snapshots?.row.mayHaveEnded === true) {
      return true
    }
    const { restart } = this.spec
    const isStopping = (agendaOf(this) ?? this.late?.state?.agenda)?.isStopping === true
    return restart !== "permanent" && (isStopping || (restart === "temporary" && this.status === "restarting"))
  }

  /** Handles messages from now on, queued ones first. During a restart or wake-up only the epoch is set. */
  serve(epoch: number): void {
    if (this.status === "restarting" || this.status === "waking") this.rise(epoch)
    else if (this.#owner.admits?.(this, epoch) !== false) this.#begin(epoch)
  }

  #begin(epoch: number): void {
    if (this.status === "closed") return
    if (epoch !== this.epoch) this.snapshots?.expire()
    const before = this.status
    this.epoch = epoch
    this.hasArrived(before === "prepared")
    const isFirst = before === "starting" || before === "prepared"
    const probation = isFirst ? this.#owner.probationOf?.(this, before === "prepared") : undefined
    if (probation !== undefined) this.#later.probation = probation
    if (this.late !== undefined) {
      if (before === "prepared") this.#owner.arrived?.(this, "moved")
      // `acquire` may take long, and the source may be gone by then
      if (this.late.state !== undefined) this.snapshots?.serves()
      return this.wake()
    }
    // a process that was frozen while passive stays passive
    this.become(this.isResident ? "running" : "passive")
    if (!this.isAtomic || agendaOf(this)?.isStopping !== true) this.startRun()
    else if (this.spec.restart === "permanent" || !this.#staysForSends()) return this.stopped()
    this.publish()
    this.#owner.serves(this, true)
    if (!isFirst) this.probation?.serves()
    this.snapshots?.serves()
    this.#keepResident()
    if (before === "starting") this.#owner.arrived?.(this, "started")
    if (before === "prepared") this.#owner.arrived?.(this, "moved")
    // `run` may have to act on a state that has come from another copy
    const isNews = this.isAtomic && this.snapshots?.isChangeDue === true && this.type.implementation?.run !== undefined
    if (this.status === "passive" && (this.waiting > 0 || this.isBusy || isNews)) return this.wake()
    this.pump()
  }

  protected touch(): void {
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
    if (this.options.idleTimeoutMs !== undefined || this.hosted.maxResident !== Infinity) this.#owner.used(this)
  }

  /** Receives several messages, and handles none before all are queued: one may clear the timer that sent another. */
  gather(receive: () => void): void {
    const { status } = this
    const isServing = status === "running" || status === "passive"
    if (isServing) this.become("frozen")
    receive()
    // a sender whose message was refused may have ended the process
    if (!isServing || !this.isFrozen) return
    this.become(status)
    if (status === "passive" && this.waiting > 0) this.wake()
    else this.pump()
  }

  // ---- crash

  protected override stopSoon(): void {
    // a passive process handles no message after which it could stop
    if (this.status === "passive") this.stopped()
    else super.stopSoon()
  }

  /** Ends the process after its code has called `stop`; a `permanent` one restarts. */
  protected stopped(): void {
    this.stopsAfter = false
    if (this.spec.restart === "permanent") {
      if (this.type.hasState) this.#owner.droppedState?.(this)
      return this.#startAgain("Ended", "it ends again and again", undefined, true)
    }
    if (!this.#staysForSends()) {
      const { snapshots } = this
      const committed = this.#hasStoredStop && !snapshots!.storage.hasLife(this) ? undefined : snapshots?.commitEnd()
      if (committed === undefined) return this.#owner.ended(this, "Ended", "")
      if (this.#later.ending === undefined) this.#endAfter(committed)
    }
    Effect.runForkWith(this.type.context)(this.stopRun())
    this.pump()
  }

  get #hasStoredStop(): boolean {
    return this.snapshots?.lastAgenda?.isStopping === true
  }

  /** Refuses messages until its end is committed, or is void. */
  #endAfter(committed: Effect.Effect<boolean>): void {
    const ended = Effect.tap(committed, (is) => Effect.sync(() => is && this.#owner.ended(this, "Ended", "")))
    this.#later.ending = Effect.runForkWith(this.type.context)(ended)
    this.drain(true)
    this.#later.ending.addObserver(() => {
      this.#later.ending = undefined
      this.drain(this.#hasStoredStop)
      if (this.status === "waking") this.wake()
    })
  }

  protected awaitEnd(): Effect.Effect<boolean> | undefined {
    const ending = this.#again?.ending
    if (ending === undefined) return this.status === "closed" ? this.#owner.awaitEnd?.(this) : undefined
    return Effect.flatMap(
      Fiber.join(ending),
      (is) => (is ? this.#owner.awaitEnd?.(this) : undefined) ?? Exit.succeed(is)
    )
  }

  protected get refusal(): Exit.Exit<never, CallError> | undefined {
    const why = this.#again?.restarts?.pausedBy
    if (why === undefined || this.status !== "restarting") return undefined
    return callError(
      this,
      "Crashed",
      `it has crashed too often, and pauses. This message was not handled. Its last crash: ${why}`
    )
  }

  /** Whether it refuses messages after too many crashes. */
  get isPaused(): boolean {
    return this.refusal !== undefined
  }

  /** Restarts the process now if it pauses, or if `dropsState`, which starts it from its args; returns whether it does. */
  resume(dropsState: boolean): boolean {
    if (!dropsState) this.retryTimers()
    if (this.status === "restarting") return this.#again?.restarts?.resume(dropsState) === true
    if (!dropsState || (this.status !== "running" && this.status !== "passive")) return false
    if (this.#again?.ending !== undefined) return false
    this.#dropSends()
    this.#startAgain("Ended", "", undefined, false)
    return true
  }

  /** Restarts the process as after a crash; `false` if it isn't running. */
  restartByHand(): boolean {
    if (this.status !== "running") return false
    this.crash(Exit.die(new Error("a restart was requested")) as Failed)
    this.retryTimers()
    return true
  }

  protected crash(exit: Failed, envelope?: Envelope): void {
    this.#owner.crashed(this, exit)
    const detail = describe(exit)
    const counts = envelope?.firing === undefined || this.timerDied(envelope.firing, detail)
    this.#startAgain("Crashed", detail, this.snapshots?.last, counts)
  }

  get #later(): LaterStarts {
    return this.#again ??= new LaterStarts()
  }

  /** Whether it restarts because a linked process has failed. */
  get isFollowing(): boolean {
    return this.#again?.isFollowing === true
  }

  /** Restarts the process because a linked one has crashed; `false` if it can't restart now. */
  follow(): boolean {
    if (this.status !== "running" && this.status !== "passive") return false
    this.#later.isFollowing = true
    this.#startAgain("Followed", "", this.snapshots?.last, false)
    return true
  }

  /** Restarts from `kept`, or else from the args. `counts`: towards the restart limit. */
  #startAgain(reason: RestartReason, detail: string, kept: GivenState | undefined, counts: boolean): void {
    if (reason === "Ended") this.#beginAnew()
    // a process that wakes has handled nothing since its state was given
    else if (this.status !== "waking") {
      answersOf(this)?.running.clear()
      // without a state, a crash undoes nothing that an answer tells of
      installAttachments(this, { ...kept, answers: this.type.hasState ? kept?.answers : answersOf(this) })
    }
    for (const turn of this.turns) turn.annul()
    this.become("restarting")
    this.endLate()
    this.snapshots?.giveUpAnswers()
    this.forgetEnds()
    this.#cease()
    this.#later.fiber = Effect.runForkWith(this.type.context)(this.#restart(reason, detail, kept, counts))
  }

  /** Whether a reset would forget senders. It does so only to let the process end, since they may repeat their sends. */
  get forgetsSenders(): boolean {
    return (ledgerOf(this)?.senders.length ?? 0) > 0 && this.#owner.sends?.hasDelayedEnd(this) === true
  }

  /** Drops the pending sends of a state that is reset. */
  #dropSends(): void {
    if (ledgerOf(this) === undefined) return
    this.#owner.sends?.dropped(this)
    changeLedger(this, this.forgetsSenders ? emptied : (ledger) => ({ ...ledger, pending: [] }))
    this.drain(false)
  }

  /** Drops the state and the answers before a start from the args. Timers and sends stay, and so does a `stop` that ends the name. */
  #beginAnew(): void {
    const agenda = agendaOf(this)
    const isStopping = agenda?.isStopping === true && this.spec.restart !== "permanent"
    installAttachments(this, { agenda: agenda && { ...agenda, isStopping }, ledger: ledgerOf(this) })
    this.snapshots?.forget()
  }

  /** Refuses messages until the pause is over; returns whether the state is to be dropped. */
  #pause(restarts: Restarts, why: string): Effect.Effect<boolean> {
    const paused = restarts.pause(why, this.#owner.nowMs())
    this.#owner.paused?.(this, why, restarts.pauseMs)
    for (const envelope of this.takeWaiting()) envelope.answer(this.refusal!)
    return paused
  }

  #restart(
    reason: RestartReason,
    detail: string,
    kept: GivenState | undefined,
    isCounted: boolean
  ): Effect.Effect<void> {
    return Effect.gen({ self: this }, function* () {
      yield* this.interruptHandler()
      yield* this.closeResources(reason)
      // finalizers beyond their time limit are not awaited again
      this.closing = undefined
      if (this.spec.restart === "temporary" && reason === "Crashed" && !this.#staysForSends()) {
        if (yield* this.snapshots?.commitEnd() ?? Exit.succeed(true)) return this.#owner.ended(this, "Crashed", detail)
      }
      for (let why = detail, counts = isCounted;; counts = true) {
        const restarts = this.#later.restarts ??= new Restarts()
        if (counts && !(yield* restarts.allow(this.options, this.#owner.nowMs()))) {
          if (this.hosted.names !== "durable") return this.#owner.ended(this, "GivenUp", why)
          this.#later.pausedWith = kept
          const dropsState = yield* this.#pause(restarts, why)
          this.#later.pausedWith = undefined
          if (dropsState) {
            kept = undefined
            this.#dropSends()
            this.#beginAnew()
          }
        }
        const epoch = this.status === "restarting" ? this.#owner.renew(this) : undefined
        if (epoch === undefined) return
        this.#later.isFollowing = false
        this.rise(epoch)
        const exit = yield* Effect.exit(this.start(kept))
        if (this.status !== "restarting") return yield* this.closeResources("Superseded")
        if (exit._tag === "Success") {
          this.snapshots?.beginAnew()
          return this.#begin(this.epoch)
        }
        why = describe(exit)
        this.#owner.crashed(this, exit)
      }
    })
  }

  // ---- passive

  /** Releases the process's resources and keeps its state; `false` if it is not idle. */
  passivate(): boolean {
    if (!this.isIdle) return false
    this.become("passive")
    Effect.runForkWith(this.type.context)(this.closeResources("Idle"))
    return true
  }

  protected wake(): void {
    if (this.status !== "waking") this.become("waking")
    const { late } = this
    const state = late !== undefined ? late.state : this.type.hasState ? capture(this) : undefined
    const before = this.#endStart()
    const wake = Effect.gen({ self: this }, function* () {
      yield* before
      const { closing } = this
      // the old resources are released before `init` acquires them again
      if (closing !== undefined) yield* closedInTime(closing, this.options.shutdownTimeoutMs)
      // a finalizer may have called `stop`
      if (this.stopsAfter) return this.stopped()
      const exit = yield* Effect.exit(this.start(state))
      if (this.status !== "waking") return yield* this.closeResources("Superseded")
      if (exit._tag === "Success") {
        this.endLate()
        return this.#begin(this.epoch)
      }
      this.#owner.crashed(this, exit)
      // read again: `tried` may have grown meanwhile
      if (
        this.late !== undefined && this.late.from !== this.#owner.node.section &&
        this.#owner.moveOn(this, this.late, describe(exit))
      ) return
      this.#startAgain("Crashed", describe(exit), state, true)
    })
    this.#later.fiber = Effect.runForkWith(this.type.context)(wake)
  }

  // ---- snapshots

  /** Continues under a higher epoch; the snapshot is replicated again under it. */
  rise(epoch: number): void {
    if (epoch !== this.epoch) this.snapshots?.expire()
    this.epoch = epoch
  }

  /** Called when it has taken the row of another copy: an end that it has decided from its own image is void. */
  reloaded(): void {
    this.stopsAfter = false
    this.#again?.ending?.interruptUnsafe()
  }

  // ---- move and stop

  /** Stops handling messages; completes when the current one is answered. */
  freeze(): Effect.Effect<void> {
    return Effect.suspend(() => {
      this.freezeNow()
      if (this.freezesAtOnce) return Effect.void
      return Effect.flatMap(this.idle(), () => this.status === "running" ? Effect.void : this.stopRun())
    })
  }

  /** Like `freeze`, but `run` goes on. */
  freezeMailbox(): Effect.Effect<void> {
    return Effect.suspend(() => {
      this.freezeNow()
      return this.idle()
    })
  }

  /** Ends a pause for a move, with the state from which it would restart. If the move fails, it starts here. */
  freezePaused(): boolean {
    const epoch = this.isPaused ? this.#owner.renew(this) : undefined
    if (epoch === undefined) return false
    this.#later.fiber?.interruptUnsafe()
    this.rise(epoch)
    this.startLate({ from: this.#owner.node.section, state: this.#later.pausedWith, tried: [] })
    this.become("frozen")
    return true
  }

  /** Whether it is in a status from which it can be moved. */
  get isMovable(): boolean {
    return this.status === "running" || this.status === "passive" || this.isPaused
  }

  get isFrozen(): boolean {
    return this.status === "frozen"
  }

  /** Stops handling messages, without waiting for the current one. */
  freezeNow(): void {
    if (this.status !== "running" && this.status !== "passive" && !this.isYetToStart) return
    this.become("frozen")
    this.snapshots?.settleAwaited(false)
    if (this.late !== undefined) this.#again?.fiber?.interruptUnsafe()
    this.#cease()
  }

  /** Interrupts a restart or wake-up, and waits for an uninterruptible `acquire`, up to the limit, to release its result. */
  #endStart(limitMs = Infinity): Effect.Effect<void> {
    const starting = this.#again?.fiber
    starting?.interruptUnsafe()
    if (!this.#isOpening) return Effect.void
    const duration = Math.min(limitMs, this.options.shutdownTimeoutMs)
    return Effect.timeoutOrElse(Effect.asVoid(Fiber.await(starting!)), { duration, orElse: () => Effect.void })
  }

  get #isOpening(): boolean {
    const starting = this.#again?.fiber
    return this.isResident && starting !== undefined && starting.pollUnsafe() === undefined
  }

  override get endsAtOnce(): boolean {
    return super.endsAtOnce && (this.options.shutdownTimeoutMs === 0 || !this.#isOpening)
  }

  /** Whether `freeze` has nothing to wait for: no handler and no `run` is active. */
  get freezesAtOnce(): boolean {
    return this.isFree && !this.hasRun
  }

  /**
   * Ends the process for good: interrupts its handlers, answers queued messages, and closes its scope. Completes when that is
   * done, or after the process's `shutdownTimeout` or the given limit. May be called again.
   */
  close(reason: StopReason, limitMs = Infinity): Effect.Effect<void> {
    return Effect.suspend(() => this.closeNow(reason, limitMs))
  }

  /** Like `close`, but begins immediately and returns an exit if there is nothing to wait for. */
  closeNow(reason: StopReason, limitMs = Infinity): Effect.Effect<void> {
    if (this.status === "closed") return Effect.void
    this.become("closed")
    this.snapshots?.giveUpAnswers()
    this.published?.end(reason)
    this.#cease()
    const started = this.#endStart(limitMs)
    const interrupted = this.interruptHandler()
    for (const envelope of this.takeWaiting()) envelope.answer(callError(this, "Stopped", reason))
    return Effect.flatMapEager(
      started,
      () => Effect.flatMapEager(interrupted, () => this.closeResourcesNow(reason, limitMs))
    )
  }
}

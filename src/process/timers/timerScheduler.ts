/**
 * Sets, fires and consumes the timers of a process. The timers are stored in the process's image, so this class has no
 * state of its own. The claim and the alarms are updated from the committed timers, and the claim is read only once,
 * when the process starts.
 *
 * A timer that fires stays in the image until its handler has ended. Its message is therefore not forwarded by a move,
 * and doesn't survive a restart. The timer fires again instead.
 */
import { Cause, Duration, Effect, Exit } from "effect"
import { copyData } from "../../model/schemas/copyData.ts"
import type { Timer } from "../../protocol/rules/claims.ts"
import * as List from "../../protocol/rules/timers.ts"
import { CallError } from "../../SwormError.ts"
import { describe } from "../../util/describe.ts"
import { timerStateOfClaim } from "../image/image.ts"
import type { IncomingMove } from "../lifecycle/incomingMove.ts"
import type { Probation } from "../lifecycle/probation.ts"
import { checkUnknownFields } from "../messages/unknownFields.ts"
import { type Envelope, HALF_DONE_DETAIL, NO_CHAIN } from "../messages/envelope.ts"
import { cannotForward } from "../messages/explicitCommits.ts"
import { mailboxLimit } from "../messages/mailboxLimits.ts"
import type { OwnerOf } from "../owner.ts"
import type { ProcessBase } from "../processBase.ts"
import type { Writer } from "../state/processImage.ts"
import { nextRunMs, withSharedRun } from "./cron.ts"
import * as Retries from "./retries.ts"

/** Whether a timer's handler or middleware has failed with a typed error, which no caller receives. */
const isTypedFailure = (exit: Exit.Exit<unknown, unknown> | undefined): exit is Exit.Failure<unknown, unknown> =>
  exit?._tag === "Failure" && !Cause.hasDies(exit.cause) && Cause.hasFails(exit.cause)

/**
 * True if a turn was rolled back for a reason that waiting won't fix: the turn has exceeded a limit, or was
 * interrupted.
 */
const isCausedByTurn = (exit: Exit.Failure<unknown, unknown>): boolean => {
  const error = Cause.squash(exit.cause)
  if (!(error instanceof CallError)) return true
  return error.code === "Encoding" || error.code === "Timeout"
}

const includesFiring = (timers: List.TimerList, firing: Timer): boolean =>
  timers.some((candidate) => List.isSameFiring(candidate, firing))

/** Whether a message was sent by this firing of the timer. */
export const isMessageOfFiring = (envelope: Envelope | undefined, timer: Timer): boolean =>
  envelope?.firing !== undefined && List.isSameFiring(envelope.firing, timer)

/** Where a new instance has got its state and timers from. */
export type ImageOrigin = "args" | "snapshot" | "move"

export interface TimedProcess<P> extends ProcessBase {
  readonly owner: Pick<
    OwnerOf<P>,
    "armTimers" | "census" | "checkTimers" | "declaredFields" | "fork" | "listTimers" | "timerFailed" | "timerFired"
  >
  readonly probation: Probation | undefined
  readonly awaitsShutdown: boolean
  readonly code: { readonly isInInit: boolean; readonly timersOfThisInit: Set<string> }
  readonly existing: { readonly incomingMove: IncomingMove | undefined }
}

/**
 * Sets, fires and consumes the timers of one process. The subclasses in `../state/atomic.ts` and `../state/nonAtomic.ts` add what
 * depends on whether each turn is stored.
 */
export abstract class TimerScheduler<P extends TimedProcess<P>> {
  protected readonly process: P

  constructor(process: P) {
    this.process = process
  }

  // ---- the claim and the alarms

  /**
   * Gives a new instance the timers in the claim of the previous instance, unless its snapshot has timers of its own.
   */
  inherit(claimedTimers: List.TimerList, origin: ImageOrigin): void {
    const { image } = this.process
    if (image.parts.timerState === undefined) {
      if (List.withoutWakeTimer(claimedTimers).length === 0) return
      const wallMs = this.process.wallMs()
      const isExact = (timer: Timer): boolean => this.claimHasNextTick(timer, origin)
      image.setTimerState(timerStateOfClaim(List.withMissedTicks(claimedTimers, 0, wallMs, isExact), wallMs))
    }
    // A moved process may bring the timers of a turn that was never stored, so its committed timers are taken from the
    // previous node's claim.
    image.commitTimers(origin === "move" ? List.withoutWakeTimer(claimedTimers) : image.timers)
    this.process.owner.checkTimers?.(this.process)
  }

  /** Returns the timers for the first claim of this instance. */
  timersForNewClaim(): List.TimerList {
    return this.process.image.committedTimers
  }

  /** Copies the committed timers to the process's claim and to its record in the store, and sets the alarms. */
  publish(): void {
    const process = this.process
    if (process.status === "starting" || process.status === "closed") return
    process.owner.listTimers(process, process.image.committedTimers, process.isAtomic)
    this.#setAlarms()
  }

  #setAlarms(): void {
    const process = this.process
    if (!process.isServing) return
    const timers = List.withoutBusyMarks(process.image.committedTimers)
    Retries.pruneAttemptsOf(process, timers)
    const alarms = timers.map((timer) => [timer.id, Retries.dueMs(process, timer)] as const)
    process.owner.armTimers(process, new Map(alarms.filter(([, atMs]) => atMs < Infinity)))
  }

  // ---- changes by the process's code

  /** The timers as they will be after the message that is being handled. */
  protected get upcoming(): List.TimerList {
    const { currentEnvelope, image } = this.process
    return (currentEnvelope && this.#timersAfterFiring(currentEnvelope)) ?? image.timers
  }

  /**
   * Returns the other timers that count towards the limits when the timer `id` is set. Inherited timers don't count
   * during a start, so that they can't make it fail.
   */
  otherTimersThan(id: string): List.TimerList {
    const { image, status } = this.process
    const inherited = status === "starting" ? image.history.committedTimers.map(List.userTimerId) : []
    return this.upcoming.filter((timer) => timer.tag !== "" && ![id, ...inherited].includes(List.userTimerId(timer)))
  }

  /** The timers as the process's code sees them. A read-only handler sees only the committed timers. */
  visible(isReadOnly: boolean): List.TimerList {
    return List.onePerId(isReadOnly ? this.process.image.committedTimers : this.upcoming)
  }

  /** Whether the process's code has marked the process as busy, which prevents its passivation. */
  get isBusy(): boolean {
    return List.isBusy(this.process.image.timers)
  }

  setBusy(writer: Writer | undefined, isBusy: boolean): void {
    if (!isBusy) return this.cancel(writer, List.BUSY_ID)
    const mark = List.busySince(this.process.wallMs())
    this.#write(writer, mark.id, (timers) => List.isBusy(timers) ? timers : [...timers, mark])
  }

  set(writer: Writer | undefined, timer: Timer): void {
    const process = this.process
    const { code, currentEnvelope, image, status } = process
    const isSetByInit = status === "starting" || status === "restarting" || status === "waking"
    if (code.isInInit && !List.isRepeated(timer) && !this.#admitsOneShotOfInit(writer, timer.id)) return
    const wallMs = process.wallMs()
    // The retry delay is not reset if the timer's own handler sets the timer, since that handler may still die. Nor is
    // it reset if the same timer is set again, as `run` does after each crash.
    const isSetAgain = (existing: Timer): boolean => (writer ? List.isSameSetting : List.isSameMessage)(existing, timer)
    if (!isSetByInit && currentEnvelope?.timer !== timer.id && !image.timers.some(isSetAgain)) {
      Retries.forget(process, timer)
    }
    // An overdue timer is preserved when `init` or `run` sets it again. Both start before the timer that has woken the
    // process fires, and would otherwise postpone that timer on each wake-up.
    const isAboutToFire = (other: Timer): boolean =>
      List.userTimerId(other) === timer.id && other.atMs <= wallMs && this.isYetToFire(other)
    const preservesOverdue = isSetByInit || (writer === undefined && image.timers.some(isAboutToFire))
    const mustStillFire = (replaced: Timer): boolean => this.mustStillFire(replaced, writer)
    this.#write(writer, timer.id, (timers) => {
      // A cron timer that is set again with the same settings is not replaced, since the replacement would skip a tick
      // that is due.
      if (timer.cron !== undefined && timers.some((other) => List.isSameSetting(other, timer))) return timers
      return preservesOverdue
        ? List.withTimerOfInit(timers, withSharedRun(timers, timer), wallMs)
        : List.withTimer(timers, timer, mustStillFire)
    })
  }

  /**
   * Records that `init` sets a one-shot timer, and returns whether that takes effect. `init` runs at each start, so it would
   * otherwise postpone a pending timer, and repeat one that has fired.
   */
  #admitsOneShotOfInit(writer: Writer | undefined, id: string): boolean {
    const { code, image } = this.process
    const known = image.parts.timerState?.setByInit
    if (code.timersOfThisInit.has(id)) return true
    if (known?.includes(id) === true) return false
    const isPending = List.hasOneShotTimer(image.timers, id)
    this.#writeIdsOfInit(writer, id, List.withIdsOfInit(known, [id]))
    if (!isPending) code.timersOfThisInit.add(id)
    return !isPending
  }

  #writeIdsOfInit(writer: Writer | undefined, id: string, setByInit: ReadonlyArray<string> | undefined): void {
    const { image } = this.process
    image.write(writer, `timer ${id}`, () => image.setTimerState({ setByInit }))
    this.changed()
  }

  /** Lets `init` set a one-shot timer again. */
  protected releaseIdOfInit(writer: Writer | undefined, id: string): void {
    const known = this.process.image.parts.timerState?.setByInit
    if (known?.includes(id)) this.#writeIdsOfInit(writer, id, known.filter((other) => other !== id))
  }

  cancel(writer: Writer | undefined, id: string): void {
    if (this.process.code.isInInit) this.releaseIdOfInit(writer, id)
    this.#write(writer, id, (timers) => List.withoutTimer(timers, id))
  }

  #write(writer: Writer | undefined, id: string, change: (timers: List.TimerList) => List.TimerList): void {
    const process = this.process
    const { image } = process
    // A change without an effect is skipped only between turns. During a turn it is recorded, since it may have an
    // effect after a rollback.
    if (process.isFree && List.areSameTimers(change(image.timers), image.timers)) return
    image.write(writer, `timer ${id}`, () => this.setTimers(change(image.timers)))
    this.changed()
  }

  protected setTimers(timers: List.TimerList): void {
    const { image } = this.process
    if (List.areSameTimers(timers, image.timers)) return
    image.setTimerState({
      timers,
      ended: this.isMerged ? List.withEndedTimers(image.parts.timerState?.ended ?? [], image.timers, timers) : []
    })
  }

  // ---- firing

  /** Whether a timer may fire now; a full mailbox, a restart, a shutdown or a pending deletion delays it. */
  mayFireTimer(): boolean {
    const { awaitsShutdown, existing: { incomingMove }, isDraining, isServing, queued } = this.process
    // Overdue timers wait for the messages that were queued at the source of a move, since those messages may cancel
    // them.
    return isServing && !isDraining && !awaitsShutdown && queued.length < mailboxLimit(this.process) &&
      incomingMove?.awaitsCommit(this.process.nowMs()) !== true
  }

  protected hasMessageOf(timer: Timer): boolean {
    return isMessageOfFiring(this.process.currentEnvelope, timer) ||
      this.process.queued.some((candidate) => isMessageOfFiring(candidate, timer))
  }

  fire(id: string): void {
    const { image, probation } = this.process
    const timer = image.committedTimers.find((candidate) => candidate.id === id)
    if (timer === undefined || this.hasMessageOf(timer)) return
    if (List.halfDoneId(timer) !== undefined) return this.#reportHalfDone(timer)
    if (probation === undefined) return this.#sendMessage(timer)
    probation.attempt({
      label: `its ${timer.id === List.userTimerId(timer) ? "" : "overdue "}timer "${List.userTimerId(timer)}"`,
      begin: (onEnded) => {
        if (this.#isCommitted(timer) && !this.hasMessageOf(timer)) return this.#sendMessage(timer, onEnded)
        onEnded()
        this.#setAlarms()
      }
    })
  }

  /** Reports a timer whose handler has not reached its end, although some of its changes are stored. */
  #reportHalfDone(mark: Timer): void {
    const [{ currentEnvelope, image }, id] = [this.process, List.halfDoneId(mark)!]
    if (currentEnvelope?.timer === id || !includesFiring(image.timers, mark)) return
    this.report({ ...mark, id }, `is not tried again: ${HALF_DONE_DETAIL}`, true)
    this.cancel(undefined, mark.id)
  }

  #sendMessage(timer: Timer, onEnded?: () => void): void {
    const process = this.process
    const { payload: encoded, tag } = timer
    process.owner.census?.note(process)
    const message = process.type.messages.get(tag)
    // A room's cleanup timer (`~Sweep`) remains after a deploy has removed `Room.from`. The timer is cancelled, so that
    // it doesn't keep the process awake.
    if (message === undefined && tag === List.ROOM_SWEEP_TAG) {
      Retries.pause(process, timer, process.wallMs())
      this.cancel(undefined, timer.id)
      onEnded?.()
      return this.#setAlarms()
    }
    const lacksZone = List.scheduleOf(timer) !== undefined && nextRunMs(timer, timer.atMs) === Infinity
    const payload = lacksZone
      ? Exit.fail("this runtime lacks its time zone")
      : message?.payload.decode(copyData(encoded))
    if (message === undefined || payload?._tag !== "Success") {
      Retries.suspend(process, timer, process.wallMs())
      const reason = payload === undefined ? `"${process.type.name}" has no message "${tag}"` : describe(payload)
      this.report(timer, `can't be read here: ${reason}. It is kept for a program that can`)
      onEnded?.()
      return this.#setAlarms()
    }
    const whyWait = Retries.takeClearance(process, timer) ? undefined : checkUnknownFields(process, message, encoded)
    if (whyWait !== undefined) {
      this.#awaitVerdict(timer, whyWait)
      onEnded?.()
      return this.#setAlarms()
    }
    process.owner.timerFired?.(process, timer)
    const envelope: Envelope = {
      message,
      payload: payload.value,
      from: undefined,
      chain: NO_CHAIN,
      answer: (exit) => {
        this.#onReply(envelope, exit)
        onEnded?.()
      },
      forward: cannotForward,
      timer: List.userTimerId(timer),
      firedMs: process.nowMs(),
      firing: timer
    }
    process.receive(envelope)
  }

  /** Pauses a timer whose message has unknown fields, and lets it fire as soon as they turn out to be removed. */
  #awaitVerdict(timer: Timer, whyWait: Effect.Effect<string | undefined>): void {
    const process = this.process
    Retries.pause(process, timer, process.wallMs())
    process.owner.fork?.(Effect.map(whyWait, (why) => {
      if (process.status === "closed" || !this.#isCommitted(timer)) return
      if (why !== undefined) return this.report(timer, `can't be read here: ${why}. It is kept for a program that can`)
      Retries.clear(process, timer)
      this.#setAlarms()
    }))
  }

  #isCommitted(firing: Timer): boolean {
    return includesFiring(this.process.image.committedTimers, firing)
  }

  /** Pauses a timer whose message was rejected, interrupted or not stored, and sets the alarms again. */
  #onReply({ firing, firingExit, turn }: Envelope, exit: Exit.Exit<unknown, unknown>): void {
    const [process, timer] = [this.process, firing!]
    if (this.#isCommitted(timer)) {
      const hasFailed = exit._tag === "Failure" && (isCausedByTurn(exit) || turn?.error?.code === "OutcomeUnknown")
      if (hasFailed) this.failed(timer, "has had its turn undone", describe(exit))
      Retries.pause(process, timer, process.wallMs())
    } else {
      if (isTypedFailure(firingExit)) {
        this.report(timer, `was answered with an error, and is not tried again: ${describe(firingExit)}`, true)
      }
      Retries.forget(process, timer, process.image.committedTimers)
    }
    this.#setAlarms()
  }

  /** Ends the pauses of timers whose turns have failed, when an operator has removed the cause. */
  retryTimers(): void {
    if (Retries.forgetAll(this.process)) this.#setAlarms()
    this.process.probation?.release()
  }

  /** Called before the handler of a timer. Returns `false` if the timer has been cancelled or replaced meanwhile. */
  beginsFiring(envelope: Envelope): boolean {
    return includesFiring(this.process.image.timers, envelope.firing!)
  }

  /**
   * Called when the handler of a timer has ended. `commits` is `false` if the handler has died, or its turn is rolled
   * back.
   */
  abstract handlerEnded(envelope: Envelope, exit: Exit.Exit<unknown, unknown>, commits: boolean): void

  /** Removes the timer of a message whose handler has ended, or moves it to its next tick. */
  protected consume(envelope: Envelope, exit: Exit.Exit<unknown, unknown>): void {
    envelope.firingExit = exit
    const timers = this.#timersAfterFiring(envelope) ?? this.process.image.timers
    const mark = envelope.turn?.isHalfDone === true ? List.halfDoneMark(envelope.firing!) : undefined
    this.setTimers(mark === undefined ? timers : timers.filter((timer) => !List.isSameFiring(timer, mark)))
  }

  #timersAfterFiring({ firing, firingSinceMs }: Envelope): List.TimerList | undefined {
    return firing &&
      List.consumeTimer(this.process.image.timers, firing, firingSinceMs ?? this.process.wallMs(), nextRunMs)
  }

  /**
   * Called when the handler of a timer has crashed the process; returns whether that counts towards its restart limit.
   */
  abstract timerDied(firing: Timer, detail: string): boolean

  protected failed(firing: Timer, what: string, detail: string): void {
    const nowMs = this.process.wallMs()
    // An overdue tick of a repeated timer is listed as a separate one-off timer, but its failures count for the
    // repeated timer.
    const repeatedTimer = this.process.image.committedTimers.find((timer) =>
      List.isRepeated(timer) && List.isSameMessage(timer, firing)
    )
    const { failures, run, untilMs } = Retries.countFailure(this.process, repeatedTimer ?? firing, nowMs)
    if (failures < Retries.FAST_RETRY_COUNT) return
    // Each later tick of a cron timer is reported only once that tick has used up its own fast retries.
    if (run!.failures < Retries.FAST_RETRY_COUNT && untilMs < run!.untilMs) return
    const nextAttempt = Duration.format(Duration.millis(untilMs - nowMs))
    this.report(firing, `${what} ${failures} times. It is kept, and fires again after ${nextAttempt}. ${detail}`)
  }

  protected report(timer: Timer, detail: string, isSpent = false): void {
    this.process.owner.timerFailed(this.process, timer, detail, isSpent)
  }

  // ---- for the two implementations

  /**
   * Whether the claim from which a new instance inherits a repeated timer has the exact time of the next tick, rather
   * than the time of some earlier tick.
   */
  protected abstract claimHasNextTick(timer: Timer, origin: ImageOrigin): boolean

  /** Whether an overdue timer has yet to fire, so that setting it again outside a handler must not postpone it. */
  protected abstract isYetToFire(timer: Timer): boolean

  /** Whether a timer that is firing must still be handled after a turn or other code has replaced it. */
  protected abstract mustStillFire(replaced: Timer, writer: Writer | undefined): boolean

  /**
   * Whether the timers of two instances are merged after a network partition. If so, each instance has to list the
   * timers that it has cancelled or consumed.
   */
  protected abstract get isMerged(): boolean

  /** Called when the code of the process has set or cancelled a timer. */
  protected abstract changed(): void
}

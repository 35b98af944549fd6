/**
 * The timers of a process, and other changes that its `init` makes to its claim before that exists.
 *
 * The claim lists the timers that may fire. An `"eachCall"` process changes its agenda instead, which is part of its image: the
 * claim follows once that is stored. Other processes change the claim at once.
 *
 * A timer that fires stays in the list until its handler has ended, or with `"eachCall"` until its turn commits. So its
 * message is not forwarded by a move, and not kept over a restart: the timer fires again.
 */
import { Cause, type Exit } from "effect"
import { CallError } from "../../SwormError.ts"
import { callerOfTimer } from "../../protocol/wire/callFrames.ts"
import type { Change } from "../../protocol/rules/claimExtras.ts"
import type { Timer } from "../../protocol/rules/claims.ts"
import * as List from "../../protocol/rules/timers.ts"
import { agendaOf, setAgenda } from "../../image/image.ts"
import { describe } from "../../util/describe.ts"
import { type Envelope, NO_CHAIN } from "../envelope.ts"
import { Followable } from "../followable.ts"
import * as Retries from "./retries.ts"
import { ProcessTimers } from "./api.ts"

const NONE: ReadonlyArray<Change> = []

/** Repeated timers of this period or longer can outlast a stay in memory, so the claim follows their ticks. */
const LONG_PERIOD_MS = 30_000

/** Whether a handler or a middleware has failed with an error of the program, which no caller gets. */
const isRefusal = (exit: Exit.Exit<unknown, unknown>): exit is Exit.Failure<unknown, unknown> =>
  exit._tag === "Failure" && !(Cause.squash(exit.cause) instanceof CallError) && Cause.hasFails(exit.cause)

export abstract class TimedProcess extends Followable {
  #early: Array<Change> | undefined

  /** The timers in its claim; `undefined` while it has no claim. */
  protected abstract get listedTimers(): List.TimerList | undefined
  /** Writes timers into the claim, and arms them. */
  protected abstract listTimers(timers: List.TimerList): void
  /** Arms the timers of the claim. */
  protected abstract armTimers(): void
  protected abstract reportTimer(timer: Timer, detail: string): void
  protected abstract noteFired(timer: Timer): void

  // ---- before the claim exists

  changeEarly(change: Change): void {
    ;(this.#early ??= []).push(change)
  }

  /** Returns and clears the changes made during `init`, for the claim that is being written. */
  takeEarly(): ReadonlyArray<Change> {
    const early = this.#early ?? NONE
    if (early.length > 0) this.#early = undefined
    return early
  }

  /** Returns the timers for a new claim: those of the image or else of the earlier claim, with the changes of `init`. */
  firstTimers(claimed: List.TimerList, early: ReadonlyArray<Change>): List.TimerList {
    const agenda = agendaOf(this)
    if (agenda === undefined) return this.#afterInit(List.withoutWake(claimed), early, false)
    const timers = this.#afterInit(agenda.timers, early, true)
    if (!this.isAtomic) {
      // the type had `"eachCall"` in an earlier deployment
      setAgenda(this, undefined)
      return timers
    }
    if (timers !== agenda.timers) setAgenda(this, { ...agenda, timers })
    // the store may have an older image, with the timers of the earlier claim
    this.snapshots?.mayBeDue(List.earliestMs(claimed))
    // the image of a move may have a turn that was never stored; its source has listed the timers that were
    const committed = this.snapshots?.row.hasMovedHere === true ? undefined : this.snapshots?.lastAgenda?.timers
    return committed ?? List.withoutWake(claimed)
  }

  #afterInit(timers: List.TimerList, early: ReadonlyArray<Change>, isExact: boolean): List.TimerList {
    for (const change of early) {
      if (change._tag === "SetTimer") timers = List.withTimerOfInit(timers, change.timer, this.wallMs(), isExact)
      else if (change._tag === "ClearTimer") timers = List.withoutTimer(timers, change.id)
    }
    return timers
  }

  // ---- changes by the process's code

  get timers(): ProcessTimers {
    return new ProcessTimers(this)
  }

  /** Its timers with the changes that are not stored yet. */
  get #present(): List.TimerList {
    const listed = this.listedTimers
    if (listed === undefined) return this.#afterInit([], this.#early ?? NONE, false)
    return this.isAtomic ? agendaOf(this)?.timers ?? List.madeExact(listed, this.wallMs()) : listed
  }

  /** All timers of the process except the one with this id. */
  timersBeside(id: string): List.TimerList {
    return List.withoutBusy(this.#present).filter((timer) => List.ownId(timer) !== id)
  }

  /** Whether its code has marked it as busy. */
  get isBusy(): boolean {
    return List.isBusy(this.#present)
  }

  setBusy(isBusy: boolean): void {
    if (!isBusy) this.clearTimer(List.BUSY_ID)
    else if (!this.isBusy) this.setTimer(List.busySince(this.wallMs()))
  }

  setTimer(timer: Timer): void {
    if (this.listedTimers === undefined) return this.changeEarly({ _tag: "SetTimer", timer })
    const isOwed = (replaced: Timer): boolean => !this.isAtomic && this.#hasMessageOf(replaced)
    const isOfInit = this.status === "restarting" || this.status === "waking"
    // the timer of a handler is a new one, unless the handler of the old one sets it, and may yet die
    if (!isOfInit && this.atHand?.timer !== timer.id) Retries.forget(this, timer)
    this.#change(
      isOfInit
        ? List.withTimerOfInit(this.#present, timer, this.wallMs(), this.isAtomic)
        : List.withTimer(this.#present, timer, isOwed)
    )
  }

  /** Also drops the timer's messages that wait in the mailbox. */
  clearTimer(id: string): void {
    if (this.listedTimers === undefined) return this.changeEarly({ _tag: "ClearTimer", id })
    for (const message of this.queued.filter(({ timer }) => timer === id)) {
      if (this.cancel(message) && message.firing !== undefined && this.isAtomic) this.#answered(message.firing)
    }
    this.#change(List.withoutTimer(this.#present, id))
  }

  #change(timers: List.TimerList): void {
    if (this.status === "closed" || List.areSameTimers(timers, this.#present)) return
    if (!this.isAtomic) return this.listTimers(timers)
    const { hasState, implementation } = this.type
    const isMerged = !hasState || implementation?.resolveConflict !== undefined
    const ended = isMerged ? List.endedBy(agendaOf(this)?.ended ?? [], this.#present, timers) : []
    setAgenda(this, { timers, ended, isStopping: agendaOf(this)?.isStopping === true })
    // outside a turn no reply waits for the commit
    if (this.isFree) this.snapshots?.schedule(0)
  }

  /** Puts a call of `stop` into the image, so that it takes effect even if this node is lost before the name has ended. */
  noteStop(): void {
    if (this.isAtomic) setAgenda(this, { timers: this.#present, ended: [], isStopping: true })
  }

  /** Called when a new image is stored. */
  override stored(): void {
    super.stored()
    const agenda = this.isAtomic ? this.snapshots!.lastAgenda : undefined
    if (agenda !== undefined) this.listTimers(agenda.timers)
  }

  // ---- firing

  /** Whether a timer's time is that of its next message, and stays so until that is handled. */
  #isExact({ everyMs }: Timer): boolean {
    return everyMs === undefined || (this.isAtomic && this.snapshots!.lastAgenda !== undefined)
  }

  /** The alarms for these timers of its claim: an exact timer rings once, and is armed again if it is not consumed. */
  alarmsOf(timers: List.TimerList): List.TimerList {
    Retries.keepAttemptsOf(this, timers)
    return List.withoutBusy(timers).flatMap((timer) => {
      if (!this.#isExact(timer)) return [timer]
      const atMs = Retries.dueMs(this, timer)
      return atMs === Infinity ? [] : [{ ...timer, atMs, everyMs: undefined }]
    })
  }

  /** Whether a timer may fire now; a full mailbox or a restart delays it. */
  takesTimer(): boolean {
    return (this.status === "running" || this.status === "passive" || this.status === "waking") &&
      this.waiting < this.options.mailboxCapacity
  }

  #hasMessageOf(timer: Timer): boolean {
    const isOfIt = (envelope: Envelope | undefined): boolean =>
      envelope?.firing !== undefined && List.isSameFiring(envelope.firing, timer)
    return isOfIt(this.atHand) || this.queued.some(isOfIt)
  }

  fire({ id }: Timer): void {
    const timer = this.listedTimers?.find((listed) => listed.id === id)
    if (timer === undefined) return
    if (this.#isExact(timer)) return this.#hasMessageOf(timer) ? undefined : this.#attempt(timer, timer)
    // a tick is skipped while the last one is still queued or handled: ticks would pile up behind a slow handler
    if (this.atHand?.timer === id || this.queued.some((envelope) => envelope.timer === id)) return
    if (this.isAtomic) return this.#beginAgenda(timer)
    if (timer.everyMs! >= LONG_PERIOD_MS) this.listTimers(List.madeExact(this.#present, this.wallMs()))
    this.#attempt(timer, undefined)
  }

  /** Turns the first tick of a repeated timer that only the claim has into a timer that is consumed like a single one. */
  #beginAgenda(timer: Timer): void {
    const nowMs = this.wallMs()
    const others = this.listedTimers!.filter((other) => other !== timer)
    if (others.some((other) => List.ownId(other) === timer.id)) return
    this.listTimers([...others, ...List.withMissedTicks([timer], nowMs - timer.everyMs! + 1, nowMs)])
  }

  #attempt(timer: Timer, firing: Timer | undefined): void {
    if (this.probation === undefined) return this.#send(timer, firing)
    const isListed = (other: Timer): boolean =>
      firing === undefined ? other.id === timer.id && other.tag === timer.tag : List.isSameFiring(other, firing)
    this.probation.attempt({
      label: `its ${timer.id === List.ownId(timer) ? "" : "overdue "}timer "${List.ownId(timer)}"`,
      begin: (ended) => {
        if (this.listedTimers?.some(isListed) && !this.#hasMessageOf(timer)) return this.#send(timer, firing, ended)
        ended()
        this.armTimers()
      }
    })
  }

  #send(timer: Timer, firing: Timer | undefined, ended?: () => void): void {
    const { payload: encoded, tag } = timer
    const message = this.type.messages.get(tag)
    const payload = message?.payload.decode(encoded)
    if (message === undefined || payload?._tag !== "Success") {
      Retries.suspend(this, timer, this.wallMs())
      const why = payload === undefined ? `"${this.type.name}" has no message "${tag}"` : describe(payload)
      this.reportTimer(timer, `can't be read here: ${why}. It is kept for a program that can`)
      ended?.()
      return this.armTimers()
    }
    const id = List.ownId(timer)
    this.noteFired(timer)
    this.receive({
      message,
      payload: payload.value,
      from: undefined,
      chain: NO_CHAIN,
      answer: (exit) => {
        if (isRefusal(exit)) {
          this.reportTimer(timer, `was answered with an error, and is not tried again: ${describe(exit)}`)
        }
        if (firing !== undefined) this.#answered(firing)
        ended?.()
      },
      forward: () => ({
        caller: callerOfTimer(id),
        seq: undefined,
        type: message.type,
        tag,
        payload: encoded,
        deadlineMs: 0
      }),
      timer: id,
      firing
    })
  }

  /** Arms a timer again whose message was refused, interrupted or not stored. */
  #answered(firing: Timer): void {
    if (this.listedTimers?.some((timer) => List.isSameFiring(timer, firing))) Retries.pause(this, firing, this.wallMs())
    else if (!Retries.forget(this, firing)) return
    this.armTimers()
  }

  /** Ends the pauses of timers whose handlers have died, when an operator has removed the cause. */
  protected retryTimers(): void {
    if (Retries.forgetAll(this)) this.armTimers()
    this.probation?.release()
  }

  /** Removes the messages of unconsumed timers from the mailbox, when the process ceases to serve. */
  protected recallTimerMessages(): void {
    if (this.waiting === 0) return
    for (const message of this.queued.filter(({ firing }) => firing !== undefined)) this.cancel(message)
  }

  /** Called when the turn of a timer begins; `false` if the timer has been cancelled or replaced meanwhile. */
  beginsFiring(firing: Timer): boolean {
    return !this.isAtomic || this.#consume(firing)
  }

  /** Called when the handler of a timer has ended or died. */
  hasFired(firing: Timer): void {
    if (!this.isAtomic) this.#consume(firing)
  }

  #consume(firing: Timer): boolean {
    const timers = List.consumed(this.#present, firing, this.wallMs())
    if (timers !== undefined) this.#change(timers)
    return timers !== undefined
  }

  /** Called when the handler of a timer has crashed the process; returns whether that counts towards its restart limit. */
  protected timerDied(firing: Timer, detail: string): boolean {
    if (!this.isAtomic) {
      this.reportTimer(
        firing,
        `has crashed its process, and is dropped: only "eachCall" processes try again. ${detail}`
      )
      return true
    }
    if (Retries.countDeath(this, firing, this.wallMs())) return false
    Retries.suspend(this, firing, this.wallMs())
    const next = firing.everyMs === undefined
      ? "after a reset of its name, a move, or a restart of its node"
      : "after its period"
    const times = Retries.MAX_RETRIES + 1
    this.reportTimer(firing, `has crashed its process ${times} times. It is kept, and fires again ${next}. ${detail}`)
    return false
  }
}

/**
 * The timers of a process. They are kept in its claim and its image, so this part has no state of its own.
 *
 * The claim lists the timers that may fire. An `"eachCall"` process changes its agenda instead, which is part of its image: the
 * claim follows once that is stored, for a life only on its own node (`storage/commit/rowTimers.ts`).
 * Other processes change the claim at once.
 *
 * A timer that fires stays in the list until its handler has ended, or with `"eachCall"` until its turn commits. So its
 * message is not forwarded by a move, and not kept over a restart: the timer fires again.
 */
import { Cause, Duration, Exit } from "effect"
import { CallError, StoreUnavailable } from "../../SwormError.ts"
import { agendaOf, setAgenda } from "../image/image.ts"
import type { Change } from "../../protocol/rules/claimExtras.ts"
import type { Timer } from "../../protocol/rules/claims.ts"
import { callerOfTimer } from "../../protocol/wire/callFrames.ts"
import { describe } from "../../util/describe.ts"
import type { Arrival } from "../arrival.ts"
import type { Probation } from "../attempts.ts"
import type { ProcessBasics } from "../basics.ts"
import { type Envelope, NO_CHAIN } from "../envelope.ts"
import type { OwnerOf } from "../owner.ts"
import * as List from "../../protocol/rules/timers.ts"
import { nextRunMs } from "./cron.ts"
import * as Retries from "./retries.ts"
import { mailboxLimit } from "../capacity.ts"

/** Repeated timers of this period or longer can outlast a stay in memory, so the claim follows their ticks. */
const LONG_PERIOD_MS = 30_000
/** The clocks of nodes may differ this much before a timer counts as set by a wrong one. */
const MAX_SKEW_MS = 60_000

/** Whether a handler or a middleware has failed with an error of the program, which no caller gets. */
const isRefusal = (exit: Exit.Exit<unknown, unknown>): exit is Exit.Failure<unknown, unknown> =>
  exit._tag === "Failure" && !(Cause.squash(exit.cause) instanceof CallError) && Cause.hasFails(exit.cause)

/** Whether a turn was undone by its own fault, which no waiting mends: it has exceeded a limit, or was interrupted. */
const isOwnFault = (exit: Exit.Failure<unknown, unknown>): boolean => {
  const error = Cause.squash(exit.cause)
  if (!(error instanceof CallError)) return true
  return error.reason === "Encoding" || (error.reason === "Timeout" && !(error instanceof StoreUnavailable))
}

interface TimedProcess<P> extends ProcessBasics {
  readonly owner: Pick<OwnerOf<P>, "armTimers" | "listTimers" | "timerFailed" | "timerFired" | "timersOf">
  readonly queued: ReadonlyArray<Envelope>
  readonly probation: Probation | undefined
  readonly existing: { readonly arrival: Arrival | undefined; readonly early: ReadonlyArray<Change> | undefined }
  changeEarly(change: Change): void
  receive(envelope: Envelope): void
  cancel(envelope: Envelope): boolean
  nowMs(): number
  wallMs(): number
}

/** The timers in the earlier claim of a process that starts, for `dueAt` in its `init`. */
const inherited = new WeakMap<object, List.TimerList>()

export class Timetable<P extends TimedProcess<P>> {
  readonly #process: P

  constructor(process: P) {
    this.#process = process
  }

  // ---- the claim

  /** The timers in its claim; `undefined` while it has no claim. */
  get listedTimers(): List.TimerList | undefined {
    return this.#process.status === "starting" ? undefined : this.#process.owner.timersOf(this.#process)
  }

  /** Writes timers into the claim, and arms them. */
  listTimers(timers: List.TimerList, isStored = false): void {
    this.#process.owner.listTimers(this.#process, timers, isStored)
    this.#arm()
  }

  #arm(): void {
    if (this.#process.isServing) this.#process.owner.armTimers(this.#process)
  }

  inherit(claimed: List.TimerList): void {
    if (claimed.length > 0) inherited.set(this.#process, claimed)
  }

  /** Returns the timers for a new claim: those of the image or else of the earlier claim, with the changes of `init`. */
  firstTimers(claimed: List.TimerList, early: ReadonlyArray<Change>): List.TimerList {
    const process = this.#process
    inherited.delete(process)
    const agenda = agendaOf(process)
    for (const timer of agenda?.timers ?? claimed) this.#warnIfAhead(timer)
    if (agenda === undefined) return this.#afterInit(List.withoutWake(claimed), early, false)
    const timers = this.#afterInit(agenda.timers, early, true)
    if (!process.isAtomic) {
      // the type had `"eachCall"` in an earlier deployment
      setAgenda(process, undefined)
      return timers
    }
    if (timers !== agenda.timers) setAgenda(process, { ...agenda, timers })
    // the store may have an older image, with the timers of the earlier claim
    process.snapshots?.mayBeDue(List.earliestMs(claimed))
    // the image of a move may have a turn that was never stored; its source has listed the timers that were
    const committed = process.snapshots?.row.hasMovedHere === true ? undefined : process.snapshots?.lastAgenda?.timers
    return committed ?? List.withoutWake(claimed)
  }

  /** A repeated timer that is ahead of its schedule keeps its time: if this clock is the wrong one, runs would be repeated. */
  #warnIfAhead(timer: Timer): void {
    const { name, sworm } = this.#process
    const fromMs = this.#process.wallMs() + MAX_SKEW_MS
    if (timer.atMs <= (timer.everyMs === undefined ? nextRunMs(timer, fromMs) : fromMs + timer.everyMs)) return
    const text = `The timer "${timer.id}" of "${name}" of "${sworm}" skips its runs, since a clock was set back`
    this.#process.warn(`${text}. If this node's clock is right, cancel the timer and set it again`, "timer ahead")
  }

  #afterInit(timers: List.TimerList, early: ReadonlyArray<Change>, isExact: boolean): List.TimerList {
    for (const change of early) {
      if (change._tag === "SetTimer") {
        timers = List.withTimerOfInit(timers, change.timer, this.#process.wallMs(), isExact)
      } else if (change._tag === "ClearTimer") timers = List.withoutTimer(timers, change.id)
    }
    return timers
  }

  // ---- changes by the process's code

  /** Its timers with the changes that are not stored yet. */
  get #present(): List.TimerList {
    const process = this.#process
    const listed = this.listedTimers
    if (listed === undefined) return this.#afterInit([], process.existing.early ?? [], false)
    return process.isAtomic ? agendaOf(process)?.timers ?? List.madeExact(listed, process.wallMs()) : listed
  }

  /** The timers of an `"eachCall"` process without those changes. */
  get #stored(): List.TimerList {
    return this.#process.snapshots!.lastAgenda?.timers ?? List.madeExact(this.listedTimers!, this.#process.wallMs())
  }

  /** The timers with which it would start if `init` ended now. */
  get #starting(): List.TimerList {
    const process = this.#process
    const earlier = agendaOf(process)?.timers ?? List.madeExact(inherited.get(process) ?? [], process.wallMs())
    return this.#afterInit(earlier, process.existing.early ?? [], true)
  }

  /** All timers of the process except the one with this id. */
  timersBeside(id: string): List.TimerList {
    return List.withoutBusy(this.#present).filter((timer) => List.ownId(timer) !== id)
  }

  /** When the timer with this id is due next, after the message that is being handled; `Infinity` if there is none. */
  dueMs(id: string, isOfRead: boolean): number {
    const [{ atHand, isAtomic }, wallMs] = [this.#process, this.#process.wallMs()]
    const all = this.listedTimers === undefined ? this.#starting : isOfRead && isAtomic ? this.#stored : this.#present
    const timers = all.filter((timer) => List.ownId(timer) === id)
    if (isAtomic) return List.earliestMs(timers)
    const left = atHand?.firing && List.consumed(timers, atHand.firing, wallMs, nextRunMs)
    return List.earliestMs(List.madeExact(left ?? timers, wallMs))
  }

  /** Whether its code has marked it as busy. */
  get isBusy(): boolean {
    return List.isBusy(this.#present)
  }

  setBusy(isBusy: boolean): void {
    if (!isBusy) this.clearTimer(List.BUSY_ID)
    else if (!this.isBusy) this.setTimer(List.busySince(this.#process.wallMs()))
  }

  setTimer(timer: Timer, isOfTurn = false): void {
    const process = this.#process
    if (this.listedTimers === undefined) return process.changeEarly({ _tag: "SetTimer", timer })
    // an unchanged cron timer stays, since its replacement would skip a run that is due
    if (timer.cron !== undefined && this.#present.some((other) => List.isSameSetting(other, timer))) return
    // `run` starts before the timer that has woken its process, and would postpone it each time. It can still replace a message
    // that waits behind a handler
    const isAboutToFire = (other: Timer): boolean =>
      other.id === timer.id && this.#isExact(other) && other.atMs <= process.wallMs() &&
      (process.isFree || (process.isAtomic && !this.#hasMessageOf(other)))
    const isOwed = (replaced: Timer): boolean => !process.isAtomic && this.#hasMessageOf(replaced)
    const isOfInit = process.status === "restarting" || process.status === "waking"
    // a timer keeps its pauses if its own handler sets it, which may yet die, or if it is set again, as by `run` after each crash
    const isSetAgain = (tried: Timer): boolean => (isOfTurn ? List.isSameSetting : List.isSameMessage)(tried, timer)
    if (!isOfInit && process.atHand?.timer !== timer.id && !this.#present.some(isSetAgain)) {
      Retries.forget(process, timer)
    }
    this.#change(
      isOfInit || (!isOfTurn && this.#present.some(isAboutToFire))
        ? List.withTimerOfInit(this.#present, timer, process.wallMs(), process.isAtomic)
        : List.withTimer(this.#present, timer, isOwed)
    )
  }

  /** Also drops the timer's messages that wait in the mailbox. */
  clearTimer(id: string): void {
    const process = this.#process
    if (this.listedTimers === undefined) return process.changeEarly({ _tag: "ClearTimer", id })
    for (const message of process.queued.filter(({ timer }) => timer === id)) {
      if (process.cancel(message) && message.firing !== undefined && process.isAtomic) this.#answered(message.firing)
    }
    this.#change(List.withoutTimer(this.#present, id))
  }

  #change(timers: List.TimerList): void {
    const process = this.#process
    if (process.status === "closed" || List.areSameTimers(timers, this.#present)) return
    if (!process.isAtomic) return this.listTimers(timers)
    const { hasState, implementation } = process.type
    const isMerged = !hasState || implementation?.resolveConflict !== undefined
    const ended = isMerged ? List.endedBy(agendaOf(process)?.ended ?? [], this.#present, timers) : []
    setAgenda(process, { timers, ended, isStopping: agendaOf(process)?.isStopping === true })
    // outside a turn no reply waits for the commit
    if (process.isFree) process.snapshots?.schedule(0)
  }

  /** Puts a call of `stop` into the image, so that it takes effect even if this node is lost before the name has ended. */
  noteStop(): void {
    if (this.#process.isAtomic) setAgenda(this.#process, { timers: this.#present, ended: [], isStopping: true })
  }

  /** Called when a new image is stored. */
  stored(): void {
    const agenda = this.#process.isAtomic ? this.#process.snapshots!.lastAgenda : undefined
    if (agenda !== undefined) this.listTimers(agenda.timers, true)
  }

  // ---- firing

  /** Whether a timer's time is that of its next message, and stays so until that is handled. */
  #isExact({ everyMs }: Timer): boolean {
    return everyMs === undefined || (this.#process.isAtomic && this.#process.snapshots!.lastAgenda !== undefined)
  }

  /** The alarms for these timers of its claim: an exact timer rings once, and is armed again if it is not consumed. */
  alarmsOf(timers: List.TimerList): List.TimerList {
    Retries.keepAttemptsOf(this.#process, timers)
    return List.withoutBusy(timers).flatMap((timer) => {
      if (!this.#isExact(timer)) return [timer]
      const atMs = Retries.dueMs(this.#process, timer)
      return atMs === Infinity ? [] : [{ ...timer, atMs, everyMs: undefined }]
    })
  }

  /** Whether a timer may fire now; a full mailbox or a restart delays it. */
  takesTimer(): boolean {
    const { existing: { arrival }, isServing, queued } = this.#process
    // overdue timers wait for the messages that were queued at the source of a move: one of these may cancel them
    return isServing && queued.length < mailboxLimit(this.#process) &&
      arrival?.awaitsCommit(this.#process.nowMs()) !== true
  }

  #hasMessageOf(timer: Timer): boolean {
    const isOfIt = (envelope: Envelope | undefined): boolean =>
      envelope?.firing !== undefined && List.isSameFiring(envelope.firing, timer)
    return isOfIt(this.#process.atHand) || this.#process.queued.some(isOfIt)
  }

  fire({ id }: Timer): void {
    const process = this.#process
    const timer = this.listedTimers?.find((listed) => listed.id === id)
    if (timer === undefined) return
    if (this.#isExact(timer)) return this.#hasMessageOf(timer) ? undefined : this.#attempt(timer, timer)
    // a tick is skipped while the last one is still queued or handled: ticks would pile up behind a slow handler
    if (process.atHand?.timer === id || process.queued.some((envelope) => envelope.timer === id)) return
    if (process.isAtomic) return this.#beginAgenda(timer)
    if (timer.everyMs! >= LONG_PERIOD_MS) this.listTimers(List.madeExact(this.#present, process.wallMs()))
    this.#attempt(timer, undefined)
  }

  /** Turns the first tick of a repeated timer that only the claim has into a timer that is consumed like a single one. */
  #beginAgenda(timer: Timer): void {
    const nowMs = this.#process.wallMs()
    const others = this.listedTimers!.filter((other) => other !== timer)
    if (others.some((other) => List.ownId(other) === timer.id)) return
    this.listTimers([...others, ...List.withMissedTicks([timer], nowMs - timer.everyMs! + 1, nowMs)])
  }

  #attempt(timer: Timer, firing: Timer | undefined): void {
    if (this.#process.probation === undefined) return this.#send(timer, firing)
    const isListed = (other: Timer): boolean =>
      firing === undefined ? other.id === timer.id && other.tag === timer.tag : List.isSameFiring(other, firing)
    this.#process.probation.attempt({
      label: `its ${timer.id === List.ownId(timer) ? "" : "overdue "}timer "${List.ownId(timer)}"`,
      begin: (ended) => {
        if (this.listedTimers?.some(isListed) && !this.#hasMessageOf(timer)) return this.#send(timer, firing, ended)
        ended()
        this.#arm()
      }
    })
  }

  #send(timer: Timer, firing: Timer | undefined, ended?: () => void): void {
    const process = this.#process
    const { payload: encoded, tag } = timer
    const message = process.type.messages.get(tag)
    const lacksZone = List.scheduleOf(timer) !== undefined && nextRunMs(timer, timer.atMs) === Infinity
    const payload = lacksZone ? Exit.fail("this runtime lacks its time zone") : message?.payload.decode(encoded)
    if (message === undefined || payload?._tag !== "Success") {
      Retries.suspend(process, timer, process.wallMs())
      const why = payload === undefined ? `"${process.type.name}" has no message "${tag}"` : describe(payload)
      this.#report(timer, `can't be read here: ${why}. It is kept for a program that can`)
      ended?.()
      return this.#arm()
    }
    const id = List.ownId(timer)
    process.owner.timerFired?.(process, timer)
    process.receive({
      message,
      payload: payload.value,
      from: undefined,
      chain: NO_CHAIN,
      answer: (exit) => {
        if (exit._tag === "Failure" && firing !== undefined && this.#isListed(firing)) {
          if (isOwnFault(exit)) this.#failed(firing, "has had its turn undone", describe(exit), true)
        } else if (isRefusal(exit)) {
          this.#report(timer, `was answered with an error, and is not tried again: ${describe(exit)}`, true)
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
      firedMs: process.nowMs(),
      firing
    })
  }

  #isListed(firing: Timer): boolean {
    return this.listedTimers?.some((timer) => List.isSameFiring(timer, firing)) === true
  }

  /** Arms a timer again whose message was refused, interrupted or not stored. */
  #answered(firing: Timer): void {
    if (this.#isListed(firing)) Retries.pause(this.#process, firing, this.#process.wallMs())
    else if (!Retries.forget(this.#process, firing, this.listedTimers)) return
    this.#arm()
  }

  /** Ends the pauses of timers whose turns have failed, when an operator has removed the cause. */
  retryTimers(): void {
    if (Retries.forgetAll(this.#process)) this.#arm()
    this.#process.probation?.release()
  }

  /** Removes the messages of unconsumed timers from the mailbox, when the process ceases to serve. */
  recallTimerMessages(): void {
    for (const message of this.#process.queued.filter(({ firing }) => firing !== undefined)) {
      this.#process.cancel(message)
    }
  }

  /** Called when the turn of a timer begins; `false` if the timer has been cancelled or replaced meanwhile. */
  beginsFiring(firing: Timer): boolean {
    return !this.#process.isAtomic || this.#consume(firing)
  }

  /** Called when the handler of a timer has ended or died. */
  hasFired(firing: Timer): void {
    if (!this.#process.isAtomic) this.#consume(firing)
  }

  #consume(firing: Timer): boolean {
    const timers = List.consumed(this.#present, firing, this.#process.wallMs(), nextRunMs)
    if (timers !== undefined) this.#change(timers)
    return timers !== undefined
  }

  /** Called when the handler of a timer has crashed the process; returns whether that counts towards its restart limit. */
  timerDied(firing: Timer, detail: string): boolean {
    const process = this.#process
    if (!process.isAtomic) {
      const what = `has crashed its process, and ${
        firing.cron ? "this run " : ""
      }is dropped: only types with a state, and with durable: true or "eachCall", try again.`
      this.#report(firing, `${what} ${detail}`, true)
      return true
    }
    this.#failed(firing, "has crashed its process", detail, process.hosted.names === "durable")
    return false
  }

  #failed(firing: Timer, what: string, detail: string, persists: boolean): void {
    const nowMs = this.#process.wallMs()
    // a first or overdue tick is listed as a single timer, but pauses like its repeated one
    const repeated = this.listedTimers?.find((timer) => List.isRepeated(timer) && List.isSameMessage(timer, firing))
    const { failures, untilMs } = Retries.countFailure(this.#process, repeated ?? firing, nowMs, persists)
    if (failures < Retries.QUICK_TRIES) return
    const next = untilMs === Infinity
      ? "a move, or a restart of its node"
      : Duration.format(Duration.millis(untilMs - nowMs))
    this.#report(firing, `${what} ${failures} times. It is kept, and fires again after ${next}. ${detail}`)
  }

  #report(timer: Timer, detail: string, isSpent = false): void {
    this.#process.owner.timerFailed(this.#process, timer, detail, isSpent)
  }
}

/**
 * The image and the timers of an _atomic_ process, which stores each turn before it replies (`snapshot: "eachCall"`).
 * `nonAtomic.ts` has those of all other processes.
 *
 * - Timers and `stop` are part of the stored image, and a timer counts only once it is stored.
 * - A turn can be rolled back until it is stored, even if it has changed the state in place.
 * - A change outside a turn is stored soon afterwards, and its loss is logged.
 */
import type { Exit } from "effect"
import type { Timer } from "../../protocol/rules/claims.ts"
import * as List from "../../protocol/rules/timers.ts"
import { type Image, NO_TIMER_STATE, type TimerState } from "../image/image.ts"
import type { PackedState } from "../image/packedState.ts"
import { deletesProcess } from "../lifecycle/status.ts"
import type { Envelope } from "../messages/envelope.ts"
import { type ImageOrigin, isMessageOfFiring, type TimedProcess, TimerScheduler } from "../timers/timerScheduler.ts"
import { ProcessImage, type StoredImage, type Turn, type Writer } from "./processImage.ts"

/** Holds the state and the other stored data of a process that stores each turn before it replies. */
export class AtomicImage extends ProcessImage {
  get committedTimers(): List.TimerList {
    return this.history.committedTimers
  }

  protected get timerStateToStore(): TimerState | undefined {
    return this.parts.timerState
  }

  markStopping(): void {
    this.setTimerState({ ended: [], isStopping: true })
  }

  // ---- turns

  protected get recordsChanges(): boolean {
    return true
  }

  protected get lastIrreversibleVersion(): number {
    return this.stored?.version ?? 0
  }

  protected retainEncodedState(packed: PackedState | undefined): void {
    this.writableHistory.packed = packed
  }

  override beginTurn(): Turn {
    const history = this.writableHistory
    // The state is encoded before the turn, so that the turn can be rolled back. An existing encoding isn't reused
    // during a nested call, because the waiting handler may have changed the state in place.
    const isSaved = history.packed !== undefined && history.turns.length === 0
    if (!isSaved || history.stored === undefined) this.#saveBeforeTurn()
    return super.beginTurn()
  }

  #saveBeforeTurn(): void {
    const saved = this.save()
    const history = this.writableHistory
    if (history.stored !== undefined || history.turns.length > 0 || typeof saved === "string") return
    // The encoded state becomes the fallback only if it has no changes of a turn or a stream, since those changes may
    // yet be rolled back.
    if (!history.hasChangeOfWriter) history.beforeTurn = { ...saved, version: ++history.version }
  }

  override advanceTurnCheckpoints(inner?: Turn): void {
    if (this.history.turns.length > 0) this.save()
    super.advanceTurnCheckpoints(inner)
  }

  override markStored(stored: StoredImage): void {
    super.markStored(stored)
    const history = this.writableHistory
    // If nothing has changed since the snapshot was taken, the current state shares the snapshot's buffer, to save
    // memory.
    if (stored.version === history.version) history.packed = stored.packed
    history.committedTimers = (stored.image.timerState ?? NO_TIMER_STATE).timers
    this.release(stored.version)
  }

  // ---- changes made outside a turn

  protected beforeChangeOutsideTurn(): void {
    if (this.process.status === "closed") this.#warnOfClose()
    this.process.snapshots!.scheduleChangeOutsideTurn()
  }

  closed(): void {
    const losesStop = this.parts.isStopDue === true && !this.isStopping && this.history.turns.length === 0
    if (this.history.hasChangeOutsideTurn || losesStop) this.#warnOfClose()
  }

  #warnOfClose(): void {
    const { stopReason } = this.process.lifecycle
    // No warning is needed if the process is deleted, since that deletes its data anyway.
    if (!deletesProcess(stopReason)) this.warnOfLoss(`its process was closed (${stopReason})`)
  }

  // ---- crashes and merges

  protected recovered(restored: Image | undefined): void {
    const { committedTimers: timers, stored } = this
    this.set({
      timerState: stored === undefined && timers.length > 0 ? { ...NO_TIMER_STATE, timers } : stored?.image.timerState
    })
    this.replaceStored(stored && restored && { ...stored, image: { ...stored.image, state: restored.state } })
    this.reportRemovedChanges(stored?.version ?? 0, "its process has crashed", false)
  }

  override replace(merged: Image, dropsOwnChanges: boolean): void {
    this.set({ timerState: merged.timerState })
    super.replace(merged, dropsOwnChanges)
  }
}

/** Manages the timers of a process that stores each turn. A timer takes effect only once it is stored. */
export class AtomicTimerScheduler<P extends TimedProcess<P>> extends TimerScheduler<P> {
  override inherit(claimed: List.TimerList, origin: ImageOrigin): void {
    const { image, snapshots } = this.process
    if (image.parts.timerState !== undefined) {
      snapshots!.recordPossibleDueTime(List.earliestMs([...claimed, ...image.timers]))
    }
    super.inherit(claimed, origin)
  }

  /**
   * Whether the timer in the claim has the correct next tick. Each tick stores a snapshot, so an instance that starts
   * from its args can't have missed a tick. If the snapshots of a timer with a short period are lost, its claim is
   * behind, and the new instance handles one tick immediately.
   */
  protected claimHasNextTick(_: Timer, origin: ImageOrigin): boolean {
    return origin === "args"
  }

  /**
   * Returns the timers for the process's first claim. The timers that `init` has set count before they are stored,
   * since an instance without their state would set them again.
   */
  override timersForNewClaim(): List.TimerList {
    const { image, status } = this.process
    if (status === "starting") image.commitTimers(image.timers)
    return super.timersForNewClaim()
  }

  override publish(): void {
    if (this.process.image.parts.timerState !== undefined) super.publish()
  }

  // ---- changes by the code of the process

  /**
   * A first `init` runs again if its node was lost before the first state was stored. If the timer of the earlier `init`
   * has become due meanwhile, that timer stands for the new one, so that its message is handled only once.
   */
  override set(writer: Writer | undefined, timer: Timer): void {
    const { image, status, type } = this.process
    const isOverdueOriginal = (other: Timer): boolean =>
      !List.isRepeated(other) && other.atMs <= this.process.wallMs() && List.isSameMessage(other, timer) &&
      image.committedTimers.includes(other)
    const isFirstInit = status === "starting" && type.hasState && image.awaitsInit
    if (!isFirstInit || List.isRepeated(timer) || !image.timers.some(isOverdueOriginal)) super.set(writer, timer)
  }

  protected isYetToFire(timer: Timer): boolean {
    return this.process.isFree || !this.hasMessageOf(timer)
  }

  /**
   * Whether a timer that has been replaced must fire nevertheless. That is the case only if the timer's own handler has
   * replaced it. A timer message that is still queued is dropped with its timer.
   */
  protected mustStillFire(replaced: Timer, writer: Writer | undefined): boolean {
    const { currentEnvelope } = this.process
    return writer === currentEnvelope?.turn && isMessageOfFiring(currentEnvelope, replaced)
  }

  protected get isMerged(): boolean {
    const { hasState, implementation } = this.process.type
    return !hasState || implementation?.resolveConflict !== undefined
  }

  /** Schedules a commit for a timer that has changed outside a turn, since no turn would store that change. */
  protected changed(): void {
    const { isFree, isServing, snapshots } = this.process
    if (isFree && isServing) snapshots!.schedule(0)
  }

  // ---- firing

  override beginsFiring(envelope: Envelope): boolean {
    if (!super.beginsFiring(envelope)) return false
    envelope.firingSinceMs = this.process.wallMs()
    envelope.turn!.whenHalfDone(() => this.setTimers([...this.upcoming, List.halfDoneMark(envelope.firing!)]))
    return true
  }

  /** Consumes the timer only if its turn commits. Otherwise the timer stays, and fires again. */
  handlerEnded(envelope: Envelope, exit: Exit.Exit<unknown, unknown>, commits: boolean): void {
    if (commits) this.consume(envelope, exit)
  }

  timerDied(firing: Timer, detail: string): boolean {
    this.failed(firing, "has crashed its process", detail)
    return false
  }
}

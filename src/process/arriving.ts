/**
 * The target's copy of a moved process (PROTOCOL R6): it is prepared, serves once the move is committed, and receives the
 * messages that were queued at the source.
 */
import type { Effect } from "effect"
import type { Numbered } from "../protocol/wire/callFrames.ts"
import { CastLog } from "../protocol/rules/casts.ts"
import type { SectionId } from "../protocol/rules/ids.ts"
import type { StartFailed } from "../SwormError.ts"
import type { GivenState } from "./processCode.ts"
import { TimedProcess } from "./timers/state.ts"

/** Time to wait for the next part of a commit, while the copy already serves because the source has released its claim. */
const COMMIT_MS = 2000

/** Deferred start of a moved process that must first `acquire` what its old copy still holds. */
export interface Late {
  readonly from: SectionId
  readonly state: GivenState | undefined
  /** Nodes on which it failed to start. */
  readonly tried: ReadonlyArray<string>
  /** Deadline for retrying a busy node. */
  readonly untilMs?: number
}

/** State of an incoming move; allocated only for processes that were moved. */
class Arrival {
  from: SectionId | undefined
  offeredEpoch = 0
  /** Epoch and number of the last part of a commit that was received. */
  epoch = 0
  part = 0
  /** Deadline for the next part. */
  untilMs = 0
  late: Late | undefined
}

export abstract class Arriving extends TimedProcess {
  #arrival: Arrival | undefined
  #casts: CastLog<Numbered> | undefined

  /** Marks the copy as prepared from a claim that was offered at this epoch. It serves once the move is committed. */
  prepared(from: SectionId, offeredEpoch: number): void {
    this.become("prepared")
    const arrival = this.#arrival ??= new Arrival()
    arrival.from = from
    arrival.offeredEpoch = offeredEpoch
  }

  /** Section of the source node, until this copy serves. */
  get preparedFrom(): SectionId | undefined {
    return this.#arrival?.from
  }

  /** Epoch of the claim that the source offered; this copy has a higher one. */
  get preparedAbove(): number {
    return this.#arrival?.offeredEpoch ?? 0
  }

  /** Called when the process begins to serve; from `prepared`, the messages of the commit are still to come. */
  protected hasArrived(isPrepared: boolean): void {
    if (this.#arrival === undefined) return
    if (isPrepared) this.#arrival.untilMs = this.nowMs() + COMMIT_MS
    this.#arrival.from = undefined
  }

  /** Whether this part of a commit, or a later one, was received before: a repeated part is ignored. */
  hasPart(epoch: number, part: number): boolean {
    const last = this.#arrival
    return last !== undefined && (last.epoch > epoch || (last.epoch === epoch && last.part >= part))
  }

  /** Records a part of a commit, before its messages are put into the mailbox. */
  partCame(epoch: number, part: number): void {
    const arrival = this.#arrival ??= new Arrival()
    arrival.epoch = epoch
    arrival.part = part
  }

  /** Called when the messages of a part are in the mailbox; after the last part no more are expected. */
  partReceived(isLast: boolean): void {
    if (this.#arrival !== undefined) this.#arrival.untilMs = isLast ? 0 : this.nowMs() + COMMIT_MS
  }

  /** Whether messages that were queued at the source may still arrive with the commit. */
  awaitsCommit(nowMs: number): boolean {
    return this.status === "prepared" || (this.#arrival !== undefined && this.#arrival.untilMs > nowMs)
  }

  /** Overdue timers wait for the messages that were queued at the source: one of these may cancel them. */
  override takesTimer(): boolean {
    return super.takesTimer() && (this.#arrival === undefined || !this.awaitsCommit(this.nowMs()))
  }

  // ---- deferred start

  /** Called instead of `start` where the process has to `acquire` what its old copy still holds. */
  startLate(late: Late): Effect.Effect<void, StartFailed> {
    const arrival = this.#arrival ??= new Arrival()
    arrival.late = late
    return this.rest(late.state)
  }

  /** The deferred start, until the process has started here. */
  get late(): Late | undefined {
    return this.#arrival?.late
  }

  /** Called when the process has started, or restarts from another state. */
  protected endLate(): void {
    if (this.#arrival !== undefined) this.#arrival.late = undefined
  }

  /** Whether a moved process has yet to start: none of its code has seen its state on this node. */
  get isYetToStart(): boolean {
    return this.status === "waking" && this.late !== undefined
  }

  /** Records the nodes on which it failed to start, and the deadline for retrying a busy one. */
  triedAt(tried: ReadonlyArray<string>, untilMs: number): void {
    if (this.#arrival?.late !== undefined) this.#arrival.late = { ...this.#arrival.late, tried, untilMs }
  }

  /** Makes a process that failed to start here passive until it is moved again; `false` if it was closed meanwhile. */
  awaitMove(): boolean {
    if (this.status !== "waking") return false
    this.become("passive")
    return true
  }

  // ---- casts: the log of a process moves with it

  /** The last cast received from each sender; created with the first one. */
  get casts(): CastLog<Numbered> | undefined {
    return this.#casts
  }

  logCasts(): CastLog<Numbered> {
    return this.#casts ??= new CastLog()
  }

  forgetCasts(): void {
    this.#casts = undefined
  }
}

/**
 * The target's side of a move (PROTOCOL R6). The new instance is prepared, serves once the move is committed, and
 * receives the messages that were queued at the source.
 */
import type { Effect } from "effect"
import type { StartFailed } from "../SwormError.ts"
import type { GivenState } from "./image/image.ts"
import type { SectionId } from "../protocol/rules/ids.ts"
import type { ProcessBasics } from "./basics.ts"

/**
 * How long an instance waits for the next part of a move's commit. The instance already serves during that wait,
 * because the source has released its claim.
 */
const COMMIT_PART_TIMEOUT_MS = 2000

/**
 * A start that is deferred after a move, because `acquire` or `init` needs what the old instance releases or saves when
 * it closes.
 */
export interface DeferredStart {
  readonly from: SectionId
  readonly state: GivenState | undefined
  /** The nodes on which the process has failed to start. */
  readonly tried: ReadonlyArray<string>
  /** Deadline for retrying a busy node. */
  readonly untilMs?: number
}

interface ArrivingProcess extends ProcessBasics {
  readonly code: { startWithoutInit(state: GivenState | undefined): Effect.Effect<void, StartFailed> }
}

export class Arrival {
  readonly #process: ArrivingProcess
  #source: SectionId | undefined
  #offeredEpoch = 0
  #preparedAtMs = 0
  /** The epoch and the part number of the last commit request that has arrived from the source. */
  #lastCommitEpoch = 0
  #lastCommitPart = 0
  #nextPartDeadlineMs = 0
  #deferredStart: DeferredStart | undefined

  constructor(process: ArrivingProcess) {
    this.#process = process
  }

  /** Records the source of the move, and the epoch of the claim that it has offered. */
  prepared(from: SectionId, offeredEpoch: number): void {
    this.#source = from
    this.#offeredEpoch = offeredEpoch
    this.#preparedAtMs = this.#process.nowMs()
  }

  get preparedMs(): number {
    return this.#preparedAtMs
  }

  /** Section of the source node, until this instance serves. */
  get preparedFrom(): SectionId | undefined {
    return this.#source
  }

  /** The epoch of the claim that the source has offered. This instance has a higher epoch. */
  get preparedAbove(): number {
    return this.#offeredEpoch
  }

  /** Called when the process begins to serve. If it was `prepared`, the source's queued messages have yet to arrive. */
  onServing(isPrepared: boolean): void {
    if (isPrepared) this.#nextPartDeadlineMs = this.#process.nowMs() + COMMIT_PART_TIMEOUT_MS
    this.#source = undefined
  }

  /** Records a part of the move's commit. Returns `false` if this part, or a later part, has already arrived. */
  acceptCommitPart(epoch: number, part: number): boolean {
    if (this.#lastCommitEpoch > epoch || (this.#lastCommitEpoch === epoch && this.#lastCommitPart >= part)) return false
    this.#lastCommitEpoch = epoch
    this.#lastCommitPart = part
    return true
  }

  /** Called when the messages of a part of the commit are in the mailbox. No more are expected after the last part. */
  onCommitPartReceived(isLast: boolean): void {
    this.#nextPartDeadlineMs = isLast ? 0 : this.#process.nowMs() + COMMIT_PART_TIMEOUT_MS
  }

  /** Whether messages that were queued at the source may still arrive with the commit. */
  awaitsCommit(nowMs: number): boolean {
    return this.#process.status === "prepared" || this.#nextPartDeadlineMs > nowMs
  }

  // ---- deferred start

  /** Called instead of `start` if the old instance has to close first. */
  deferStart(deferredStart: DeferredStart): Effect.Effect<void, StartFailed> {
    this.#deferredStart = deferredStart
    return this.#process.code.startWithoutInit(deferredStart.state)
  }

  /** The deferred start, until the process has started here. */
  get deferredStart(): DeferredStart | undefined {
    return this.#deferredStart
  }

  /** Called when the process has started, or restarts from another state. */
  clearDeferredStart(): void {
    this.#deferredStart = undefined
  }

  /** Records the nodes on which the process has failed to start, and the deadline for retrying a busy node. */
  recordFailedStart(tried: ReadonlyArray<string>, untilMs: number): void {
    if (this.#deferredStart !== undefined) this.#deferredStart = { ...this.#deferredStart, tried, untilMs }
  }
}

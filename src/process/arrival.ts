/**
 * The target's copy of a moved process (PROTOCOL R6): it is prepared, serves once the move is committed, and receives the
 * messages that were queued at the source.
 */
import type { Effect } from "effect"
import type { StartFailed } from "../SwormError.ts"
import type { GivenState } from "./image/image.ts"
import type { SectionId } from "../protocol/rules/ids.ts"
import type { ProcessBasics } from "./basics.ts"

/** Time to wait for the next part of a commit, while the copy already serves because the source has released its claim. */
const COMMIT_MS = 2000

/** The deferred start of a moved process. Its `acquire` or `init` needs what the old instance releases or saves when it closes. */
export interface Late {
  readonly from: SectionId
  readonly state: GivenState | undefined
  /** Nodes on which it failed to start. */
  readonly tried: ReadonlyArray<string>
  /** Deadline for retrying a busy node. */
  readonly untilMs?: number
}

interface ArrivingProcess extends ProcessBasics {
  readonly code: { rest(state: GivenState | undefined): Effect.Effect<void, StartFailed> }
}

export class Arrival {
  readonly #process: ArrivingProcess
  #from: SectionId | undefined
  #offeredEpoch = 0
  #preparedMs = 0
  /** Epoch and number of the last part of a commit that was received. */
  #epoch = 0
  #part = 0
  /** Deadline for the next part. */
  #untilMs = 0
  #late: Late | undefined

  constructor(process: ArrivingProcess) {
    this.#process = process
  }

  /** Records the source of the move, and the epoch of the claim that it has offered. */
  prepared(from: SectionId, offeredEpoch: number): void {
    this.#from = from
    this.#offeredEpoch = offeredEpoch
    this.#preparedMs = this.#process.nowMs()
  }

  get preparedMs(): number {
    return this.#preparedMs
  }

  /** Section of the source node, until this copy serves. */
  get preparedFrom(): SectionId | undefined {
    return this.#from
  }

  /** Epoch of the claim that the source offered; this copy has a higher one. */
  get preparedAbove(): number {
    return this.#offeredEpoch
  }

  /** Called when the process begins to serve; from `prepared`, the messages of the commit are still to come. */
  serves(isPrepared: boolean): void {
    if (isPrepared) this.#untilMs = this.#process.nowMs() + COMMIT_MS
    this.#from = undefined
  }

  /** Records a part of a commit; `false` if it, or a later one, was received before. */
  takesPart(epoch: number, part: number): boolean {
    if (this.#epoch > epoch || (this.#epoch === epoch && this.#part >= part)) return false
    this.#epoch = epoch
    this.#part = part
    return true
  }

  /** Called when the messages of a part are in the mailbox; after the last part no more are expected. */
  partReceived(isLast: boolean): void {
    this.#untilMs = isLast ? 0 : this.#process.nowMs() + COMMIT_MS
  }

  /** Whether messages that were queued at the source may still arrive with the commit. */
  awaitsCommit(nowMs: number): boolean {
    return this.#process.status === "prepared" || this.#untilMs > nowMs
  }

  // ---- deferred start

  /** Called instead of `start` if the old instance has to close first. */
  startLate(late: Late): Effect.Effect<void, StartFailed> {
    this.#late = late
    return this.#process.code.rest(late.state)
  }

  /** The deferred start, until the process has started here. */
  get late(): Late | undefined {
    return this.#late
  }

  /** Called when the process has started, or restarts from another state. */
  endLate(): void {
    this.#late = undefined
  }

  /** Records the nodes on which it failed to start, and the deadline for retrying a busy one. */
  triedAt(tried: ReadonlyArray<string>, untilMs: number): void {
    if (this.#late !== undefined) this.#late = { ...this.#late, tried, untilMs }
  }
}

/**
 * Shares a node's processor between the program's code and the node itself. Handlers, starts and closes run immediately
 * until they have held the event loop for a slice of time. Further work waits in lanes, each of which gets a slice in
 * each turn of the loop. Renewals, heartbeats, acknowledgements and replies never wait there, so a busy node stays a
 * member.
 *
 * Quick code is worth neither a queue nor a reading of the clock. While all code is quick, only a sample is measured,
 * and only the messages of other nodes wait.
 *
 * A handler that resumes after a wait can't be delayed at that point. So its remaining processor time is estimated for
 * each message type, and booked in advance, when the handler first waits.
 */
import { Effect, Fiber, Scheduler } from "effect"
import type { After } from "./alarms.ts"
import { WorkLane } from "./lane.ts"

const SLICE_MS = 5
/**
 * A lane's slice is half of the time for which the lane has waited, up to this limit, so that other work can't starve
 * the lane.
 */
const MAX_SLICE_MS = 25
/** After long slices, the lanes pause for this fraction of the time that they have used. */
const REST_SHARE = 1 / 40
const MAX_REST_MS = 10
/** A run of the program's code counts as quick if it takes less than this. */
const QUICK_MS = 0.1
/** After this many quick runs in a row, all code counts as quick. */
const QUICK_RUNS = 256
/** While all code is quick, only one in this many runs is measured. */
const SAMPLE_EVERY = 64
/**
 * A slice begins only after this much slow code, or this many runs, because ending a slice costs a task of the event
 * loop.
 */
const SIGNIFICANT_MS = 1
const SIGNIFICANT_RUNS = 8
/** Limit of the processor time that is booked ahead. */
const MAX_BOOKED_MS = 250
/** Weight of a new sample in the estimate of a message. */
const SMOOTHING = 1 / 8

/** The result of `begin` for code that isn't measured. */
export const UNMEASURED = -1

export interface PacerParts {
  /** Reads a monotonic clock in fractional ms. */
  readonly nowMs: () => number
  /** Runs a function in the next turn of the event loop. */
  readonly soon: (run: () => void) => void
  readonly after: After
}

/** The processor time of a message's handlers after their last wait. */
interface ResumeCost {
  meanMs: number
  lastMs: number
}

/** Whether the current fiber can wait, which a fiber of `runSync` can't. */
export const mayWait = (): boolean => Fiber.getCurrent()?.getRef(Scheduler.Scheduler).executionMode !== "sync"

export class Pacer {
  /**
   * The lane for work whose callers have already been admitted: the queued messages of mailboxes, and the local calls
   * of handlers.
   */
  readonly admitted: WorkLane
  /** The lane for starting, waking and closing processes. */
  readonly lifecycle: WorkLane
  /** The lane for timers, and for casts from this node. */
  readonly background: WorkLane
  /** The lane for new calls from this node, and for all messages from other nodes. */
  readonly messages: WorkLane
  readonly #lanes: ReadonlyArray<WorkLane>
  readonly #parts: PacerParts
  readonly #resumeCosts = new Map<object, ResumeCost>()
  /** End of the current slice; `Infinity` while the next turn isn't scheduled. */
  #sliceEndMs = Infinity
  /** The last reading of the clock. */
  #lastReadMs = 0
  /** The time that slow code has taken in this slice, and the number of measured runs in this slice. */
  #slowMs = 0
  #runs = 0
  #quickRuns = 0
  #runsToSkip = 0
  #bookedUntilMs = 0
  #isOverbooked = false

  constructor(parts: PacerParts) {
    this.#parts = parts
    const lane = (): WorkLane => new WorkLane(parts.nowMs, () => this.#openSlice())
    this.#lanes = [this.admitted = lane(), this.lifecycle = lane(), this.background = lane(), this.messages = lane()]
  }

  /** Whether slow code has used up the slice. */
  get isBusy(): boolean {
    return this.#slowMs >= SLICE_MS || this.#isOverbooked
  }

  /** Whether new work of this node has to wait in a lane. */
  mustQueue(lane: WorkLane): boolean {
    return this.#slowMs >= SLICE_MS || this.#isOverbooked || (this.#quickRuns < QUICK_RUNS && lane.size > 0)
  }

  /** Whether work has to wait in a lane even if it is quick. */
  mustQueueQuickWork(lane: WorkLane): boolean {
    return lane.size > 0 || this.#lastReadMs >= this.#sliceEndMs || this.#isOverbooked
  }

  /**
   * Begins measuring a run of the program's code. Unless the result is `UNMEASURED`, the caller must pass it to `end`.
   */
  begin(): number {
    if (this.#runsToSkip === 0) return this.#readClock()
    this.#runsToSkip--
    return UNMEASURED
  }

  /** Ends a measurement, and returns how long the code has taken. */
  end(beganMs: number): number {
    const tookMs = this.#readClock() - beganMs
    this.#recordRun(tookMs)
    if (++this.#runs < SIGNIFICANT_RUNS && this.#slowMs < SIGNIFICANT_MS) return tookMs
    this.#openSlice()
    if (this.#quickRuns >= QUICK_RUNS) this.#runsToSkip = SAMPLE_EVERY - 1
    return tookMs
  }

  #recordRun(tookMs: number): void {
    if (tookMs < QUICK_MS) return void (this.#quickRuns = Math.min(QUICK_RUNS, this.#quickRuns + 1))
    this.#quickRuns = this.#runsToSkip = 0
    this.#slowMs += tookMs
  }

  /** Books the estimated remaining time of a handler that waits for the first time. */
  onHandlerSuspended(message: object): void {
    const costMs = this.#resumeCosts.size === 0 ? 0 : this.#resumeCosts.get(message)?.meanMs ?? 0
    if (costMs === 0) return
    this.#bookedUntilMs = Math.max(this.#bookedUntilMs, this.#readClock()) + costMs
    const aheadMs = this.#bookedUntilMs - this.#lastReadMs
    if (aheadMs <= MAX_BOOKED_MS || this.#isOverbooked) return
    this.#isOverbooked = true
    this.#parts.after(aheadMs - MAX_BOOKED_MS / 2, () => {
      this.#isOverbooked = false
      this.#openSlice()
    })
  }

  /**
   * Updates the estimate when a handler ends after a wait. The time since the last reading of the clock in this turn is
   * attributed to the handler.
   */
  onResumedHandlerEnded(message: object): void {
    const sinceMs = this.#sliceEndMs === Infinity ? undefined : this.#lastReadMs
    const tookMs = this.#readClock() - (sinceMs ?? this.#lastReadMs)
    this.#openSlice()
    const cost = this.#resumeCosts.get(message)
    if (cost === undefined) {
      if (tookMs >= SIGNIFICANT_MS) this.#resumeCosts.set(message, { meanMs: 0, lastMs: tookMs })
      return
    }
    // The first handler of a turn can't be measured. The estimate then decays, until handlers follow each other closely
    // again.
    if (sinceMs === undefined) cost.meanMs *= 1 - SMOOTHING / 4
    else if (cost.meanMs < Math.min(tookMs, cost.lastMs)) cost.meanMs = Math.min(tookMs, cost.lastMs)
    // The sample is capped, because a single outlier may be a stall of the machine.
    else cost.meanMs += (Math.min(tookMs, 2 * Math.max(cost.lastMs, cost.meanMs)) - cost.meanMs) * SMOOTHING
    if (sinceMs !== undefined) cost.lastMs = tookMs
    if (cost.meanMs < QUICK_MS && sinceMs !== undefined) this.#resumeCosts.delete(message)
  }

  /** Waits in a lane. */
  wait(lane: WorkLane): Effect.Effect<void> {
    return Effect.callback<void>((resume) =>
      mayWait() ? lane.add({ run: () => resume(Effect.void) }) : resume(Effect.void)
    )
  }

  /** Runs before the program's code that starts or closes a process, and waits if the current slice is over. */
  readonly lifecycleTurn: Effect.Effect<void> = Effect.suspend(() => {
    this.#openSlice()
    return this.#readClock() < this.#sliceEndMs ? Effect.void : this.wait(this.lifecycle)
  })

  #readClock(): number {
    return this.#lastReadMs = this.#parts.nowMs()
  }

  #openSlice(): void {
    if (this.#sliceEndMs !== Infinity) return
    this.#sliceEndMs = this.#readClock() + SLICE_MS - this.#slowMs
    this.#parts.soon(this.#runLanes)
  }

  #mayWork(lane: WorkLane): boolean {
    return lane.size > 0 && (!this.#isOverbooked || lane === this.lifecycle)
  }

  readonly #runLanes = (): void => {
    this.#slowMs = this.#runs = this.#runsToSkip = 0
    if (!this.#lanes.some((lane) => this.#mayWork(lane))) return void (this.#sliceEndMs = Infinity)
    const beganMs = this.#readClock()
    for (const lane of this.#lanes) {
      if (!this.#mayWork(lane)) continue
      const waitedMs = this.#readClock() - lane.idleSinceMs
      this.#sliceEndMs = this.#lastReadMs + Math.max(SLICE_MS, Math.min(MAX_SLICE_MS, waitedMs / 2))
      lane.runJobs(() => {
        if (this.#readClock() >= this.#sliceEndMs || !this.#mayWork(lane)) return false
        this.#slowMs = 0
        return true
      })
    }
    // The lanes pause, because a reply takes several turns of the event loop, and each turn would wait for another long
    // handler.
    const restMs = Math.min(MAX_REST_MS, Math.floor((this.#lastReadMs - beganMs) * REST_SHARE))
    if (restMs === 0) this.#parts.soon(this.#runLanes)
    else this.#parts.after(restMs, this.#runLanes)
  }
}

/** Returns a pacer that never delays work. It suits a test clock, whose jumps are not processor time. */
export const unpaced = (): Pacer => new Pacer({ nowMs: () => 0, soon: () => {}, after: () => {} })

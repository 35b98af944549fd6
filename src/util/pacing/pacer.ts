/**
 * Shares a node's processor between the program's code and the node itself. Handlers, starts and closes run immediately
 * until they have held the event loop for a slice of time. Further work waits in lanes, each of which gets a slice in
 * each turn of the loop. Renewals, heartbeats, acknowledgements and replies never wait there, so a busy node stays a
 * member.
 *
 * Code that finishes quickly is worth neither a queue nor a reading of the clock. While all of the program's code is
 * quick, only a sample of it is measured, and only the messages from other nodes wait in a queue.
 *
 * A handler that resumes after a wait can't be delayed at that point. So the handler's remaining processor time is
 * estimated for each message type, and reserved in advance, when the handler first waits.
 */
import { Effect, Fiber, Scheduler } from "effect"
import type { After } from "../time/alarms.ts"
import { WorkLane } from "./workLane.ts"

const SLICE_MS = 5
/**
 * The time slice of a lane is half of the time for which the lane has waited, up to this limit, so that other work
 * can't starve the lane.
 */
const MAX_SLICE_MS = 25
/** After long time slices, the queues of work pause for this fraction of the time that they have used. */
const PAUSE_FRACTION = 1 / 40
const MAX_PAUSE_MS = 10
/** One execution of the program's code, such as a handler, counts as quick if it takes less than this. */
const MAX_QUICK_MS = 0.1
/** After this many quick executions of the program's code in a row, the pacer assumes that all code is quick. */
const MIN_QUICK_EXECUTIONS = 256
/** While all of the program's code is quick, only one in this many executions is timed. */
const SAMPLE_EVERY = 64
/**
 * A time slice begins once slow code has taken this long. It doesn't begin at once, because ending a slice costs a task
 * of the event loop.
 */
const SIGNIFICANT_MS = 1
/** A time slice also begins after this many timed executions, however short they were. */
const SIGNIFICANT_RUNS = 8
/**
 * The most processor time that may be reserved for suspended handlers that have yet to resume. Beyond this limit, new
 * messages wait.
 */
const MAX_RESERVED_MS = 250
/**
 * The weight of a new measurement in the moving average of the processor time that a message's handler takes after it
 * resumes.
 */
const SMOOTHING_WEIGHT = 1 / 8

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

/** Limits how long the program's code holds the event loop, and queues further work in lanes. */
export class Pacer {
  /**
   * The queue for work whose callers have already been admitted: the waiting messages of mailboxes, and the local calls
   * that handlers make.
   */
  readonly admitted: WorkLane
  /** The queue for starting, waking and closing processes. */
  readonly lifecycle: WorkLane
  /** The queue for timers, and for casts from this node. */
  readonly background: WorkLane
  /** The queue for new calls from this node, and for all messages from other nodes. */
  readonly messages: WorkLane
  readonly #lanes: ReadonlyArray<WorkLane>
  readonly #parts: PacerParts
  readonly #resumeCosts = new Map<object, ResumeCost>()
  /**
   * When the current time slice ends. The value is `Infinity` while no slice is open, and `#runLanes` isn't scheduled.
   */
  #sliceEndMs = Infinity
  /** The last reading of the clock. */
  #lastReadMs = 0
  /**
   * The time that slow code has taken in the current time slice. The next field counts the timed executions in that
   * slice.
   */
  #slowMs = 0
  #timedExecutions = 0
  #quickExecutions = 0
  #executionsToSkip = 0
  #reservedUntilMs = 0
  #isOverReserved = false

  constructor(parts: PacerParts) {
    this.#parts = parts
    const lane = (): WorkLane => new WorkLane(parts.nowMs, () => this.#openSlice())
    this.#lanes = [this.admitted = lane(), this.lifecycle = lane(), this.background = lane(), this.messages = lane()]
  }

  /**
   * True if slow code has used up the current time slice, or suspended handlers have reserved too much processor time.
   */
  get isBusy(): boolean {
    return this.#slowMs >= SLICE_MS || this.#isOverReserved
  }

  /** Whether new work that originates on this node has to wait in the given queue instead of running now. */
  mustQueue(lane: WorkLane): boolean {
    return this.#slowMs >= SLICE_MS || this.#isOverReserved ||
      (this.#quickExecutions < MIN_QUICK_EXECUTIONS && lane.size > 0)
  }

  /** Whether work has to wait in the given queue even if the work is quick. */
  mustQueueQuickWork(lane: WorkLane): boolean {
    return lane.size > 0 || this.#lastReadMs >= this.#sliceEndMs || this.#isOverReserved
  }

  /**
   * Begins timing one execution of the program's code. Unless the result is `UNMEASURED`, the caller must pass it to
   * `end`.
   */
  begin(): number {
    if (this.#executionsToSkip === 0) return this.#readClock()
    this.#executionsToSkip--
    return UNMEASURED
  }

  /** Ends a measurement, and returns how long the code has taken. */
  end(beganMs: number): number {
    const tookMs = this.#readClock() - beganMs
    this.#recordExecution(tookMs)
    if (++this.#timedExecutions < SIGNIFICANT_RUNS && this.#slowMs < SIGNIFICANT_MS) return tookMs
    this.#openSlice()
    if (this.#quickExecutions >= MIN_QUICK_EXECUTIONS) this.#executionsToSkip = SAMPLE_EVERY - 1
    return tookMs
  }

  #recordExecution(tookMs: number): void {
    if (tookMs < MAX_QUICK_MS) {
      return void (this.#quickExecutions = Math.min(MIN_QUICK_EXECUTIONS, this.#quickExecutions + 1))
    }
    this.#quickExecutions = this.#executionsToSkip = 0
    this.#slowMs += tookMs
  }

  /**
   * Reserves the processor time that a handler is estimated to need after it resumes. The method is called when the
   * handler waits for the first time.
   */
  onHandlerSuspended(message: object): void {
    const costMs = this.#resumeCosts.size === 0 ? 0 : this.#resumeCosts.get(message)?.meanMs ?? 0
    if (costMs === 0) return
    this.#reservedUntilMs = Math.max(this.#reservedUntilMs, this.#readClock()) + costMs
    const aheadMs = this.#reservedUntilMs - this.#lastReadMs
    if (aheadMs <= MAX_RESERVED_MS || this.#isOverReserved) return
    this.#isOverReserved = true
    this.#parts.after(aheadMs - MAX_RESERVED_MS / 2, () => {
      this.#isOverReserved = false
      this.#openSlice()
    })
  }

  /**
   * Updates the estimated processor time of a message's handlers, when a handler finishes after a wait. The time since
   * the last reading of the clock in this iteration of the event loop is attributed to the handler.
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
    // The first handler in an iteration of the event loop can't be timed, so its message's estimate decays instead,
    // until handlers follow each other closely again.
    if (sinceMs === undefined) cost.meanMs *= 1 - SMOOTHING_WEIGHT / 4
    else if (cost.meanMs < Math.min(tookMs, cost.lastMs)) cost.meanMs = Math.min(tookMs, cost.lastMs)
    // The measurement is capped before it enters the average, because a single outlier may be a stall of the machine.
    else cost.meanMs += (Math.min(tookMs, 2 * Math.max(cost.lastMs, cost.meanMs)) - cost.meanMs) * SMOOTHING_WEIGHT
    if (sinceMs !== undefined) cost.lastMs = tookMs
    if (cost.meanMs < MAX_QUICK_MS && sinceMs !== undefined) this.#resumeCosts.delete(message)
  }

  /** Suspends the current fiber until the given queue gets to run it. */
  wait(lane: WorkLane): Effect.Effect<void> {
    return Effect.callback<void>((resume) =>
      mayWait() ? lane.add({ run: () => resume(Effect.void) }) : resume(Effect.void)
    )
  }

  /**
   * An effect to run before the program's code that starts or closes a process. The effect waits in the `lifecycle`
   * queue if the current time slice is over.
   */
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

  #mayRunJobs(lane: WorkLane): boolean {
    return lane.size > 0 && (!this.#isOverReserved || lane === this.lifecycle)
  }

  readonly #runLanes = (): void => {
    this.#slowMs = this.#timedExecutions = this.#executionsToSkip = 0
    if (!this.#lanes.some((lane) => this.#mayRunJobs(lane))) return void (this.#sliceEndMs = Infinity)
    const beganMs = this.#readClock()
    for (const lane of this.#lanes) {
      if (!this.#mayRunJobs(lane)) continue
      const waitedMs = this.#readClock() - lane.idleSinceMs
      this.#sliceEndMs = this.#lastReadMs + Math.max(SLICE_MS, Math.min(MAX_SLICE_MS, waitedMs / 2))
      lane.runJobs(() => {
        if (this.#readClock() >= this.#sliceEndMs || !this.#mayRunJobs(lane)) return false
        this.#slowMs = 0
        return true
      })
    }
    // After long time slices, the queues pause briefly, because a reply takes several iterations of the event loop, and
    // each iteration would otherwise wait for another long handler.
    const pauseMs = Math.min(MAX_PAUSE_MS, Math.floor((this.#lastReadMs - beganMs) * PAUSE_FRACTION))
    if (pauseMs === 0) this.#parts.soon(this.#runLanes)
    else this.#parts.after(pauseMs, this.#runLanes)
  }
}

/** Returns a pacer that never delays work. It suits a test clock, whose jumps are not processor time. */
export const unpaced = (): Pacer => new Pacer({ nowMs: () => 0, soon: () => {}, after: () => {} })

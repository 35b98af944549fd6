/**
 * Shares a node's processor between the program's code and the node itself. Handlers, starts and closes run at once until
 * they have held the event loop for a slice of time. Further ones wait in lanes, each of which gets a slice in each turn of
 * the loop. Renewals, heartbeats, acknowledgements and replies never wait there, so a busy node stays a member.
 *
 * Quick code isn't worth a queue, nor a look at the clock: while all code is quick, only a sample is measured, and only the
 * messages of other nodes wait.
 *
 * A handler that computes after it has waited for something can't be held back then. That time is estimated for each
 * message, and booked when the handler begins.
 */
import { Effect, Fiber, Scheduler } from "effect"
import type { After } from "./alarms.ts"
import { WorkLane } from "./lane.ts"

const SLICE_MS = 5
/** A lane gets half of the time for which it has waited, up to this: other work must not starve it. */
const MAX_SLICE_MS = 25
/** After long slices the lanes rest for this share of their time. */
const REST_SHARE = 1 / 40
const MAX_REST_MS = 10
const QUICK_MS = 0.1
/** After this many quick runs in a row, all code counts as quick. */
const QUICK_RUNS = 256
const SAMPLED = 64
/** A slice begins after this much slow code, or this many runs: its end costs a task. */
const NOTED_MS = 1
const NOTED_RUNS = 8
/** Limit of the processor time that is booked ahead. */
const MAX_BOOKED_MS = 250
/** Weight of a new sample in the estimate of a message. */
const SMOOTHING = 1 / 8

/** The result of `begin` for code that isn't measured. */
export const UNMEASURED = -1

export interface PacerParts {
  /** Monotonic ms with fractions. */
  readonly nowMs: () => number
  /** Runs a function in the next turn of the event loop. */
  readonly soon: (run: () => void) => void
  readonly after: After
}

/** The processor time of a message's handlers after their last wait. */
interface LateCost {
  meanMs: number
  lastMs: number
}

/** Whether the current fiber can wait: one of `runSync` can't. */
export const mayWait = (): boolean => Fiber.getCurrent()?.getRef(Scheduler.Scheduler).executionMode !== "sync"

export class Pacer {
  /** Queued messages of mailboxes, and local calls of handlers: their callers have been admitted. */
  readonly admitted: WorkLane
  /** Starts, wakes and closes. */
  readonly lifecycle: WorkLane
  /** Timers, and casts of this node. */
  readonly background: WorkLane
  /** New calls from this node, and all messages from others. */
  readonly messages: WorkLane
  readonly #lanes: ReadonlyArray<WorkLane>
  readonly #parts: PacerParts
  readonly #lateCosts = new Map<object, LateCost>()
  /** End of the current slice; `Infinity` while the next turn isn't scheduled. */
  #sliceEndMs = Infinity
  /** The last reading of the clock. */
  #seenMs = 0
  /** Time of slow code, and number of measured runs, in this slice. */
  #slowMs = 0
  #runs = 0
  #quickRuns = 0
  #skips = 0
  #bookedUntilMs = 0
  #isOverbooked = false

  constructor(parts: PacerParts) {
    this.#parts = parts
    const lane = (): WorkLane => new WorkLane(parts.nowMs, () => this.#open())
    this.#lanes = [this.admitted = lane(), this.lifecycle = lane(), this.background = lane(), this.messages = lane()]
  }

  /** Whether slow code has used up the slice. */
  get isBusy(): boolean {
    return this.#slowMs >= SLICE_MS || this.#isOverbooked
  }

  /** Whether new work of this node has to wait in a lane. */
  holdsBack(lane: WorkLane): boolean {
    return this.#slowMs >= SLICE_MS || this.#isOverbooked || (this.#quickRuns < QUICK_RUNS && lane.size > 0)
  }

  /** Like `holdsBack`, but for quick work, too. */
  isTaken(lane: WorkLane): boolean {
    return lane.size > 0 || this.#seenMs >= this.#sliceEndMs || this.#isOverbooked
  }

  /** Called before the program's code. Unless it returns `UNMEASURED`, `end` must follow. */
  begin(): number {
    if (this.#skips === 0) return this.#look()
    this.#skips--
    return UNMEASURED
  }

  /** Returns how long the code has taken. */
  end(beganMs: number): number {
    const tookMs = this.#look() - beganMs
    this.#count(tookMs)
    if (++this.#runs < NOTED_RUNS && this.#slowMs < NOTED_MS) return tookMs
    this.#open()
    if (this.#quickRuns >= QUICK_RUNS) this.#skips = SAMPLED - 1
    return tookMs
  }

  #count(tookMs: number): void {
    if (tookMs < QUICK_MS) return void (this.#quickRuns = Math.min(QUICK_RUNS, this.#quickRuns + 1))
    this.#quickRuns = this.#skips = 0
    this.#slowMs += tookMs
  }

  /** Called when a handler waits for the first time. */
  suspended(message: object): void {
    const costMs = this.#lateCosts.size === 0 ? 0 : this.#lateCosts.get(message)?.meanMs ?? 0
    if (costMs === 0) return
    this.#bookedUntilMs = Math.max(this.#bookedUntilMs, this.#look()) + costMs
    const aheadMs = this.#bookedUntilMs - this.#seenMs
    if (aheadMs <= MAX_BOOKED_MS || this.#isOverbooked) return
    this.#isOverbooked = true
    this.#parts.after(aheadMs - MAX_BOOKED_MS / 2, () => {
      this.#isOverbooked = false
      this.#open()
    })
  }

  /** Called when a handler has ended that has waited. The time since other code of this turn is taken for its own. */
  resumed(message: object): void {
    const sinceMs = this.#sliceEndMs === Infinity ? undefined : this.#seenMs
    const tookMs = this.#look() - (sinceMs ?? this.#seenMs)
    this.#open()
    const cost = this.#lateCosts.get(message)
    if (cost === undefined) {
      if (tookMs >= NOTED_MS) this.#lateCosts.set(message, { meanMs: 0, lastMs: tookMs })
      return
    }
    // the first of a turn can't be measured. The estimate falls then, until handlers follow each other closely again
    if (sinceMs === undefined) cost.meanMs *= 1 - SMOOTHING / 4
    else if (cost.meanMs < Math.min(tookMs, cost.lastMs)) cost.meanMs = Math.min(tookMs, cost.lastMs)
    // a single sample may be a stall of the machine
    else cost.meanMs += (Math.min(tookMs, 2 * Math.max(cost.lastMs, cost.meanMs)) - cost.meanMs) * SMOOTHING
    if (sinceMs !== undefined) cost.lastMs = tookMs
    if (cost.meanMs < QUICK_MS && sinceMs !== undefined) this.#lateCosts.delete(message)
  }

  /** Waits in a lane. */
  wait(lane: WorkLane): Effect.Effect<void> {
    return Effect.callback<void>((resume) =>
      mayWait() ? lane.add({ run: () => resume(Effect.void) }) : resume(Effect.void)
    )
  }

  /** Precedes an effect of the program that starts or closes a process; waits if the slice is over. */
  readonly lifecycleTurn: Effect.Effect<void> = Effect.suspend(() => {
    this.#open()
    return this.#look() < this.#sliceEndMs ? Effect.void : this.wait(this.lifecycle)
  })

  #look(): number {
    return this.#seenMs = this.#parts.nowMs()
  }

  #open(): void {
    if (this.#sliceEndMs !== Infinity) return
    this.#sliceEndMs = this.#look() + SLICE_MS - this.#slowMs
    this.#parts.soon(this.#turn)
  }

  #mayWork(lane: WorkLane): boolean {
    return lane.size > 0 && (!this.#isOverbooked || lane === this.lifecycle)
  }

  readonly #turn = (): void => {
    this.#slowMs = this.#runs = this.#skips = 0
    if (!this.#lanes.some((lane) => this.#mayWork(lane))) return void (this.#sliceEndMs = Infinity)
    const beganMs = this.#look()
    for (const lane of this.#lanes) {
      if (!this.#mayWork(lane)) continue
      const waitedMs = this.#look() - lane.idleSinceMs
      this.#sliceEndMs = this.#seenMs + Math.max(SLICE_MS, Math.min(MAX_SLICE_MS, waitedMs / 2))
      lane.work(() => {
        if (this.#look() >= this.#sliceEndMs || !this.#mayWork(lane)) return false
        this.#slowMs = 0
        return true
      })
    }
    // a reply takes several turns of the event loop, and each would wait for another long handler
    const restMs = Math.min(MAX_REST_MS, Math.floor((this.#seenMs - beganMs) * REST_SHARE))
    if (restMs === 0) this.#parts.soon(this.#turn)
    else this.#parts.after(restMs, this.#turn)
  }
}

/** A pacer for a test clock, whose jumps are no work. It holds nothing back. */
export const unpaced = (): Pacer => new Pacer({ nowMs: () => 0, soon: () => {}, after: () => {} })

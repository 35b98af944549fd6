/**
 * Provides effects that wait until data has been replicated to this node or to another node. Waiters for the same data
 * share one retry loop, and no waiter times out while the transfer makes progress.
 */
import { Effect, Exit } from "effect"
import { Unavailable } from "../../../src/SwormError.ts"
import { type After, type Alarm, Alarms } from "../../../src/util/time/alarms.ts"

export interface WaitTarget {
  /** The name of the operation, for error messages. */
  readonly operation: string
  /** Identifies the awaited data. Waiters with the same key share one queue and its retries. */
  readonly key: string | object
  /**
   * Returns a number that increases with each part of the awaited data that arrives. The number is bounded, so a wait
   * can't be extended forever.
   */
  readonly progress: () => number
  readonly isReady: () => boolean
  /** Whether the missing data is lost, because the only node that had it has died. */
  readonly isLost?: () => boolean
  /** Requests the data again, since a message may have been lost. */
  readonly retry: () => void
}

interface Waiter {
  readonly operation: string
  readonly isReady: () => boolean
  readonly resume: (exit: Exit.Exit<void, Unavailable>) => void
  /** When the wait began, according to the queue's `clockMs`. */
  readonly sinceMs: number
}

/** The waiters for the same data, in order of arrival. */
interface Queue {
  readonly target: WaitTarget
  readonly waiters: Set<Waiter>
  /**
   * A clock that skips stalls of the event loop, so that a stall can't cause a timeout while the response is waiting to
   * be read.
   */
  clockMs: number
  checkedAtMs: number
  progress: number
  progressAtMs: number
  intervalMs: number
  alarm: Alarm | undefined
}

const FIRST_RETRY_MS = 100
/** The upper limit of the retry interval. The interval grows because responses may be large and slow. */
const MAX_RETRY_MS = 400
const TIMEOUT_MS = 5000

export class ReplicationWaits {
  readonly #nowMs: () => number
  readonly #alarms: Alarms
  readonly #queues = new Map<WaitTarget["key"], Queue>()

  constructor(nowMs: () => number, after: After) {
    this.#nowMs = nowMs
    this.#alarms = new Alarms(nowMs, after)
  }

  get isEmpty(): boolean {
    return this.#queues.size === 0
  }

  /** Completes all waiters whose data has arrived or is lost. */
  check(): void {
    for (const queue of this.#queues.values()) {
      for (const waiter of queue.waiters) if (waiter.isReady()) this.#complete(queue, waiter, Exit.void)
      if (queue.waiters.size === 0 || queue.target.isLost?.() !== true) continue
      for (const waiter of queue.waiters) {
        this.#fail(queue, waiter, "its node died before another one stored the change")
      }
    }
  }

  until(target: WaitTarget): Effect.Effect<void, Unavailable> {
    const { isReady, operation } = target
    return Effect.callback<void, Unavailable>((resume) => {
      if (isReady()) return resume(Exit.void)
      const queue = this.#queues.get(target.key) ?? this.#makeQueue(target)
      const sinceMs = queue.clockMs + this.#elapsedSinceCheckMs(queue)
      const waiter: Waiter = { operation, isReady, resume, sinceMs }
      queue.waiters.add(waiter)
      return Effect.sync(() => this.#remove(queue, waiter))
    })
  }

  /** Moves the timeouts to the scheduler `after` when the node shuts down, so that pending waiters still end. */
  keepTimeoutsRunning(after: After): void {
    this.#alarms.replaceTimer(after)
  }

  #makeQueue(target: WaitTarget): Queue {
    const queue: Queue = {
      target,
      waiters: new Set(),
      clockMs: 0,
      checkedAtMs: this.#nowMs(),
      progress: target.progress(),
      progressAtMs: 0,
      intervalMs: FIRST_RETRY_MS,
      alarm: undefined
    }
    this.#queues.set(target.key, queue)
    queue.alarm = this.#alarms.in(FIRST_RETRY_MS, () => this.#retry(queue))
    return queue
  }

  #elapsedSinceCheckMs({ checkedAtMs, intervalMs }: Queue): number {
    return Math.min(this.#nowMs() - checkedAtMs, 2 * intervalMs)
  }

  #retry(queue: Queue): void {
    queue.clockMs += this.#elapsedSinceCheckMs(queue)
    queue.checkedAtMs = this.#nowMs()
    const progress = queue.target.progress()
    if (progress > queue.progress) {
      queue.progress = progress
      queue.progressAtMs = queue.clockMs
    } else {
      queue.target.retry()
      queue.intervalMs = Math.min(2 * queue.intervalMs, MAX_RETRY_MS)
    }
    let remainingMs = Infinity
    for (const waiter of queue.waiters) {
      remainingMs = TIMEOUT_MS - (queue.clockMs - Math.max(waiter.sinceMs, queue.progressAtMs))
      if (remainingMs > 0) break
      this.#fail(
        queue,
        waiter,
        `the change was not stored by enough other nodes, nor was anything else, for ${TIMEOUT_MS} ms`
      )
    }
    // The retry may have completed all waiters, which removes the queue.
    if (queue.waiters.size > 0) {
      queue.alarm = this.#alarms.in(Math.min(queue.intervalMs, remainingMs), () => this.#retry(queue))
    }
  }

  #fail(queue: Queue, waiter: Waiter, detail: string): void {
    this.#complete(queue, waiter, Exit.fail(new Unavailable({ operation: waiter.operation, detail })))
  }

  #complete(queue: Queue, waiter: Waiter, exit: Exit.Exit<void, Unavailable>): void {
    this.#remove(queue, waiter)
    waiter.resume(exit)
  }

  #remove(queue: Queue, waiter: Waiter): void {
    queue.waiters.delete(waiter)
    if (queue.waiters.size > 0 || this.#queues.get(queue.target.key) !== queue) return
    this.#queues.delete(queue.target.key)
    if (queue.alarm !== undefined) this.#alarms.cancel(queue.alarm)
  }
}

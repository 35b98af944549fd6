/** Keeps the true time of a simulation and its queue of timers. The time advances only when no code can run. */
import { seededRandom } from "../../protocol/rules/random.ts"
import type { Machine } from "./Machine.ts"

interface ScheduledTimer {
  readonly atMs: number
  readonly order: number
  run: (() => void) | undefined
}

const isBefore = (a: ScheduledTimer, b: ScheduledTimer): boolean =>
  a.atMs < b.atMs || (a.atMs === b.atMs && a.order < b.order)

/** The function is read once, so that a test's fake timers don't replace it. */
const { setImmediate } = globalThis

/** Yields to the real event loop, so that the promises of user code settle and their microtasks run. */
const yieldToEventLoop = (): Promise<void> => new Promise((resolve) => void setImmediate(resolve))

/** This many consecutive microtasks are enough for the promises of Effect and Sworm to settle. */
const MICROTASKS_TO_SETTLE = 4
/**
 * The simulation yields to the real event loop at least once in this many rounds of running its machines, because test
 * runners need the event loop to run.
 */
const ROUNDS_PER_YIELD = 1000

/** Runs the tasks and timers of all machines, in an order that the seed decides. */
export class Timeline {
  nowMs = 0
  readonly machines: Array<Machine> = []
  /** Called before timers fire, and before each round of the machines. An error ends `pass`. @internal */
  beforeStep: (() => void) | undefined
  readonly #random: () => number
  /** A binary heap with the earliest timer first. */
  readonly #heap: Array<ScheduledTimer> = []
  #nextOrder = 0
  readonly #hasPromises: boolean
  #roundCount = 0
  readonly #externalWork: Array<() => Promise<void>> = []

  constructor(seed: number, hasPromises = true) {
    this.#random = seededRandom(seed)
    this.#hasPromises = hasPromises
  }

  /** Schedules `run` for the given time. Returns a function that cancels the timer. */
  at(atMs: number, run: () => void, cancelled: () => void = () => {}): () => void {
    const timer: ScheduledTimer = { atMs: Math.max(atMs, this.nowMs), order: this.#nextOrder++, run }
    this.#push(timer)
    return () => {
      if (timer.run === undefined) return
      timer.run = undefined
      cancelled()
    }
  }

  /**
   * Stops virtual time until work on another thread is done, and then calls `run`. Callbacks run in the order in which
   * they were registered.
   */
  after(work: Promise<unknown>, run: () => void): void {
    const settled = Promise.allSettled([work])
    this.#externalWork.push(() => settled.then(run))
  }

  /**
   * Advances the time until `untilMs`, or until `isDone` holds. The condition is checked before each step of the time.
   */
  async pass(untilMs: number, isDone: () => boolean = () => false): Promise<void> {
    for (;;) {
      await this.#runUntilIdle()
      const next = this.#nextTimer()
      if (isDone()) return
      if (next === undefined || next.atMs > untilMs) break
      this.nowMs = next.atMs
      this.beforeStep?.()
      for (let timer = this.#nextTimer(); timer !== undefined && timer.atMs <= this.nowMs; timer = this.#nextTimer()) {
        this.#pop()
        const { run } = timer
        timer.run = undefined
        run?.()
      }
    }
    this.nowMs = Math.max(this.nowMs, untilMs)
  }

  /** Runs all code that can run now, machine by machine in random order. */
  async #runUntilIdle(): Promise<void> {
    for (;;) {
      while (this.#externalWork.length > 0) await this.#externalWork.shift()!()
      const runnable = this.machines.filter((machine) => machine.isRunnable)
      if (runnable.length === 0) return
      this.beforeStep?.()
      while (runnable.length > 0) {
        const index = Math.floor(this.#random() * runnable.length)
        const [machine] = runnable.splice(index, 1)
        machine!.turn()
      }
      if (this.#hasPromises || ++this.#roundCount % ROUNDS_PER_YIELD === 0) await yieldToEventLoop()
      else for (let i = 0; i < MICROTASKS_TO_SETTLE; i++) await undefined
    }
  }

  #nextTimer(): ScheduledTimer | undefined {
    while (this.#heap.length > 0 && this.#heap[0]!.run === undefined) this.#pop()
    return this.#heap[0]
  }

  #push(timer: ScheduledTimer): void {
    const heap = this.#heap
    let index = heap.push(timer) - 1
    while (index > 0) {
      const parent = (index - 1) >>> 1
      if (!isBefore(timer, heap[parent]!)) break
      heap[index] = heap[parent]!
      index = parent
    }
    heap[index] = timer
  }

  #pop(): void {
    const heap = this.#heap
    const last = heap.pop()!
    if (heap.length === 0) return
    let index = 0
    for (;;) {
      let child = 2 * index + 1
      if (child >= heap.length) break
      if (child + 1 < heap.length && isBefore(heap[child + 1]!, heap[child]!)) child++
      if (!isBefore(heap[child]!, last)) break
      heap[index] = heap[child]!
      index = child
    }
    heap[index] = last
  }
}

/** The true time of a simulation, with a queue of timers. It advances only when no code can run. */
import { seededRandom } from "../../protocol/rules/random.ts"
import type { Machine } from "./Machine.ts"

interface Due {
  readonly atMs: number
  readonly order: number
  run: (() => void) | undefined
}

const isBefore = (a: Due, b: Due): boolean => a.atMs < b.atMs || (a.atMs === b.atMs && a.order < b.order)

/** early releases of Deno 2 have no global `setImmediate` */
const atNextTurn: (run: () => void) => unknown = "setImmediate" in globalThis
  ? globalThis.setImmediate
  : (run) => setTimeout(run, 0)

/** Lets the program's own event loop run, so that promises of user code settle, with the microtasks that they cause. */
const breathe = (): Promise<void> => new Promise((resolve) => void atNextTurn(resolve))

/** Number of microtasks in a row that suffices for those of Effect and Sworm. */
const MICROTASKS = 4
/** the program's event loop must run now and then in any case, since a test runner waits for it */
const LOOP_EVERY = 1000

/** Runs the tasks and timers of all machines, in an order that the seed decides. */
export class Timeline {
  nowMs = 0
  readonly machines: Array<Machine> = []
  readonly #random: () => number
  /** A binary heap with the earliest timer first. */
  readonly #heap: Array<Due> = []
  #order = 0
  readonly #hasPromises: boolean
  #breaths = 0
  readonly #awaited: Array<() => Promise<void>> = []

  constructor(seed: number, hasPromises = true) {
    this.#random = seededRandom(seed)
    this.#hasPromises = hasPromises
  }

  /** Runs a function at a time; returns a function that cancels it. */
  at(atMs: number, run: () => void, cancelled: () => void = () => {}): () => void {
    const due: Due = { atMs: Math.max(atMs, this.nowMs), order: this.#order++, run }
    this.#push(due)
    return () => {
      if (due.run === undefined) return
      due.run = undefined
      cancelled()
    }
  }

  /**
   * Stops virtual time until work on another thread is done, and then calls `run`. Callbacks run in the order in which
   * they were registered.
   */
  after(work: Promise<unknown>, run: () => void): void {
    const settled = Promise.allSettled([work])
    this.#awaited.push(() => settled.then(run))
  }

  /** Advances the time up to a limit, or until a condition holds, which is checked between two instants. */
  async pass(untilMs: number, isDone: () => boolean = () => false): Promise<void> {
    for (;;) {
      await this.#settle()
      const next = this.#next()
      if (isDone()) return
      if (next === undefined || next.atMs > untilMs) break
      this.nowMs = next.atMs
      for (let due = this.#next(); due !== undefined && due.atMs <= this.nowMs; due = this.#next()) {
        this.#pop()
        const { run } = due
        due.run = undefined
        run?.()
      }
    }
    this.nowMs = Math.max(this.nowMs, untilMs)
  }

  /** Runs all code that can run now, machine by machine in random order. */
  async #settle(): Promise<void> {
    for (;;) {
      while (this.#awaited.length > 0) await this.#awaited.shift()!()
      const runnable = this.machines.filter((machine) => machine.isRunnable)
      if (runnable.length === 0) return
      while (runnable.length > 0) {
        const index = Math.floor(this.#random() * runnable.length)
        const [machine] = runnable.splice(index, 1)
        machine!.turn()
      }
      if (this.#hasPromises || ++this.#breaths % LOOP_EVERY === 0) await breathe()
      else for (let i = 0; i < MICROTASKS; i++) await undefined
    }
  }

  #next(): Due | undefined {
    while (this.#heap.length > 0 && this.#heap[0]!.run === undefined) this.#pop()
    return this.#heap[0]
  }

  #push(due: Due): void {
    const heap = this.#heap
    let index = heap.push(due) - 1
    while (index > 0) {
      const parent = (index - 1) >>> 1
      if (!isBefore(due, heap[parent]!)) break
      heap[index] = heap[parent]!
      index = parent
    }
    heap[index] = due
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

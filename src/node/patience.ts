/**
 * The time limit for the operations of one store. It is short while the store is quick, so that an outage is noticed soon, and
 * grows with the times of the store's answers, late ones included: a slow store makes calls slow, not impossible.
 */
import { Effect, type Exit, Fiber } from "effect"
import { Alarms, later } from "../util/alarms.ts"
import { outlive } from "../util/timeLimit.ts"
import type { CoreParts } from "./parts.ts"

/** An operation is given up for good after this time. */
const LONGEST_MS = 30_000
/** The same for an awaited write in a queue that moves: repeating it would put it at the end again. */
const LONGEST_QUEUED_MS = 300_000
/** The limit is this multiple of the slowest recent answer. */
const TIMES = 3
const RECENT_MS = 30_000

export class Patience {
  readonly #parts: Pick<CoreParts, "fork" | "nowMs" | "timings" | "workload">
  readonly #leastMs: number
  readonly #alarms: Alarms
  #slowest = { tookMs: 0, atMs: 0 }
  /** Writes that go on without their callers, by record. One late read does so, too, to learn how long it takes. */
  readonly #late = new Map<string | undefined, Fiber.Fiber<unknown, unknown>>()

  constructor(parts: Pick<CoreParts, "fork" | "nowMs" | "timings" | "workload">, leastMs: number) {
    this.#parts = parts
    this.#leastMs = leastMs
    this.#alarms = new Alarms(parts.nowMs, (millis, run) => parts.fork(later(millis, run)))
  }

  get limitMs(): number {
    const { atMs, tookMs } = this.#slowest
    const isRecent = tookMs > 0 && this.#parts.nowMs() - atMs < RECENT_MS
    return isRecent ? Math.min(LONGEST_MS, TIMES * tookMs) : this.#leastMs
  }

  /** Keeps the limit after the node's scope has closed. */
  readonly outlive: Effect.Effect<void> = Effect.suspend(() => outlive(this.#alarms))

  /**
   * Runs an operation, or fails with a text when it is late. `record` is set for a write: the next write of that record
   * waits for it, since it would replace a newer one if it arrived later. With `onLate`, which is called for each limit
   * that passes, the caller waits on.
   */
  run<A, E>(
    operation: Effect.Effect<A, E>,
    record?: string,
    onLate?: (why: string) => void
  ): Effect.Effect<A, E | string> {
    return Effect.withFiber(({ context }): Effect.Effect<A, E | string> => {
      const before = record === undefined ? undefined : this.#late.get(record)
      if (before !== undefined) return Effect.flatMap(this.#inTime(before), () => this.run(operation, record, onLate))
      const sinceMs = this.#parts.nowMs()
      const fiber = Effect.runForkWith(context)(operation)
      const early = fiber.pollUnsafe()
      if (early !== undefined) return early
      const { timings: { blocked }, workload: { store } } = this.#parts
      const blockedFrom = blocked.begin()
      store.open++
      fiber.addObserver(({ _tag }) => {
        store.open--
        const blockedMs = blocked.end(blockedFrom)
        if (_tag === "Success") this.#answered(sinceMs, blockedMs)
      })
      const waitsOn = (why: string): boolean => {
        const waitedMs = this.#parts.nowMs() - sinceMs
        // a read keeps its place in a queue that moves, too
        if (onLate === undefined) return record === undefined && store.isLong && waitedMs < LONGEST_MS
        onLate(why)
        return waitedMs < (store.isLong ? LONGEST_QUEUED_MS : LONGEST_MS)
      }
      return Effect.flatten(this.#inTime(fiber, () => this.#leave(fiber, sinceMs, record), waitsOn))
    })
  }

  #inTime<A, E>(
    fiber: Fiber.Fiber<A, E>,
    onLeft?: () => void,
    waitsOn?: (why: string) => boolean
  ): Effect.Effect<Exit.Exit<A, E>, string> {
    return Effect.callback((resume) => {
      const { limitMs } = this
      let sinceMs = this.#parts.nowMs()
      const ring = (): void => {
        const why = `no answer within ${limitMs} ms`
        // after a stall the answer may be there, and unread
        if (this.#hasStalledSince(sinceMs) || waitsOn?.(why) === true) {
          sinceMs = this.#parts.nowMs() + 1
          return void (alarm = this.#alarms.in(limitMs, ring))
        }
        leave()
        resume(Effect.fail(why))
      }
      let alarm = this.#alarms.in(limitMs, ring)
      const unobserve = fiber.addObserver((exit) => {
        this.#alarms.cancel(alarm)
        resume(Effect.succeed(exit))
      })
      const leave = (): void => {
        this.#alarms.cancel(alarm)
        unobserve()
        onLeft?.()
      }
      return Effect.sync(leave)
    })
  }

  #hasStalledSince(sinceMs: number): boolean {
    return this.#parts.workload.stallEndedMs > sinceMs
  }

  #answered(sinceMs: number, blockedMs: number): void {
    const atMs = this.#parts.nowMs()
    const tookMs = atMs - sinceMs
    const { store } = this.#parts.workload
    // a busy node reads its answers late, which proves no overload of the store. Nor may it hide one that is proven
    store.answered(store.isOverloaded ? tookMs : tookMs - blockedMs, atMs)
    if (TIMES * tookMs > this.limitMs && !this.#hasStalledSince(sinceMs)) this.#slowest = { tookMs, atMs }
    // an answer that is nearly as slow keeps the limit up
    else if (2 * tookMs > this.#slowest.tookMs) this.#slowest.atMs = atMs
  }

  #leave(fiber: Fiber.Fiber<unknown, unknown>, sinceMs: number, record: string | undefined): void {
    if (this.#late.has(record)) return fiber.interruptUnsafe()
    this.#late.set(record, fiber)
    fiber.addObserver(() => this.#late.delete(record))
    const awaited = Effect.timeoutOption(Fiber.await(fiber), sinceMs + LONGEST_MS - this.#parts.nowMs())
    this.#parts.fork(Effect.ensuring(awaited, Effect.sync(() => fiber.interruptUnsafe())))
  }
}

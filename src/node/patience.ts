/**
 * The time limit for the operations of one store. It is short while the store is quick, so that an outage is noticed soon, and
 * grows with the times of the store's answers, late ones included: a slow store makes calls slow, not impossible.
 */
import { Deferred, Effect, Exit } from "effect"
import { type Alarm, Alarms, later } from "../util/alarms.ts"
import type { StoreName, StoreRequestKind } from "../util/storeQueue.ts"
import { outlive, within } from "../util/timeLimit.ts"
import type { CoreParts } from "./parts.ts"
import { attempted } from "../util/done.ts"
import * as Plain from "../util/plain.ts"

/** An operation is given up for good after this time. */
const LONGEST_MS = 30_000
/** The same for an awaited write in a queue that moves: repeating it would put it at the end again. */
const LONGEST_QUEUED_MS = 300_000
/** The limit is this multiple of the slowest recent answer. */
const TIMES = 3
const RECENT_MS = 30_000

const noAnswer = (limitMs: number): string => `no answer within ${limitMs} ms`

export class Patience {
  readonly #parts: Pick<CoreParts, "fork" | "nowMs" | "timings" | "workload">
  readonly #leastMs: number
  readonly #alarms: Alarms
  readonly #kinds: { readonly read: StoreRequestKind; readonly write: StoreRequestKind }
  #slowest = { tookMs: 0, atMs: 0 }
  /** Writes that go on without their callers, by record. One late read does so, too, to learn how long it takes. */
  readonly #late = new Map<string | undefined, Deferred.Deferred<void>>()

  constructor(parts: Pick<CoreParts, "fork" | "nowMs" | "timings" | "workload">, store: StoreName, leastMs: number) {
    this.#parts = parts
    this.#kinds = { read: `${store} read`, write: `${store} write` }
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
    operation: () => Effect.Effect<A, E>,
    record?: string,
    onLate?: (why: string) => void
  ): Effect.Effect<A, E | string> {
    return Plain.callback((answer, context) => {
      const { limitMs } = this
      const before = record === undefined || this.#late.size === 0 ? undefined : this.#late.get(record)
      if (before !== undefined) {
        const inOrder = within(this.#alarms, limitMs, Deferred.await(before), Exit.fail(noAnswer(limitMs)))
        return answer(Effect.andThen(inOrder, this.run(operation, record, onLate)))
      }
      const { nowMs, timings: { blocked }, workload: { store } } = this.#parts
      const sinceMs = nowMs()
      let late: Deferred.Deferred<void> | undefined
      // an operation that ends at once gets no alarm, and is not measured
      let alarm: Alarm | undefined
      const interrupt = Plain.start(context, attempted(operation), (exit) => {
        if (alarm === undefined) return answer(exit)
        const hasLeft = alarm.isCancelled
        this.#alarms.cancel(alarm)
        store.open--
        const blockedMs = blocked.end(blockedFrom)
        if (exit._tag === "Success") this.#answered(sinceMs, blockedMs, record === undefined ? "read" : "write")
        if (!hasLeft) answer(exit)
        else if (late !== undefined && this.#late.delete(record)) Deferred.doneUnsafe(late, Exit.void)
      })
      if (interrupt === undefined) return
      const blockedFrom = blocked.begin()
      store.open++
      const leave = (): void => {
        this.#alarms.cancel(alarm!)
        const giveUp = (): void => void Effect.runForkWith(context)(interrupt)
        if (this.#late.has(record)) giveUp()
        else this.#letRun(record, late = Deferred.makeUnsafe(), sinceMs, giveUp)
      }
      const watchFrom = (fromMs: number): void => {
        alarm = this.#alarms.in(limitMs, () => {
          // after a stall the answer may be there, and unread
          if (this.#hasStalledSince(fromMs)) return watchFrom(nowMs() + 1)
          onLate?.(noAnswer(limitMs))
          if (nowMs() - sinceMs < this.#longestMs(record, onLate !== undefined)) return watchFrom(nowMs() + 1)
          leave()
          answer(Exit.fail(noAnswer(limitMs)))
        })
      }
      watchFrom(sinceMs)
      return Effect.sync(() => alarm!.isCancelled ? undefined : leave())
    })
  }

  /** Lets an operation go on without its caller, until it has `ended` or has taken the longest time. */
  #letRun(record: string | undefined, ended: Deferred.Deferred<void>, sinceMs: number, giveUp: () => void): void {
    this.#late.set(record, ended)
    const awaited = Effect.timeoutOption(Deferred.await(ended), sinceMs + LONGEST_MS - this.#parts.nowMs())
    this.#parts.fork(Effect.ensuring(awaited, Effect.sync(giveUp)))
  }

  /** How long a caller waits in spite of the limit. */
  #longestMs(record: string | undefined, isAwaited: boolean): number {
    const { isLong } = this.#parts.workload.store
    if (isAwaited) return isLong ? LONGEST_QUEUED_MS : LONGEST_MS
    // a read keeps its place in a queue that moves, too
    return record === undefined && isLong ? LONGEST_MS : 0
  }

  #hasStalledSince(sinceMs: number): boolean {
    return this.#parts.workload.stallEndedMs > sinceMs
  }

  #answered(sinceMs: number, blockedMs: number, kind: "read" | "write"): void {
    const atMs = this.#parts.nowMs()
    const tookMs = atMs - sinceMs
    const { store } = this.#parts.workload
    // a busy node reads its answers late, which proves no overload of the store. Nor may it hide one that is proven
    store.answered(store.isOverloaded ? tookMs : tookMs - blockedMs, atMs, this.#kinds[kind])
    if (TIMES * tookMs > this.limitMs && !this.#hasStalledSince(sinceMs)) this.#slowest = { tookMs, atMs }
    // an answer that is nearly as slow keeps the limit up
    else if (2 * tookMs > this.#slowest.tookMs) this.#slowest.atMs = atMs
  }
}

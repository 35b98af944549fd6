/**
 * The time limit for the operations of one store. It is short while the store is quick, so that an outage is noticed soon, and
 * grows with the times of the store's answers, late ones included: a slow store makes calls slow, not impossible.
 */
import { Deferred, Effect, Exit } from "effect"
import { type Alarm, Alarms, later } from "../util/alarms.ts"
import type { StoreName, StoreRequestKind } from "../util/storeQueue.ts"
import { keepAlarmsRunning, within } from "../util/timeLimit.ts"
import type { CoreParts } from "./parts.ts"
import * as Plain from "../util/plain.ts"

/** An operation is given up for good after this time. */
const LONGEST_MS = 30_000
/** The same for an awaited write in a queue that moves: repeating it would put it at the end again. */
const LONGEST_QUEUED_MS = 300_000
/** The limit is this multiple of the slowest recent answer. */
const TIMES = 3
const RECENT_MS = 30_000

const noAnswer = (limitMs: number): string => `no answer within ${limitMs} ms`

type PatienceParts = Pick<CoreParts, "fork" | "nowMs" | "timings" | "workload">

export interface TimedOperation<A, E> {
  begin(): Effect.Effect<A, E>
  readonly isWrite?: boolean
  /** The next write of this record waits for this write, which would replace a newer one if it arrived later. */
  readonly record?: string | undefined
  /** Whether the caller keeps waiting after the limit. `onLate` is then called for each limit that passes. */
  readonly isAwaited?: boolean
  onLate?(why: string): void
}

/** An exception of the operation becomes a defect, as in a fiber. */
const begun = <A, E>(operation: TimedOperation<A, E>): Effect.Effect<A, E> => {
  try {
    return operation.begin()
  } catch (defect) {
    return Exit.die(defect)
  }
}

/** One run of an operation. */
class TimedRun<A, E> implements Plain.Interruptible {
  readonly #patience: Patience
  readonly operation: TimedOperation<A, E>
  readonly requester: Plain.Requester<A, E | string>
  readonly sinceMs: number
  readonly limitMs: number
  work: Plain.Interruptible | undefined
  /** An operation that ends immediately gets no alarm, and is not measured. The alarm is cancelled once the caller has left. */
  alarm: Alarm | undefined
  blockedFrom = 0
  /** Completes when an operation that goes on without its caller has ended. */
  ended: Deferred.Deferred<void> | undefined

  constructor(
    patience: Patience,
    operation: TimedOperation<A, E>,
    requester: Plain.Requester<A, E | string>,
    sinceMs: number,
    limitMs: number
  ) {
    this.#patience = patience
    this.operation = operation
    this.requester = requester
    this.sinceMs = sinceMs
    this.limitMs = limitMs
  }

  interrupt(): Effect.Effect<void> {
    if (!this.alarm!.isCancelled) this.#patience.abandon(this)
    return Effect.void
  }
}

export class Patience {
  readonly #parts: PatienceParts
  readonly #leastMs: number
  readonly #alarms: Alarms
  readonly #kinds: { readonly read: StoreRequestKind; readonly write: StoreRequestKind }
  #slowest = { tookMs: 0, atMs: 0 }
  /** Writes that go on without their callers, by record. One late read does so, too, to learn how long it takes. */
  readonly #late = new Map<string | undefined, Deferred.Deferred<void>>()

  constructor(parts: PatienceParts, store: StoreName, leastMs: number) {
    this.#parts = parts
    this.#kinds = { read: `${store} read`, write: `${store} write` }
    this.#leastMs = leastMs
    this.#alarms = new Alarms(parts.nowMs, (millis, run) => parts.fork(later(millis, run)))
  }

  get limitMs(): number {
    return this.#limitAt(this.#parts.nowMs())
  }

  #limitAt(nowMs: number): number {
    const { atMs, tookMs } = this.#slowest
    const isRecent = tookMs > 0 && nowMs - atMs < RECENT_MS
    return isRecent ? Math.min(LONGEST_MS, TIMES * tookMs) : this.#leastMs
  }

  /** Keeps the limit after the node's scope has closed. */
  readonly outlive: Effect.Effect<void> = Effect.suspend(() => keepAlarmsRunning(this.#alarms))

  /** Runs an operation, or fails with a string when it is late. */
  run<A, E>(operation: TimedOperation<A, E>): Effect.Effect<A, E | string> {
    return Plain.request(this, this.#begin<A, E>, operation)
  }

  #begin<A, E>(
    requester: Plain.Requester<A, E | string>,
    operation: TimedOperation<A, E>
  ): Plain.Interruptible | undefined {
    const { nowMs, timings: { blocked }, workload: { store } } = this.#parts
    const sinceMs = nowMs()
    const limitMs = this.#limitAt(sinceMs)
    const before = this.#late.size === 0 || operation.record === undefined
      ? undefined
      : this.#late.get(operation.record)
    if (before !== undefined) {
      const inOrder = within(this.#alarms, limitMs, Deferred.await(before), Exit.fail(noAnswer(limitMs)))
      return void requester.answer(Effect.andThen(inOrder, this.run(operation)))
    }
    const run = new TimedRun(this, operation, requester, sinceMs, limitMs)
    run.work = Plain.start(requester.context, begun(operation), this, this.#end<A, E>, run)
    if (run.work === undefined) return undefined
    run.blockedFrom = blocked.begin()
    store.openRequests++
    run.alarm = this.#alarms.in(limitMs, this.#checkerOf(run, sinceMs), sinceMs)
    return run
  }

  #end<A, E>(exit: Exit.Exit<A, E>, run: TimedRun<A, E>): void {
    const { alarm, ended, operation, requester } = run
    if (alarm === undefined) return requester.answer(exit)
    const { nowMs, timings: { blocked }, workload: { store } } = this.#parts
    const hasLeft = alarm.isCancelled
    this.#alarms.cancel(alarm)
    store.openRequests--
    const blockedMs = blocked.end(run.blockedFrom)
    if (exit._tag === "Success") this.#answered(run.sinceMs, nowMs(), blockedMs, operation.isWrite ? "write" : "read")
    if (!hasLeft) requester.answer(exit)
    else if (ended !== undefined && this.#late.delete(operation.record)) Deferred.doneUnsafe(ended, Exit.void)
  }

  /** Returns the callback of the alarm for a limit that has begun at `fromMs`. */
  #checkerOf<A, E>(run: TimedRun<A, E>, fromMs: number): () => void {
    return () => {
      // After a stall, the response may have arrived without having been read.
      if (this.#hasStalledSince(fromMs) || this.#keepsWaiting(run)) {
        run.alarm = this.#alarms.in(run.limitMs, this.#checkerOf(run, this.#parts.nowMs() + 1))
      } else {
        this.abandon(run)
        run.requester.answer(Exit.fail(noAnswer(run.limitMs)))
      }
    }
  }

  #keepsWaiting<A, E>({ limitMs, operation, sinceMs }: TimedRun<A, E>): boolean {
    const { isAwaited = false, record } = operation
    if (isAwaited) operation.onLate?.(noAnswer(limitMs))
    return this.#parts.nowMs() - sinceMs < this.#longestMs(record, isAwaited)
  }

  /** Called when the caller of a run stops waiting. */
  abandon<A, E>(run: TimedRun<A, E>): void {
    const { alarm, operation: { record }, sinceMs, requester, work } = run
    this.#alarms.cancel(alarm!)
    const giveUp = (): void => void Effect.runForkWith(requester.context)(Plain.interrupt(work))
    if (this.#late.has(record)) giveUp()
    else this.#letRun(record, run.ended = Deferred.makeUnsafe(), sinceMs, giveUp)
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

  #answered(sinceMs: number, atMs: number, blockedMs: number, kind: "read" | "write"): void {
    const tookMs = atMs - sinceMs
    const { store } = this.#parts.workload
    // a busy node reads its answers late, which proves no overload of the store. Nor may it hide one that is proven
    store.recordResponse(store.isOverloaded ? tookMs : tookMs - blockedMs, atMs, this.#kinds[kind])
    if (TIMES * tookMs > this.#limitAt(atMs) && !this.#hasStalledSince(sinceMs)) this.#slowest = { tookMs, atMs }
    // an answer that is nearly as slow keeps the limit up
    else if (2 * tookMs > this.#slowest.tookMs) this.#slowest.atMs = atMs
  }
}

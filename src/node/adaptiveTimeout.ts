/**
 * An adaptive timeout for the operations of one store. The timeout is short while the store is fast, so that an outage
 * is noticed soon. It grows with the store's response times, including those of late responses, so that a slow store
 * makes calls slow instead of making them fail.
 */
import { Deferred, Effect, Exit } from "effect"
import * as Fiberless from "../util/effect/fiberless.ts"
import type { StoreName, StoreRequestKind } from "../util/pacing/storeQueue.ts"
import { type Alarm, Alarms, later } from "../util/time/alarms.ts"
import { keepAlarmsRunning, within } from "../util/time/timeLimit.ts"
import type { CoreParts } from "./coreParts.ts"

/** An operation is cancelled after this time, even if it has continued without its caller. */
const MAX_TIMEOUT_MS = 30_000
/**
 * A write with `isAwaited` may take this long while the store is working through a long queue, since a retry would go
 * to the end of the queue.
 */
const MAX_QUEUED_WRITE_MS = 300_000
/** The timeout is this multiple of the slowest recent response time. */
const TIMEOUT_FACTOR = 3
const RECENT_MS = 30_000

const timeoutMessage = (limitMs: number): string => `no answer within ${limitMs} ms`

type AdaptiveTimeoutParts = Pick<CoreParts, "fork" | "nowMs" | "timings" | "loadMonitor">

export interface TimedOperation<A, E> {
  begin(): Effect.Effect<A, E>
  readonly isWrite?: boolean
  /**
   * The key of the stored value that the operation writes. If the write times out, the next write with this key waits
   * for it, since a late write could otherwise overwrite a newer value.
   */
  readonly record?: string | undefined
  /** Whether the caller keeps waiting after the timeout. `onLate` is then called each time that the timeout elapses. */
  readonly isAwaited?: boolean
  onLate?(why: string): void
}

/** Starts an operation, and turns an exception into a defect, as a fiber would. */
const startOperation = <A, E>(operation: TimedOperation<A, E>): Effect.Effect<A, E> => {
  try {
    return operation.begin()
  } catch (defect) {
    return Exit.die(defect)
  }
}

/** A store operation that is in progress, with its caller and its timeout. */
class RunningOperation<A, E> implements Fiberless.Interruptible {
  readonly #adaptiveTimeout: AdaptiveTimeout
  readonly operation: TimedOperation<A, E>
  readonly requester: Fiberless.Requester<A, E | string>
  readonly sinceMs: number
  readonly limitMs: number
  work: Fiberless.Interruptible | undefined
  /**
   * The alarm for the timeout, which is cancelled once the caller has stopped waiting. An operation that finishes
   * synchronously gets no alarm, and isn't measured.
   */
  alarm: Alarm | undefined
  blockedFrom = 0
  /**
   * This `Deferred` exists only if the caller has stopped waiting. It completes when the operation finishes in the
   * background.
   */
  ended: Deferred.Deferred<void> | undefined

  constructor(
    adaptiveTimeout: AdaptiveTimeout,
    operation: TimedOperation<A, E>,
    requester: Fiberless.Requester<A, E | string>,
    sinceMs: number,
    limitMs: number
  ) {
    this.#adaptiveTimeout = adaptiveTimeout
    this.operation = operation
    this.requester = requester
    this.sinceMs = sinceMs
    this.limitMs = limitMs
  }

  interrupt(): Effect.Effect<void> {
    if (!this.alarm!.isCancelled) this.#adaptiveTimeout.abandon(this)
    return Effect.void
  }
}

/** Runs the operations of one store with a timeout that adapts to the store's recent response times. */
export class AdaptiveTimeout {
  readonly #parts: AdaptiveTimeoutParts
  readonly #minTimeoutMs: number
  readonly #alarms: Alarms
  readonly #requestKinds: { readonly read: StoreRequestKind; readonly write: StoreRequestKind }
  #slowestResponse = { tookMs: 0, atMs: 0 }
  /**
   * The store operations that continue after their callers have stopped waiting, by the key that they write. One late
   * read also continues, under the key `undefined`, so that the store's response time can be measured.
   */
  readonly #lateOperations = new Map<string | undefined, Deferred.Deferred<void>>()

  constructor(parts: AdaptiveTimeoutParts, store: StoreName, minTimeoutMs: number) {
    this.#parts = parts
    this.#requestKinds = { read: `${store} read`, write: `${store} write` }
    this.#minTimeoutMs = minTimeoutMs
    this.#alarms = new Alarms(parts.nowMs, (millis, run) => parts.fork(later(millis, run)))
  }

  get limitMs(): number {
    return this.#currentTimeoutMs(this.#parts.nowMs())
  }

  #currentTimeoutMs(nowMs: number): number {
    const { atMs, tookMs } = this.#slowestResponse
    const isRecent = tookMs > 0 && nowMs - atMs < RECENT_MS
    return isRecent ? Math.min(MAX_TIMEOUT_MS, TIMEOUT_FACTOR * tookMs) : this.#minTimeoutMs
  }

  /** Keeps the timeouts working after the node's scope has closed, for the last writes of a shutdown. */
  readonly keepTimeoutsRunning: Effect.Effect<void> = Effect.suspend(() => keepAlarmsRunning(this.#alarms))

  /** Runs an operation, and fails with a string if the operation times out. */
  run<A, E>(operation: TimedOperation<A, E>): Effect.Effect<A, E | string> {
    return Fiberless.request(this, this.#begin<A, E>, operation)
  }

  #begin<A, E>(
    requester: Fiberless.Requester<A, E | string>,
    operation: TimedOperation<A, E>
  ): Fiberless.Interruptible | undefined {
    const { nowMs, timings: { blocked }, loadMonitor: { store } } = this.#parts
    const sinceMs = nowMs()
    const limitMs = this.#currentTimeoutMs(sinceMs)
    const lateWrite = this.#lateOperations.size === 0 || operation.record === undefined
      ? undefined
      : this.#lateOperations.get(operation.record)
    if (lateWrite !== undefined) {
      const awaitLateWrite = within(
        this.#alarms,
        limitMs,
        Deferred.await(lateWrite),
        Exit.fail(timeoutMessage(limitMs))
      )
      return void requester.answer(Effect.andThen(awaitLateWrite, this.run(operation)))
    }
    const run = new RunningOperation(this, operation, requester, sinceMs, limitMs)
    run.work = Fiberless.start(requester.context, startOperation(operation), this, this.#onOperationExit<A, E>, run)
    if (run.work === undefined) return undefined
    run.blockedFrom = blocked.begin()
    store.openRequests++
    run.alarm = this.#alarms.in(limitMs, this.#timeoutHandlerFor(run, sinceMs), sinceMs)
    return run
  }

  #onOperationExit<A, E>(exit: Exit.Exit<A, E>, run: RunningOperation<A, E>): void {
    const { alarm, ended, operation, requester } = run
    if (alarm === undefined) return requester.answer(exit)
    const { nowMs, timings: { blocked }, loadMonitor: { store } } = this.#parts
    const hasCallerLeft = alarm.isCancelled
    this.#alarms.cancel(alarm)
    store.openRequests--
    const blockedMs = blocked.end(run.blockedFrom)
    if (exit._tag === "Success") {
      this.#recordResponse(run.sinceMs, nowMs(), blockedMs, operation.isWrite ? "write" : "read")
    }
    if (!hasCallerLeft) requester.answer(exit)
    else if (ended !== undefined && this.#lateOperations.delete(operation.record)) Deferred.doneUnsafe(ended, Exit.void)
  }

  /** Returns the alarm's callback for a timeout that has begun at `fromMs`. */
  #timeoutHandlerFor<A, E>(run: RunningOperation<A, E>, fromMs: number): () => void {
    return () => {
      // The timeout is extended if the event loop has stalled, since the response may have arrived without having been
      // read. It is also extended while the caller is willing to wait longer.
      if (this.#hasStalledSince(fromMs) || this.#keepsWaiting(run)) {
        run.alarm = this.#alarms.in(run.limitMs, this.#timeoutHandlerFor(run, this.#parts.nowMs() + 1))
      } else {
        this.abandon(run)
        run.requester.answer(Exit.fail(timeoutMessage(run.limitMs)))
      }
    }
  }

  #keepsWaiting<A, E>({ limitMs, operation, sinceMs }: RunningOperation<A, E>): boolean {
    const { isAwaited = false, record } = operation
    if (isAwaited) operation.onLate?.(timeoutMessage(limitMs))
    return this.#parts.nowMs() - sinceMs < this.#maxWaitMs(record, isAwaited)
  }

  /**
   * Called when the caller stops waiting for a store operation. The operation continues in the background, unless
   * another late operation has the same key.
   */
  abandon<A, E>(run: RunningOperation<A, E>): void {
    const { alarm, operation: { record }, sinceMs, requester, work } = run
    this.#alarms.cancel(alarm!)
    const cancel = (): void => void Effect.runForkWith(requester.context)(Fiberless.interrupt(work))
    if (this.#lateOperations.has(record)) cancel()
    else this.#continueInBackground(record, run.ended = Deferred.makeUnsafe(), sinceMs, cancel)
  }

  /**
   * Lets an operation continue without its caller until `ended` completes, but no longer than `MAX_TIMEOUT_MS` in
   * total.
   */
  #continueInBackground(
    record: string | undefined,
    ended: Deferred.Deferred<void>,
    sinceMs: number,
    cancel: () => void
  ): void {
    this.#lateOperations.set(record, ended)
    const awaitEnd = Effect.timeoutOption(Deferred.await(ended), sinceMs + MAX_TIMEOUT_MS - this.#parts.nowMs())
    this.#parts.fork(Effect.ensuring(awaitEnd, Effect.sync(cancel)))
  }

  /** Returns how long a caller keeps waiting in total, even though the timeout has elapsed. */
  #maxWaitMs(record: string | undefined, isAwaited: boolean): number {
    const { isLong } = this.#parts.loadMonitor.store
    if (isAwaited) return isLong ? MAX_QUEUED_WRITE_MS : MAX_TIMEOUT_MS
    // A read (an operation without `record`) also keeps waiting while the store is working through a long queue, so
    // that the read doesn't lose its place.
    return record === undefined && isLong ? MAX_TIMEOUT_MS : 0
  }

  #hasStalledSince(sinceMs: number): boolean {
    return this.#parts.loadMonitor.stallEndedMs > sinceMs
  }

  #recordResponse(sinceMs: number, atMs: number, blockedMs: number, kind: "read" | "write"): void {
    const tookMs = atMs - sinceMs
    const { store } = this.#parts.loadMonitor
    // A busy node reads responses late, which says nothing about the store, so the blocked time is subtracted. Once the
    // store is known to be overloaded, the full time counts, so that a busy node doesn't hide the overload.
    store.recordResponse(store.isOverloaded ? tookMs : tookMs - blockedMs, atMs, this.#requestKinds[kind])
    if (TIMEOUT_FACTOR * tookMs > this.#currentTimeoutMs(atMs) && !this.#hasStalledSince(sinceMs)) {
      this.#slowestResponse = { tookMs, atMs }
    } // A response that takes more than half as long as the slowest one keeps the timeout raised.
    else if (2 * tookMs > this.#slowestResponse.tookMs) this.#slowestResponse.atMs = atMs
  }
}

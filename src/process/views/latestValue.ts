/**
 * The latest encoded value of a view, which each reader reads at its own pace. A slow reader skips intermediate values,
 * and gets the latest value next. The patch from an earlier value to the latest value is computed once for all readers.
 */
import { Effect, Exit, type Schema } from "effect"
import { estimateBytes } from "../../protocol/wire/estimateBytes.ts"
import type { CallError } from "../../SwormError.ts"
import type { ViewFrame } from "../../model/schemas/viewFrame.ts"
import { patchBetween } from "./patches.ts"

/** The interval at which a reader that waits for its next value checks whether the view has ended. */
export const END_CHECK_MS = 1000
/** Shortest time between two calls of `refresh`, however many readers there are. */
const MIN_REFRESH_GAP_MS = 20
/**
 * The pause after a `refresh` is at least this multiple of its duration, so a large view takes at most a tenth of a
 * core.
 */
const REFRESH_GAP_FACTOR = 10
const UNCHANGED: ViewFrame = { patch: [] }

/** Converts the next value for a reader whose previous value was `before`. */
type Convert<A> = (value: Schema.Json, before: Schema.Json | undefined) => Exit.Exit<A, CallError>

/** Waits for the next element of one reader. The element comes as a chunk, for `Stream.fromPull`. */
export type ViewPull<A> = Effect.Effect<readonly [A], CallError>

/** The position of a reader. It is plain data, since a node may have tens of thousands of readers. */
interface ViewReader<A> {
  readonly everyMs: number
  readonly convert: Convert<A>
  readonly endsAtGap: boolean
  /** The value of `#lastGap` when the reader began, so that only a later outage fails the reader. */
  readonly earlierGap: unknown
  lastValue: Schema.Json | undefined
  dueMs: number
}

export interface LatestValueParts {
  readonly nowMs: () => number
  /** Whether all values are JSON, so that patches between them can be computed. */
  readonly isJson: boolean
  /**
   * Recomputes the value. It is called after `expire`, when a reader is ready for its next value, and may call `set` or
   * `end`.
   */
  readonly refresh?: () => void
}

/** Holds the latest value of a view, and gives it to each reader at that reader's own pace. */
export class LatestValue {
  /** The latest value, or `undefined` until the first value is set. */
  #value: Schema.Json | undefined
  /** The cached frames that lead to the latest value, keyed by the value that a reader had before. */
  readonly #framesByPreviousValue = new Map<Schema.Json | undefined, ViewFrame>()
  #endError: Exit.Exit<never, CallError> | undefined
  #lastGap: Exit.Exit<never, CallError> | undefined
  #isOutdated = false
  /** When `refresh` may be called again. */
  #nextRefreshMs = 0
  #isWakeScheduled = false
  #waitingReaders = new Set<(woken: Effect.Effect<void>) => void>()
  readonly #parts: LatestValueParts

  constructor(parts: LatestValueParts) {
    this.#parts = parts
  }

  get value(): Schema.Json | undefined {
    return this.#value
  }

  /** Sets the value, unless it is the same. */
  set(value: Schema.Json): void {
    const frame = this.#frameBetween(this.#value, value)
    if (frame !== undefined) this.advance(value, frame)
  }

  /** Sets a new value, together with the frame that turns the previous value into it. */
  advance(value: Schema.Json, frame: ViewFrame): void {
    const before = this.#value
    this.#value = value
    this.#framesByPreviousValue.clear()
    this.#framesByPreviousValue.set(before, frame)
    this.#wakeReaders()
  }

  /** Drops the value: readers wait for the next one. */
  clear(): void {
    this.#value = undefined
    this.#framesByPreviousValue.clear()
  }

  /** Called when there may be a new value. */
  expire(): void {
    this.#isOutdated = true
    this.#wakeReaders()
  }

  /** Ends the view. Each reader gets the latest value, unless it has that value already, and then this error. */
  end(error: Exit.Exit<never, CallError>): void {
    this.#endError ??= error
    this.#wakeReaders()
  }

  /** Called when changes may be missing for a while. The present readers with `endsAtGap` fail with this error. */
  noteGap(error: CallError): void {
    this.#lastGap = Exit.fail(error)
    this.#wakeReaders()
  }

  /** Wakes the readers in a microtask, since they must not run within the message that has changed the state. */
  #wakeReaders(): void {
    if (this.#isWakeScheduled) return
    this.#isWakeScheduled = true
    queueMicrotask(() => {
      this.#isWakeScheduled = false
      const waiting = this.#waitingReaders
      this.#waitingReaders = new Set()
      for (const resume of waiting) resume(Effect.void)
    })
  }

  #isAtGap(reader: ViewReader<unknown>): boolean {
    return reader.endsAtGap && this.#lastGap !== reader.earlierGap
  }

  #hasChangeFor(reader: ViewReader<unknown>): boolean {
    return this.#isAtGap(reader) ||
      this.#isOutdated || (this.#value !== undefined && this.#value !== reader.lastValue) ||
      this.#endError !== undefined
  }

  /** Completes once there may be a change for the reader. */
  #awaitChange(reader: ViewReader<unknown>): Effect.Effect<void> {
    return Effect.callback((resume) => {
      // The check is repeated, since the fiber may have yielded between its first check and this wait.
      if (this.#hasChangeFor(reader)) return resume(Effect.void)
      this.#waitingReaders.add(resume)
      return Effect.sync(() => void this.#waitingReaders.delete(resume))
    })
  }

  /** Adds a reader that gets the whole value first, and then what has changed since its last frame. */
  frames(everyMs: number, endsAtGap = false): ViewPull<ViewFrame> {
    return this.read(everyMs, this.#toFrame, endsAtGap)
  }

  readonly #toFrame: Convert<ViewFrame> = (value, before) => {
    const cachedFrame = this.#framesByPreviousValue.get(before)
    const frame = cachedFrame ?? this.#frameBetween(before, value) ?? UNCHANGED
    if (cachedFrame === undefined) this.#framesByPreviousValue.set(before, frame)
    return Exit.succeed(frame)
  }

  /**
   * Adds a reader that gets the latest value, and then the latest value after each change, at most once every
   * `everyMs`.
   */
  read<A>(everyMs: number, convert: Convert<A>, endsAtGap = false): ViewPull<A> {
    const reader = { everyMs, convert, endsAtGap, earlierGap: this.#lastGap, lastValue: undefined, dueMs: -Infinity }
    return Effect.suspend(() => this.#pullNext(reader))
  }

  #pullNext<A>(reader: ViewReader<A>): ViewPull<A> {
    const retryAfter = (wait: Effect.Effect<void>): ViewPull<A> => Effect.flatMap(wait, () => this.#pullNext(reader))
    if (!this.#hasChangeFor(reader)) return retryAfter(this.#awaitChange(reader))
    if (this.#isAtGap(reader)) return this.#lastGap!
    const { dueMs, lastValue } = reader
    const nowMs = this.#parts.nowMs()
    const hasEnded = this.#endError !== undefined
    if (dueMs > nowMs && !hasEnded) return retryAfter(Effect.sleep(Math.min(dueMs - nowMs, END_CHECK_MS)))
    if (this.#isOutdated && (lastValue === undefined || hasEnded || nowMs >= this.#nextRefreshMs)) this.#refresh()
    const value = this.#value
    if (value === undefined || value === lastValue) {
      return this.#endError ?? retryAfter(this.#isOutdated ? Effect.sleep(this.#nextRefreshMs - nowMs) : Effect.void)
    }
    reader.lastValue = value
    reader.dueMs = this.#parts.nowMs() + reader.everyMs
    return Exit.map(reader.convert(value, lastValue), (element) => [element] as const)
  }

  #refresh(): void {
    const { nowMs, refresh } = this.#parts
    this.#isOutdated = false
    const beganMs = nowMs()
    refresh?.()
    const endMs = nowMs()
    this.#nextRefreshMs = endMs + Math.max(MIN_REFRESH_GAP_MS, REFRESH_GAP_FACTOR * (endMs - beganMs))
  }

  /**
   * Returns a frame with the whole value or with a patch, whichever is smaller. Returns `undefined` if nothing has
   * changed.
   */
  #frameBetween(before: Schema.Json | undefined, after: Schema.Json): ViewFrame | undefined {
    if (before === undefined || !this.#parts.isJson) return { all: after }
    const patch = patchBetween(before, after)
    if (patch.length === 0) return undefined
    return estimateBytes(patch) < estimateBytes(after) ? { patch } : { all: after }
  }
}

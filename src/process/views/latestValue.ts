/**
 * The latest encoded value of a view, for readers at their own pace: a slow one misses values in between, and gets the
 * latest one next. What leads from one value to the latest is found out once for all readers.
 */
import { Effect, Exit, type Schema } from "effect"
import type { CallError } from "../../SwormError.ts"
import type { ViewFrame } from "../../model/schemas/viewFrame.ts"
import { weigh } from "../../protocol/wire/weigh.ts"
import { patchBetween } from "./patches.ts"

/** Interval at which a reader that is not due yet looks whether there is an end. */
export const LOOK_MS = 1000
/** Shortest time between two calls of `refresh`, however many readers there are. */
const REST_MS = 20
/** The same as a multiple of the time that the last one took: so a large view takes a tenth of a core at most. */
const REST_FACTOR = 10
const UNCHANGED: ViewFrame = { patch: [] }

/** Converts the next value for a reader that has had `before`. */
type Convert<A> = (value: Schema.Json, before: Schema.Json | undefined) => Exit.Exit<A, CallError>

/** Waits for the next element of one reader. The element comes as a chunk, for `Stream.fromPull`. */
export type ViewPull<A> = Effect.Effect<readonly [A], CallError>

/** The position of a reader. It is plain data, since a node may have tens of thousands of readers. */
interface ViewReader<A> {
  readonly everyMs: number
  readonly convert: Convert<A>
  readonly endsAtGap: boolean
  /** The last gap before the reader began. */
  readonly earlierGap: unknown
  had: Schema.Json | undefined
  dueMs: number
}

export interface LatestValueParts {
  readonly nowMs: () => number
  /** Whether all values are JSON, and what has changed can be found out. */
  readonly isJson: boolean
  /** Called after `expire`, when a reader is due. It may call `set` or `end`. */
  readonly refresh?: () => void
}

export class LatestValue {
  /** `undefined` until there is one. */
  #value: Schema.Json | undefined
  /** Frames that lead to the value, by what their readers have. */
  readonly #frames = new Map<Schema.Json | undefined, ViewFrame>()
  #end: Exit.Exit<never, CallError> | undefined
  #lastGap: Exit.Exit<never, CallError> | undefined
  #isOutdated = false
  /** When `refresh` may be called again. */
  #restsUntilMs = 0
  #isWaking = false
  #waiting = new Set<(woken: Effect.Effect<void>) => void>()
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

  /** Sets the value to which a frame leads from the value before. */
  advance(value: Schema.Json, frame: ViewFrame): void {
    const before = this.#value
    this.#value = value
    this.#frames.clear()
    this.#frames.set(before, frame)
    this.#wake()
  }

  /** Drops the value: readers wait for the next one. */
  clear(): void {
    this.#value = undefined
    this.#frames.clear()
  }

  /** Called when there may be a new value. */
  expire(): void {
    this.#isOutdated = true
    this.#wake()
  }

  /** Readers get the latest value, if they don't have it, and then this error. */
  end(error: Exit.Exit<never, CallError>): void {
    this.#end ??= error
    this.#wake()
  }

  /** Called when changes may be missing for a while. The present readers that end at a gap get this error. */
  noteGap(error: CallError): void {
    this.#lastGap = Exit.fail(error)
    this.#wake()
  }

  /** Later, since readers must not run within the message that has changed the state. */
  #wake(): void {
    if (this.#isWaking) return
    this.#isWaking = true
    queueMicrotask(() => {
      this.#isWaking = false
      const waiting = this.#waiting
      this.#waiting = new Set()
      for (const resume of waiting) resume(Effect.void)
    })
  }

  #isAtGap(reader: ViewReader<unknown>): boolean {
    return reader.endsAtGap && this.#lastGap !== reader.earlierGap
  }

  #hasChangeFor(reader: ViewReader<unknown>): boolean {
    return this.#isAtGap(reader) ||
      this.#isOutdated || (this.#value !== undefined && this.#value !== reader.had) || this.#end !== undefined
  }

  /** Completes once there may be a change for the reader. */
  #change(reader: ViewReader<unknown>): Effect.Effect<void> {
    return Effect.callback((resume) => {
      // a fiber may yield between its look and its wait
      if (this.#hasChangeFor(reader)) return resume(Effect.void)
      this.#waiting.add(resume)
      return Effect.sync(() => void this.#waiting.delete(resume))
    })
  }

  /** Adds a reader that gets the whole value first, and then what has changed since its last frame. */
  frames(everyMs: number, endsAtGap = false): ViewPull<ViewFrame> {
    return this.read(everyMs, this.#toFrame, endsAtGap)
  }

  readonly #toFrame: Convert<ViewFrame> = (value, before) => {
    const known = this.#frames.get(before)
    const frame = known ?? this.#frameBetween(before, value) ?? UNCHANGED
    if (known === undefined) this.#frames.set(before, frame)
    return Exit.succeed(frame)
  }

  /** Adds a reader that gets the latest value, and then the latest one whenever it has changed and the reader is due. */
  read<A>(everyMs: number, convert: Convert<A>, endsAtGap = false): ViewPull<A> {
    const reader = { everyMs, convert, endsAtGap, earlierGap: this.#lastGap, had: undefined, dueMs: -Infinity }
    return Effect.suspend(() => this.#next(reader))
  }

  #next<A>(reader: ViewReader<A>): ViewPull<A> {
    const after = (wait: Effect.Effect<void>): ViewPull<A> => Effect.flatMap(wait, () => this.#next(reader))
    if (!this.#hasChangeFor(reader)) return after(this.#change(reader))
    if (this.#isAtGap(reader)) return this.#lastGap!
    const { dueMs, had } = reader
    const nowMs = this.#parts.nowMs()
    const isLast = this.#end !== undefined
    if (dueMs > nowMs && !isLast) return after(Effect.sleep(Math.min(dueMs - nowMs, LOOK_MS)))
    if (this.#isOutdated && (had === undefined || isLast || nowMs >= this.#restsUntilMs)) this.#refresh()
    const value = this.#value
    if (value === undefined || value === had) {
      return this.#end ?? after(this.#isOutdated ? Effect.sleep(this.#restsUntilMs - nowMs) : Effect.void)
    }
    reader.had = value
    reader.dueMs = this.#parts.nowMs() + reader.everyMs
    return Exit.map(reader.convert(value, had), (element) => [element] as const)
  }

  #refresh(): void {
    const { nowMs, refresh } = this.#parts
    this.#isOutdated = false
    const beganMs = nowMs()
    refresh?.()
    const endMs = nowMs()
    this.#restsUntilMs = endMs + Math.max(REST_MS, REST_FACTOR * (endMs - beganMs))
  }

  /** The shorter one of the whole value and what has changed; `undefined` if nothing has. */
  #frameBetween(before: Schema.Json | undefined, after: Schema.Json): ViewFrame | undefined {
    if (before === undefined || !this.#parts.isJson) return { all: after }
    const patch = patchBetween(before, after)
    if (patch.length === 0) return undefined
    return weigh(patch) < weigh(after) ? { patch } : { all: after }
  }
}

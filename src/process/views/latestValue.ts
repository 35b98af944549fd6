/**
 * The latest encoded value of a view, for readers at their own pace: a slow one misses values in between, and gets the
 * latest one next. What leads from one value to the latest is found out once for all readers.
 */
import { Effect, Exit, type Schema, Stream } from "effect"
import type { CallError } from "../../SwormError.ts"
import type { ViewFrame } from "../../model/schemas/viewFrame.ts"
import { weigh } from "../../protocol/wire/weigh.ts"
import { patchBetween } from "./patches.ts"

/** Interval at which a reader that is not due yet looks whether there is an end. */
const LOOK_MS = 1000
/** Shortest time between two calls of `refresh`, however many readers there are. */
const REST_MS = 20
/** The same as a multiple of the time that the last one took: so a large view takes a tenth of a core at most. */
const REST_FACTOR = 10
const UNCHANGED: ViewFrame = { patch: [] }

/** Converts the next value for a reader that has had `before`. */
type Convert<A> = (value: Schema.Json, before: Schema.Json | undefined) => Exit.Exit<A, CallError>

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
  #waiting = new Set<() => void>()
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
      for (const resume of waiting) resume()
    })
  }

  /** Completes once `isNew` may return `true`. */
  #change(isNew: () => boolean): Effect.Effect<void> {
    return Effect.callback((resume) => {
      const wake = (): void => resume(Effect.void)
      // a fiber may yield between its look and its wait
      if (isNew()) return wake()
      this.#waiting.add(wake)
      return Effect.sync(() => void this.#waiting.delete(wake))
    })
  }

  /** First the whole value, then what has changed since the last frame of this reader. */
  frames(everyMs: number, endsAtGap = false): Stream.Stream<ViewFrame, CallError> {
    return this.read(everyMs, (value, before) => {
      const known = this.#frames.get(before)
      const frame = known ?? this.#frameBetween(before, value) ?? UNCHANGED
      if (known === undefined) this.#frames.set(before, frame)
      return Exit.succeed(frame)
    }, endsAtGap)
  }

  /** The latest value, then the latest one whenever it has changed and the reader is due. */
  read<A>(everyMs: number, convert: Convert<A>, endsAtGap = false): Stream.Stream<A, CallError> {
    return Stream.suspend(() => {
      let had: Schema.Json | undefined
      let dueMs = -Infinity
      const earlierGap = this.#lastGap
      const isAtGap = (): boolean => endsAtGap && this.#lastGap !== earlierGap
      const isNew = (): boolean =>
        isAtGap() ||
        this.#isOutdated || (this.#value !== undefined && this.#value !== had) || this.#end !== undefined
      const change = this.#change(isNew)
      const later = (millis: number): Effect.Effect<A, CallError> => Effect.flatMap(Effect.sleep(millis), () => next)
      const next: Effect.Effect<A, CallError> = Effect.suspend(() => {
        if (!isNew()) return Effect.flatMap(change, () => next)
        if (isAtGap()) return this.#lastGap!
        const nowMs = this.#parts.nowMs()
        const isLast = this.#end !== undefined
        if (dueMs > nowMs && !isLast) return later(Math.min(dueMs - nowMs, LOOK_MS))
        if (this.#isOutdated && (had === undefined || isLast || nowMs >= this.#restsUntilMs)) this.#refresh()
        const value = this.#value
        if (value === undefined || value === had) {
          return this.#end ?? (this.#isOutdated ? later(this.#restsUntilMs - nowMs) : next)
        }
        const before = had
        had = value
        dueMs = this.#parts.nowMs() + everyMs
        return convert(value, before)
      })
      return Stream.fromEffectRepeat(next)
    })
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

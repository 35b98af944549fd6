/** The durable clocks of an execution. Its state has only the next few, since each write contains all of that. */
import { begunKey, begunOf, stepOf } from "./entries.ts"
import type { ExecutionState } from "./execution.ts"

export type Clocks = ExecutionState["clocks"]

export const NEXT_CLOCKS = 8

type EntryTexts = Iterable<readonly [key: string, text: string, notes?: unknown]>

/** The clocks that these entries set. */
export const clocksIn = (entries: EntryTexts): Clocks =>
  Array.from(entries).flatMap(([mark, text]) => {
    const key = begunOf(mark)
    return key !== undefined && stepOf(key).kind === "clock" ? [{ key, atMs: Number(text) }] : []
  })

/** Sorts clocks by their times. Of two with one key, the earlier counts. */
export const inOrder = (clocks: Clocks): Clocks => {
  const seen = new Set<string>()
  return clocks.toSorted((a, b) => a.atMs - b.atMs).filter(({ key }) => !seen.has(key) && seen.add(key))
}

/** The clocks that a journal has set, in the order of their times, so that a ring doesn't search the whole journal. */
export class ClockQueue {
  readonly #clocks: Array<Clocks[number]> = []
  /** Invariant: all clocks before this position have a stored result. */
  #first = 0
  readonly #hasStoredResult: (key: string) => boolean

  constructor(hasStoredResult: (key: string) => boolean) {
    this.#hasStoredResult = hasStoredResult
  }

  add(clock: Clocks[number]): void {
    let [low, high] = [this.#first, this.#clocks.length]
    while (low < high) {
      const middle = (low + high) >>> 1
      if (this.#clocks[middle]!.atMs <= clock.atMs) low = middle + 1
      else high = middle
    }
    this.#clocks.splice(low, 0, clock)
  }

  /** Returns the clocks that are due, and the next `count` others. `hasRung` covers the results that may not be stored yet. */
  next(nowMs: number, count: number, hasRung: (key: string) => boolean): Clocks {
    const next: Array<Clocks[number]> = []
    for (let at = this.#first, later = 0; at < this.#clocks.length && later < count; at++) {
      const clock = this.#clocks[at]!
      if (this.#hasStoredResult(clock.key)) {
        if (at === this.#first) this.#first++
      } else if (!hasRung(clock.key)) {
        next.push(clock)
        if (clock.atMs > nowMs) later++
      }
    }
    return next
  }
}

export const markOf = (
  { atMs, key }: Clocks[number]
): readonly [key: string, text: string] => [begunKey(key), `${atMs}`]

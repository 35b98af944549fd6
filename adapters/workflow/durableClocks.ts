/**
 * The durable clocks of a workflow execution. The execution's state holds only the next few clocks, since every write
 * stores the whole state. The journal holds all clocks.
 */
import type { ExecutionState } from "./execution.ts"
import { startedStepKeyOf, stepOf, stepStartKey } from "./journalEntries.ts"

/** Durable clocks, each with the key of its result and the time at which it fires. */
export type Clocks = ExecutionState["clocks"]

/** The number of upcoming clocks that the state holds. */
export const MAX_STATE_CLOCKS = 8

type EntryTexts = Iterable<readonly [key: string, text: string, notes?: unknown]>

/** Returns the clocks that these journal entries schedule. */
export const clocksInEntries = (entries: EntryTexts): Clocks =>
  Array.from(entries).flatMap(([mark, text]) => {
    const key = startedStepKeyOf(mark)
    return key !== undefined && stepOf(key).kind === "clock" ? [{ key, atMs: Number(text) }] : []
  })

/** Sorts clocks by time. If two clocks have the same key, only the earlier clock remains. */
export const sortClocks = (clocks: Clocks): Clocks => {
  const seen = new Set<string>()
  return clocks.toSorted((a, b) => a.atMs - b.atMs).filter(({ key }) => !seen.has(key) && seen.add(key))
}

/** The clocks of a journal, sorted by time, so that finding the due clocks doesn't search the whole journal. */
export class ClockQueue {
  readonly #clocks: Array<Clocks[number]> = []
  /** Invariant: every clock in `#clocks` before this index has fired, and its result is in the journal. */
  #firstPendingIndex = 0
  readonly #hasStoredResult: (key: string) => boolean

  constructor(hasStoredResult: (key: string) => boolean) {
    this.#hasStoredResult = hasStoredResult
  }

  add(clock: Clocks[number]): void {
    let [low, high] = [this.#firstPendingIndex, this.#clocks.length]
    while (low < high) {
      const middle = (low + high) >>> 1
      if (this.#clocks[middle]!.atMs <= clock.atMs) low = middle + 1
      else high = middle
    }
    this.#clocks.splice(low, 0, clock)
  }

  /**
   * Returns the unfired clocks that are due at `nowMs`, followed by up to `count` clocks that are due later. `hasFired`
   * excludes clocks that have fired, even if their results are not stored yet.
   */
  next(nowMs: number, count: number, hasFired: (key: string) => boolean): Clocks {
    const next: Array<Clocks[number]> = []
    for (
      let index = this.#firstPendingIndex, laterCount = 0;
      index < this.#clocks.length && laterCount < count;
      index++
    ) {
      const clock = this.#clocks[index]!
      if (this.#hasStoredResult(clock.key)) {
        if (index === this.#firstPendingIndex) this.#firstPendingIndex++
      } else if (!hasFired(clock.key)) {
        next.push(clock)
        if (clock.atMs > nowMs) laterCount++
      }
    }
    return next
  }
}

/** Returns the journal entry that marks a clock as scheduled. */
export const clockStartEntryOf = (
  { atMs, key }: Clocks[number]
): readonly [key: string, text: string] => [stepStartKey(key), `${atMs}`]

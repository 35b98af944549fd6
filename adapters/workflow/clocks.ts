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

export const markOf = (
  { atMs, key }: Clocks[number]
): readonly [key: string, text: string] => [begunKey(key), `${atMs}`]

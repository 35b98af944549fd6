/**
 * A counter that survives a network partition. Both instances of a process keep counting, and the merged result
 * includes each change exactly once. Use `Tally.Tally` as the state of a process type, and `Tally.merge` as its
 * `resolveConflict`.
 *
 * A tally grows by one entry for each run of a node that adds to it, and by another whenever the process starts from
 * its args or from an older snapshot.
 *
 * @module
 */
import { Schema } from "effect"
import { continuityOf } from "./model/hosted/continuityOf.ts"
import type { FencingToken } from "./Process.ts"

/**
 * The schema of a tally, which records the additions and subtractions of each instance of the process. An instance
 * changes only its own entry, so the larger of two versions of an entry is the newer one. Invariant: entries are never
 * combined, because another instance may still hold them separately.
 */
export const Tally: Schema.$Record<Schema.String, Schema.Tuple<readonly [Schema.Finite, Schema.Finite]>> = Schema
  .Record(
    Schema.String,
    Schema.Tuple([Schema.Finite, Schema.Finite])
  )

/** A counter that can be merged: the sums that each writer has added and subtracted. */
export type Tally = typeof Tally.Type

/** A tally with the total 0, for `init`. */
export const empty: Tally = {}

/**
 * Counts up or down, as in `Ref.update(state, Tally.add(self.token, 1))`. A process that returns to a node reuses its
 * earlier entry there, unless its state was reset. The state therefore grows with the number of node starts, not with
 * the number of moves.
 */
export const add = (token: FencingToken, by: number) => (tally: Tally): Tally => {
  const entryKey = entryKeyOf(token)
  const [added, subtracted] = tally[entryKey] ?? [0, 0]
  return { ...tally, [entryKey]: by < 0 ? [added, subtracted - by] : [added + by, subtracted] }
}

/**
 * Returns the key under which an instance records its additions and subtractions in a tally. The key consists of the
 * node, its boot, and the lineage of the state, which changes whenever the process starts again from its args. If the
 * lineage is unknown, the epoch is used. The prefix "since" keeps the two kinds of key apart.
 */
const entryKeyOf = (token: FencingToken): string => {
  const since = continuityOf(token)
  return `${since === undefined ? token.epoch : `since ${since}`}/${token.boot}/${token.node}`
}

/** Returns the value of a tally: all additions minus all subtractions. */
export const total = (tally: Tally): number =>
  Object.values(tally).reduce((sum, [added, subtracted]) => sum + added - subtracted, 0)

/** Merges two tallies. Use this function as `resolveConflict`. */
export const merge = (mine: Tally, theirs: Tally): Tally => {
  const merged: Record<string, readonly [number, number]> = { ...mine }
  for (const [entryKey, [added, subtracted]] of Object.entries(theirs)) {
    const [myAdded, mySubtracted] = mine[entryKey] ?? [0, 0]
    merged[entryKey] = [Math.max(myAdded, added), Math.max(mySubtracted, subtracted)]
  }
  return merged
}

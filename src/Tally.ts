/**
 * A counter that survives a network partition. Both instances of a process keep counting, and the merged result
 * includes each change exactly once. Use `Tally.Tally` as the state of a process type, and `Tally.merge` as its
 * `resolveConflict`.
 *
 * @module
 */
import { Schema } from "effect"
import type { FencingToken } from "./Process.ts"
import { continuityOf } from "./util/continuityOf.ts"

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
  const copy = copyOf(token)
  const [added, taken] = tally[copy] ?? [0, 0]
  return { ...tally, [copy]: by < 0 ? [added, taken - by] : [added + by, taken] }
}

/**
 * Names a copy by its state lineage, or by its epoch where that is unknown, as earlier releases do. The prefix keeps
 * both kinds apart.
 */
const copyOf = (token: FencingToken): string => {
  const since = continuityOf(token)
  return `${since === undefined ? token.epoch : `since ${since}`}/${token.boot}/${token.node}`
}

/** Returns the value of a tally: all additions minus all subtractions. */
export const total = (tally: Tally): number =>
  Object.values(tally).reduce((sum, [added, taken]) => sum + added - taken, 0)

/** Merges two tallies. Use this function as `resolveConflict`. */
export const merge = (mine: Tally, theirs: Tally): Tally => {
  const merged: Record<string, readonly [number, number]> = { ...mine }
  for (const [copy, [added, taken]] of Object.entries(theirs)) {
    const [a, t] = mine[copy] ?? [0, 0]
    merged[copy] = [Math.max(a, added), Math.max(t, taken)]
  }
  return merged
}

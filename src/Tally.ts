/**
 * A count that survives a split: both copies of a process go on counting, and one sum is left in which each thing was
 * counted once. It is the state of a process type whose `resolveConflict` is `merge`.
 *
 * @module
 */
import { Schema } from "effect"
import type { FencingToken } from "./Process.ts"
import { continuityOf } from "./util/continuityOf.ts"

/**
 * Additions and subtractions of each copy of the process. A copy changes only its own entry, so that of two states the
 * larger entry is the newer one. Invariant: entries are never folded into one another, since another copy may still have
 * them apart.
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
 * Counts up or down: `Ref.update(state, Tally.add(self.token, 1))`. As long as the state is unbroken, a process that
 * comes back to a node continues its earlier entry there: the state grows with the nodes' runs, not with the moves.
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

/** Merges two states, as `resolveConflict`. */
export const merge = (mine: Tally, theirs: Tally): Tally => {
  const merged: Record<string, readonly [number, number]> = { ...mine }
  for (const [copy, [added, taken]] of Object.entries(theirs)) {
    const [a, t] = mine[copy] ?? [0, 0]
    merged[copy] = [Math.max(a, added), Math.max(t, taken)]
  }
  return merged
}

/** Counts numbered operations. The sum of their numbers reveals a loss even if a duplicate makes up for the count. */
import { Schema } from "effect"

export const Tally = Schema.Struct({ count: Schema.Int, sum: Schema.Int })
export type Tally = typeof Tally.Type

export const NONE: Tally = { count: 0, sum: 0 }

export const one = (number: number): Tally => ({ count: 1, sum: number })

export const plus = (a: Tally, b: Tally): Tally => ({ count: a.count + b.count, sum: a.sum + b.sum })

export const isSame = (a: Tally, b: Tally): boolean => a.count === b.count && a.sum === b.sum

/**
 * The kinds of operations that are recounted. `messages` go through an inbox, `lines` are said in rooms, `edits` change
 * documents, and `returns` are sends that came back.
 */
export const kinds = ["calls", "timers", "sends", "messages", "workflows", "lines", "edits", "returns"] as const
export type Kind = typeof kinds[number]

export const Tallies = Schema.Record(Schema.Literals(kinds), Tally)
export type Tallies = typeof Tallies.Type

export const NO_TALLIES: Tallies = Object.fromEntries(kinds.map((kind) => [kind, NONE])) as Tallies

export const totalOf = (tallies: Tallies): Tally => kinds.map((kind) => tallies[kind]).reduce(plus)

export const withAdded = (tallies: Tallies, more: Partial<Tallies>): Tallies =>
  Object.fromEntries(kinds.map((kind) => [kind, plus(tallies[kind], more[kind] ?? NONE)])) as Tallies

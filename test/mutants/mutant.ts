/**
 * A mutant is a small bug that is put into a copy of the project on purpose, and that a simulation or a test must catch.
 * Each mutant quotes the sources and needs upkeep, so a mutant is kept only if it breaks a numbered rule or failure
 * history of docs/internals/protocol.md, or if it measures a simulation through `seeds` or `programs`.
 */
import type { Shape } from "../simulation/simulate.ts"

/** Replaces a text, which must occur in the file exactly once. */
export interface Edit {
  readonly file: string
  readonly find: string
  readonly replace: string
}

export interface Mutant {
  readonly id: string
  /** The fault, in one line. */
  readonly what: string
  /** Rules and failure histories that it breaks: `R4, H6`. */
  readonly rule: string
  readonly edits: ReadonlyArray<Edit>
  /** Seeds whose simulated histories have shown the fault. CI runs them without the mutant. */
  readonly seeds?: ReadonlyArray<number>
  /** Whether the seeds are those of `npm run sim -- --lives`. */
  readonly lives?: boolean
  /** Whether the seeds are those of `npm run sim -- --rooms`. */
  readonly rooms?: boolean
  /** Whether the generated programs have to find the fault, within their first `FULL_SERIES` seeds. */
  readonly programs?: boolean
  /** A test that fails because of the fault: its file, and part of its title. */
  readonly test?: readonly [file: string, title: string]
}

/** The edits of a mutant with a single one. */
export const edit = (file: string, find: string, replace: string): ReadonlyArray<Edit> => [{ file, find, replace }]

/** The default workload runs a mutant's seeds with few nodes and many requests, so that more requests coincide. */
export const SHAPE = { nodes: 4, steps: 100 } satisfies Shape

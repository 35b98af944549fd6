/** A mutant: a small fault, put into a copy of the project on purpose, which a simulation or a test must catch. */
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
  /** Seeds whose simulated histories have shown the fault. `npm test` runs them. */
  readonly seeds?: ReadonlyArray<number>
  /** Whether the seeds are those of `npm run sim -- --lives`. */
  readonly lives?: boolean
  /** Whether the seeds are those of `npm run sim -- --rooms`. */
  readonly rooms?: boolean
  /** Whether the generated programs have to find the fault, within their first `FULL_SERIES` seeds. */
  readonly programs?: boolean
  /** Options of these simulations, if they differ from the usual ones. */
  readonly shape?: Shape
  /** A test that fails because of the fault: its file, and part of its title. */
  readonly test?: readonly [file: string, title: string]
}

/** The edits of a mutant with a single one. */
export const edit = (file: string, find: string, replace: string): ReadonlyArray<Edit> => [{ file, find, replace }]

/** The options of a mutant's simulations. The usual ones have few nodes and many requests, so that more of these coincide. */
export const shapeOf = ({ shape }: Mutant): { readonly nodes: number; readonly steps: number } => ({
  nodes: shape?.nodes ?? 4,
  steps: shape?.steps ?? 100
})

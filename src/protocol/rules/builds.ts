/** The progress of an index's build, which `durable/indexes/buildProgress.ts` stores. */

export interface Build {
  readonly version: number
  /** The value of `version` when this build began, which distinguishes the build from earlier builds of the index. */
  readonly generation: number
  readonly phase: "void" | "entries" | "rows" | "names" | "whole"
  /** The entry or the name at which the phase continues. It is empty at the beginning of a phase. */
  readonly from: string
  /** A message that says which name blocks the build and why, or `null`. */
  readonly failure: string | null
}

export const NO_BUILD: Build = { version: 0, generation: 0, phase: "void", from: "", failure: null }

export interface StoredBuild extends Build {
  /** How many tickets in the store's log are known not to invalidate the build. Nodes write `ALL_TICKETS`. */
  readonly tickets: number
}

export const ALL_TICKETS: number = Number.MAX_SAFE_INTEGER

/** The suffix of a ticket in the store's log. It says that the ticket's node invalidates the builds that its program lacks. */
export const TICKET_MARK = "+"

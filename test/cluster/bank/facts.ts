/**
 * Facts that the nodes of a bank record about transfers. A node appends each fact to the journal before it goes on, so a kill
 * loses none. Times are in ms since 1970.
 */
import type { Books } from "../../simulation/bank/entries.ts"
import type { Payment } from "../../simulation/bank/payments.ts"

export type Fact =
  /** A handler has made a send, in a turn that may not commit. */
  | { readonly is: "sent"; readonly entry: string; readonly from: string; readonly payment: Payment }
  /** The receiver's handler, or `returned`, has begun. */
  | { readonly is: "arrived"; readonly transfer: number; readonly atMs: number }
  | { readonly is: "returned"; readonly entry: string; readonly reason: string }
  /** A write begins, with debits that its node has not stored before. */
  | { readonly is: "writing"; readonly write: number; readonly debits: Books; readonly atMs: number }
  /** The store has answered that write. */
  | { readonly is: "written"; readonly write: number; readonly isAccepted: boolean; readonly atMs: number }
  /** The store has accepted or returned these books of a name that may end. `atMs`: when their snapshot was taken. */
  | { readonly is: "stored"; readonly name: string; readonly books: Books; readonly atMs: number }
  /** A turn has found that the collection of an account doesn't add up to its balance. */
  | { readonly is: "misstated"; readonly name: string; readonly detail: string }
  /** A node has reported `SendsDropped`. */
  | { readonly is: "dropped"; readonly name: string }

/** The means by which a node records facts. */
export interface Witness {
  readonly record: (fact: Fact) => void
  /** Returns a number that no node of this run has had. */
  readonly nextNumber: () => number
}

/** Formats a fact as the text of a line in the journal. */
export const textOf = (fact: Fact): string => `fact ${JSON.stringify(fact)}`

export const factsIn = (journal: string): ReadonlyArray<Fact> =>
  Array.from(journal.matchAll(/^\d+ \w+ fact (.*)$/gm), ([, json]) => JSON.parse(json!) as Fact)

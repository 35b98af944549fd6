/**
 * For transfers, the judge runs the checkers of the simulated bank, with the same two excuses. Their ledger is built
 * from _facts_, which each node appends to the run's journal when it sends, handles or stores a transfer. Two checks
 * are weaker than in the simulation:
 *
 * - A write without a response counts as stored from the moment that it began.
 * - `settled` reads the snapshot store and the name store, but not the claims in the PostgreSQL backend.
 */
import type { Ledger } from "../../simulation/bank/ledger.ts"
import { TILLS } from "../../simulation/bank/payments.ts"
import { outcomesOf, transferCheckers } from "../../simulation/bank/transferCheckers.ts"
import { Tally } from "../../simulation/tally.ts"

/** The kinds of violations that `transferCheckers` report. */
export type TransferKind =
  | "undelivered"
  | "repeated"
  | "both"
  | "misreturned"
  | "half"
  | "premature"
  | "made up"
  | "reordered"
  | "sum"
  | "unsettled"

export interface TransferCounts {
  /** Payments whose debit was stored. */
  readonly transfers: number
  /** Those of them that have come back, for any reason; the next three are for one reason each. */
  readonly returns: number
  readonly returnsFailed: number
  readonly returnsCrashed: number
  readonly returnsNotRegistered: number
  /** Transfers that were neither credited nor refunded after an end by force, which was reported. */
  readonly excused: number
  /** Registrations of tills, each made by a send. */
  readonly tills: number
}

export const judgeTransfers = (ledger: Ledger): ReadonlyArray<readonly [TransferKind, string]> =>
  transferCheckers.flatMap(({ check, name }) => check(ledger, new Tally().judgeOf(name))).map((violation) => {
    const colon = violation.indexOf(": ")
    return [violation.slice(0, colon) as TransferKind, violation.slice(colon + 2)]
  })

export const countTransfers = (ledger: Ledger): TransferCounts => {
  const stored = outcomesOf(ledger).filter(({ isDebited }) => isDebited)
  const reasons = stored.flatMap(({ returns }) => returns).map((entry) => ledger.reasons.get(entry))
  const returnsAs = (reason: string): number => reasons.filter((one) => one === reason).length
  return {
    transfers: stored.length,
    returns: reasons.length,
    returnsFailed: returnsAs("Failed"),
    returnsCrashed: returnsAs("Crashed"),
    returnsNotRegistered: returnsAs("NotRegistered"),
    excused: stored.filter(({ excuse }) => excuse !== undefined).length,
    tills: TILLS.reduce((sum, till) => sum + (ledger.storedBooks.get(till)?.size ?? 0), 0)
  }
}

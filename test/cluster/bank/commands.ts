/** What the test and the program of a bank's node have in common. */
import type { Remains } from "../../simulation/bank/ledger.ts"
import { TILLS } from "../../simulation/bank/payments.ts"
import type { Order, Statement } from "./log.ts"

/** Gossip with a SQLite file, gossip with stores in PostgreSQL, and the PostgreSQL backend. */
export const setups = ["sqlite", "gossip-postgres", "postgres"] as const
export type Setup = typeof setups[number]

/** The prefix of the accounts that are opened during a run. No others are closed. */
export const NEW = "new-"

export const mayEnd = (name: string): boolean => name.startsWith(NEW) || TILLS.includes(name)

export interface BankCommands {
  /** Makes one attempt, and answers with the position of the order's entry, if it has one. */
  readonly execute: { readonly takes: Order; readonly answers: number | null }
  readonly read: { readonly takes: { readonly account: string }; readonly answers: Statement }
  /** Finds the sends, senders and marks that the stores have of these names. */
  readonly remains: {
    readonly takes: { readonly names: ReadonlyArray<string> }
    readonly answers: ReadonlyArray<Remains>
  }
}

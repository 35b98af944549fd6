/** The log that the clients of the bank keep in the test's own process, where no fault reaches it. */
import type { Books } from "../../simulation/bank/entries.ts"
import type { Remains } from "../../simulation/bank/ledger.ts"
import type { Manner, Payment } from "../../simulation/bank/payments.ts"
import type { Fact } from "./facts.ts"

/** What a client wants. `id` is the key of the message, and stays the same in every attempt. */
export type Order =
  | { readonly what: "open"; readonly account: string }
  | { readonly what: "deposit"; readonly account: string; readonly id: number; readonly cents: number }
  /** Sets a timer whose turn credits the amount. */
  | {
    readonly what: "arm"
    readonly account: string
    readonly id: number
    readonly cents: number
    readonly afterMs: number
  }
  /** Makes all payments in one turn. */
  | {
    readonly what: "transfer"
    readonly account: string
    readonly id: number
    readonly payments: ReadonlyArray<Payment>
  } & Manner
  | { readonly what: "close"; readonly account: string; readonly by: "stop" | "unregister" }

/** How an attempt has ended. `position` is the index of its entry in the account; `null` for an order without an entry. */
export type Outcome =
  | { readonly is: "acknowledged"; readonly position: number | null }
  | { readonly is: "NotRegistered" }
  /** Any other failure: the order may have been executed. */
  | { readonly is: "unknown"; readonly why: string }

/** One attempt to execute an order. Times are in ms since 1970, by the one clock of the machine. */
export interface Attempt {
  readonly order: Order
  readonly node: string
  readonly sentMs: number
  readonly endedMs: number
  readonly outcome: Outcome
}

/** What one turn has added to an account. Only a timer's turn notes its time. */
export type Entry =
  | readonly [what: "deposit" | "arm" | "transfer", id: number]
  | readonly [what: "fire", id: number, atMs: number]

/** The state of an account. */
export interface Statement {
  readonly balance: number
  readonly entries: ReadonlyArray<Entry>
  /** The debits, credits and returns of transfers. */
  readonly books: Books
}

/** The final read of all accounts. */
export interface Audit {
  readonly when: string
  readonly sinceMs: number
  readonly accounts: Readonly<Record<string, Statement | "NotRegistered" | { readonly failure: string }>>
}

/** All that the judge gets of a run. */
export interface Run {
  readonly log: ReadonlyArray<Attempt>
  /** In the order of time. The first one begins long after the last timer has come due. */
  readonly audits: ReadonlyArray<Audit>
  /** How often each kind of fault has happened. */
  readonly faults: Readonly<Record<string, number>>
  readonly crashes: ReadonlyArray<string>
  readonly facts: ReadonlyArray<Fact>
  /** The sends, senders and marks that the stores had when the first audit began. */
  readonly remains: ReadonlyArray<Remains>
}

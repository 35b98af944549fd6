/** What really happened in a bank, recorded outside its nodes. The checkers read nothing else. */
import type { Books } from "./entries.ts"
import { type Payment, TILLS } from "./payments.ts"
import type { Timer } from "./plan.ts"

export interface Deposit {
  /** When a client first sent it. */
  readonly sentMs: number
  acknowledgedMs: number | undefined
}

/** Books that a client got. */
export interface Showing {
  readonly by: "answer" | "stream" | "read" | "view" | "audit"
  readonly node: string
  readonly atMs: number
  readonly books: Books
}

/** The result of asking a node for an account's books, once the faults are over. */
export interface Audit {
  /** The occasion, as a part of a sentence. */
  readonly when: string
  readonly node: string
  /** When it began. */
  readonly sinceMs: number
  readonly found: Books | "NotRegistered" | { readonly failure: string }
}

/** A send that a handler has made, whether its turn committed or not. */
export interface Transfer extends Payment {
  /** The entry of its debit. */
  readonly entry: string
  readonly from: string
  /** When a handler of its receiver, or `returned`, first got it. */
  deliveredMs: number | undefined
}

/** Remains of sends in the stores, after the quiet time. */
export interface Remains {
  readonly name: string
  readonly what: string
}

export class AccountRecord {
  readonly name: string
  /** Whether its registration was acknowledged. */
  isOpened = false
  /** When that was. */
  openedMs = Infinity
  /** Whether a client has tried to close it. */
  isClosing = false
  /** When its end was acknowledged. */
  closedMs: number | undefined
  /** Whether a transfer has come back while it was ending, which withdraws a `stop`, but no acknowledged `unregister`. */
  isRefunded = false
  isUnregistered = false
  readonly deposits = new Map<number, Deposit>()
  readonly timers = new Map<number, Timer & { isAcknowledged: boolean }>()
  readonly showings: Array<Showing> = []
  /** The values of each followed stream. */
  readonly followers: Array<Array<Showing>> = []
  readonly audits: Array<Audit> = []
  /** Why it took no deposit once the faults were over. */
  refusal: string | undefined

  constructor(name: string) {
    this.name = name
  }
}

export class Ledger {
  /** Statements that a handler has found to differ from its state. */
  readonly mismatches: Array<string> = []
  readonly accounts = new Map<string, AccountRecord>()
  /** When the store first had each entry. */
  readonly storedMs = new Map<string, number>()
  /** Entries whose handler has died. */
  readonly died = new Set<string>()
  /** By their numbers, in the order of their sends. */
  readonly transfers = new Map<number, Transfer>()
  /** The reason that `returned` got, by the entry that it wrote. */
  readonly reasons = new Map<string, string>()
  /** The last books that the store has had of each name; of a till, those of each registration, by their first entry. */
  readonly storedBooks = new Map<string, Map<string, Books>>()
  /** Names of which a node has reported `SendsDropped`. */
  readonly dropped = new Set<string>()
  remains: ReadonlyArray<Remains> = []
  /** When the first audit began. It wakes all accounts, so timers have to fire before. */
  auditMs = Infinity

  /** Keeps the last stored books of each life, which are all that is left of a deleted process. */
  keepBooks(name: string, books: Books): void {
    const lives = this.storedBooks.get(name) ?? new Map<string, Books>()
    const life = TILLS.includes(name) ? books[0]! : ""
    // the life that was written last comes last
    lives.delete(life)
    this.storedBooks.set(name, lives.set(life, books))
  }

  account(name: string): AccountRecord {
    const account = this.accounts.get(name) ?? new AccountRecord(name)
    this.accounts.set(name, account)
    return account
  }
}

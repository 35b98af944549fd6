/** Converts a run on real processes into the simulation's ledger, so that the same checkers judge its transfers. */
import { runOf } from "../../simulation/bank/entries.ts"
import { Ledger } from "../../simulation/bank/ledger.ts"
import type { Fact } from "./facts.ts"
import type { Run } from "./log.ts"

const only = <Is extends Fact["is"]>(facts: ReadonlyArray<Fact>, kind: Is) =>
  facts.filter((fact): fact is Extract<Fact, { readonly is: Is }> => fact.is === kind)

const addAccounts = (ledger: Ledger, { audits, log }: Run): void => {
  for (const { endedMs, order, outcome } of log) {
    const account = ledger.account(order.account)
    if (outcome.is === "acknowledged") account.openedMs = Math.min(account.openedMs, endedMs)
    if (order.what === "close") account.isClosing = true
  }
  for (const { accounts, sinceMs, when } of audits) {
    for (const [name, seen] of Object.entries(accounts)) {
      const found = typeof seen === "object" && "books" in seen ? seen.books : seen
      ledger.account(name).audits.push({ when, node: "any", sinceMs, found })
    }
  }
}

const addTransfers = ({ dropped, reasons, transfers }: Ledger, facts: ReadonlyArray<Fact>): void => {
  for (const fact of facts) {
    if (fact.is === "sent") {
      transfers.set(runOf(fact.entry), { ...fact.payment, entry: fact.entry, from: fact.from, deliveredMs: undefined })
    } else if (fact.is === "arrived") transfers.get(fact.transfer)!.deliveredMs ??= fact.atMs
    else if (fact.is === "returned") reasons.set(fact.entry, fact.reason)
    else if (fact.is === "dropped") dropped.add(fact.name)
  }
}

/** A debit counts as stored when a write is accepted; without an answer, from the beginning of the write. */
const addWrites = ({ storedMs }: Ledger, facts: ReadonlyArray<Fact>): void => {
  const answers = new Map(only(facts, "written").map((answer) => [answer.write, answer]))
  for (const writing of only(facts, "writing")) {
    const answer = answers.get(writing.write)
    if (answer?.isAccepted === false) continue
    const { atMs } = answer ?? writing
    for (const debit of writing.debits) storedMs.set(debit, Math.min(atMs, storedMs.get(debit) ?? Infinity))
  }
}

const addBooks = (ledger: Ledger, facts: ReadonlyArray<Fact>): void => {
  // not in the journal's order: a frozen node records its write after those of later instances
  for (const { books, name } of only(facts, "stored").sort((a, b) => a.atMs - b.atMs)) ledger.keepBooks(name, books)
}

export const ledgerOf = (run: Run): Ledger => {
  const ledger = new Ledger()
  ledger.auditMs = run.audits[0]?.sinceMs ?? Infinity
  ledger.remains = run.remains
  addAccounts(ledger, run)
  for (const add of [addTransfers, addWrites, addBooks]) add(ledger, run.facts)
  return ledger
}

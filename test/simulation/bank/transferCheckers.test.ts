/** Each checker of transfers can fail, and excuses no more than it says. */
import { assert, describe, it } from "@effect/vitest"
import { kindOf } from "../report.ts"
import { Tally } from "../tally.ts"
import { type Books, entryOf, subjects } from "./entries.ts"
import { Ledger, type Transfer } from "./ledger.ts"
import { transferCheckers } from "./transferCheckers.ts"

const sent = (number: number): string => entryOf(subjects.sent(7), number, 100)
const credited = (number: number, run = 10 + number): string => entryOf(subjects.credited(number), run, 200)
const RETURNED = entryOf(subjects.returned(2), 20, 300)
const SENT = [sent(1), sent(2)]

interface Case {
  /** The last books of sender and receiver. Default: both transfers are handled. */
  readonly ada?: Books
  readonly bob?: Books
  /** Why the second transfer has come back. */
  readonly reason?: string
  readonly second?: Partial<Transfer>
  readonly change?: (ledger: Ledger) => unknown
}

/** Judges two transfers from ada to bob. */
const kindsOf = ({ ada = SENT, bob = [credited(1), credited(2)], change, reason, second }: Case): Array<string> => {
  const ledger = new Ledger()
  for (const number of [1, 2]) {
    const payment = {
      id: 7,
      to: "bob",
      cents: 5,
      ending: "succeeds",
      onward: null,
      slowMs: 0,
      diesOnce: false
    } as const
    const transfer = { ...payment, entry: sent(number), from: "ada", deliveredMs: 200 }
    ledger.transfers.set(number, number === 2 ? { ...transfer, ...second } : transfer)
    ledger.storedMs.set(sent(number), 150)
  }
  if (reason !== undefined) ledger.reasons.set(RETURNED, reason)
  for (const [name, books] of [["ada", reason === undefined ? ada : [...ada, RETURNED]], ["bob", bob]] as const) {
    ledger.account(name).openedMs = 0
    ledger.storedBooks.set(name, new Map([["", books]]))
  }
  change?.(ledger)
  const violations = transferCheckers.flatMap(({ check, name }) => check(ledger, new Tally().judgeOf(name)))
  return [...new Set(violations.map(kindOf))]
}

const closing = (name: string) => (ledger: Ledger) => ledger.account(name).isClosing = true
const dropping = (ledger: Ledger) => ledger.dropped.add("ada")
const bob = [credited(1)]

/** The first transfer goes to a till's first registration, and the second to its next. */
const toTill = (ending: Transfer["ending"]): Case => ({
  bob: [],
  second: { to: "till1" },
  change: ({ storedBooks, transfers }) => {
    transfers.set(1, { ...transfers.get(1)!, to: "till1", ending })
    storedBooks.set("till1", new Map([["first", [credited(1)]], ["next", [credited(2)]]]))
  }
})

/** The first transfer is sent after the second, though it was debited before. */
const sentLate = ({ transfers }: Ledger): void => {
  const first = transfers.get(1)!
  transfers.delete(1)
  transfers.set(1, first)
}

describe("the checkers of transfers", () => {
  it.each<readonly [string, ReadonlyArray<string>, Case]>([
    ["handled transfers", [], {}],
    ["a transfer that fails and is returned", [], { bob, reason: "Failed", second: { ending: "fails" } }],
    ["a lost transfer", ["undelivered", "sum"], { bob }],
    ["a transfer that waits for the audit", ["undelivered"], { change: (ledger) => ledger.auditMs = 200 }],
    ["a transfer that is handled twice", ["repeated", "sum"], { bob: [...bob, credited(2), credited(2, 30)] }],
    ["a transfer that is handled and returned", ["both", "sum"], { reason: "NotRegistered", change: closing("bob") }],
    ["a transfer that an open account returns", ["misreturned"], { bob, reason: "NotRegistered" }],
    ["a returned transfer whose handler can succeed", ["misreturned"], { bob, reason: "Crashed" }],
    ["a credit whose handler fails", ["half"], { second: { ending: "fails" } }],
    ["an unknown outcome", ["undelivered", "misreturned", "sum"], { bob, reason: "OutcomeUnknown" }],
    ["an unknown outcome at a closed account", [], { bob, reason: "OutcomeUnknown", change: closing("bob") }],
    ["a silent loss with a closed sender", ["undelivered", "sum"], { bob, change: closing("ada") }],
    ["a reported loss with an open sender", ["undelivered", "sum"], { bob, change: dropping }],
    ["a reported loss with a closed sender", [], {
      bob,
      change: (ledger) => [closing("ada")(ledger), dropping(ledger)]
    }],
    ["a delivery before the write", ["premature"], { second: { deliveredMs: 149 } }],
    ["a credit without its debit", ["made up", "sum"], { ada: [sent(1)] }],
    ["credits in another order", ["reordered"], { bob: [credited(2), credited(1)] }],
    ["credits in the order of sends, not of debits", [], { bob: [credited(2), credited(1)], change: sentLate }],
    ["credits in the order of debits, not of sends", ["reordered"], { change: sentLate }],
    ["a till that has stopped and started again", [], toTill("stops")],
    ["a till that was replaced while it ran", ["undelivered", "sum"], toTill("succeeds")],
    ["a leftover flag", ["unsettled"], { change: (ledger) => ledger.remains = [{ name: "ada", what: "hasSends" }] }]
  ])("given %s, report %j", (_, kinds, history) => assert.deepStrictEqual(kindsOf(history), kinds))
})

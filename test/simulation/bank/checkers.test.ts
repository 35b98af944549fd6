/** Each checker of the bank can fail, and excuses no more than it says. */
import { assert, describe, it } from "@effect/vitest"
import { kindOf } from "../report.ts"
import { Tally } from "../tally.ts"
import { checkers } from "./checkers.ts"
import { type Books, entryOf, subjects } from "./entries.ts"
import { type AccountRecord, type Audit, Ledger, type Showing } from "./ledger.ts"

const DEPOSIT = entryOf(subjects.deposit(1), 1, 100)
/** The same deposit, by another run of its handler. */
const RERUN = entryOf(subjects.deposit(1), 9, 150)
const ARMED = entryOf(subjects.armed(2), 2, 1000)
const fired = (turn: number, atMs: number): string => entryOf(subjects.fired(2, turn), 2 + turn, atMs)
const TURNS = [fired(1, 2000), fired(2, 3000)]
const WHOLE = [DEPOSIT, ARMED, ...TURNS]
const AUDIT_MS = 60_000

const showing = (books: Books): Showing => ({ by: "view", node: "n1", atMs: 5000, books })

interface Case {
  /** What the audits find. Default: everything. */
  readonly found?: ReadonlyArray<Audit["found"]>
  readonly change?: (account: AccountRecord, ledger: Ledger) => unknown
}

/** Judges an account with an acknowledged deposit, which a client has seen, and a timer of two turns. */
const kindsOf = (checker: string, { change, found = [WHOLE] }: Case): ReadonlyArray<string> => {
  const ledger = new Ledger()
  const account = ledger.account("ada")
  ledger.auditMs = AUDIT_MS
  account.isOpened = true
  account.deposits.set(1, { sentMs: 90, acknowledgedMs: 110 })
  account.timers.set(2, { id: 2, afterMs: 1000, turns: 2, slowMs: 0, diesOnce: false, isAcknowledged: true })
  for (const entry of [...WHOLE, RERUN]) ledger.storedMs.set(entry, 4000)
  account.showings.push(showing([DEPOSIT]))
  account.audits.push(...found.map((one) => ({ when: "in the end", node: "n1", sinceMs: AUDIT_MS, found: one })))
  change?.(account, ledger)
  const { check } = checkers.find(({ name }) => name === checker)!
  return [...new Set(check(account, ledger, new Tally().judgeOf(checker)).map(kindOf))]
}

const closing = (account: AccountRecord) => account.isClosing = true
const closedAt = (closedMs: number) => (account: AccountRecord) => Object.assign(account, { isClosing: true, closedMs })
const unacknowledged = ({ timers }: AccountRecord) => timers.get(2)!.isAcknowledged = false
const following = (...values: ReadonlyArray<Books>) => ({ followers }: AccountRecord) =>
  followers.push(values.map(showing))

const cases: ReadonlyArray<readonly [checker: string, what: string, kind: string | undefined, Case]> = [
  ["answers", "an audit without an answer", "stuck", { found: [WHOLE, { failure: "Timeout" }] }],
  ["answers", "an account that takes no deposit", "stuck", { change: (account) => account.refusal = "Timeout" }],
  ["answers", "an account that is gone", "vanished", { found: ["NotRegistered"] }],
  ["answers", "a missing account that a client tried to close", undefined, {
    found: ["NotRegistered"],
    change: closing
  }],
  ["answers", "a missing account with an acknowledged deposit, but no acknowledged registration", "vanished", {
    found: ["NotRegistered"],
    change: (account) => account.isOpened = false
  }],
  ["deposits", "a deposit that one audit lacks", "lost", { found: [WHOLE, [], WHOLE] }],
  ["deposits", "a missing deposit after an ineffective close", "lost", { found: [[]], change: closing }],
  ["deposits", "a missing deposit that was not acknowledged", undefined, {
    found: [[]],
    change: ({ deposits }) => deposits.get(1)!.acknowledgedMs = undefined
  }],
  ["deposits", "a missing deposit that was acknowledged after the audit began", undefined, {
    found: [[]],
    change: ({ deposits }) => deposits.get(1)!.acknowledgedMs = AUDIT_MS + 1
  }],
  ["deposits", "a deposit that is shown twice", "doubled", {
    change: ({ showings }) => showings.push(showing([DEPOSIT, RERUN]))
  }],
  ["timers", "a missing turn", "unfired", { found: [[ARMED, TURNS[0]!]] }],
  ["timers", "a turn that only the audit has caused", "unfired", { found: [[ARMED, TURNS[0]!, fired(2, AUDIT_MS)]] }],
  ["timers", "a turn too many", "refired", { found: [[...WHOLE, fired(3, 4000)]] }],
  ["timers", "two turns for one period", "refired", { found: [[ARMED, TURNS[0]!, fired(2, 2500)]] }],
  ["timers", "a late turn just before the next", undefined, { found: [[ARMED, fired(1, 2990), TURNS[1]!]] }],
  ["timers", "an acknowledged timer that was never set", "lost", { found: [[]] }],
  ["timers", "a missing timer that was not acknowledged", undefined, { found: [[]], change: unacknowledged }],
  ["timers", "a timer of a turn that did not commit", "stray timer", { found: [TURNS], change: unacknowledged }],
  ["closed", "a closed account that answers", "returned", { change: closedAt(200) }],
  ["closed", "an account that is back after an audit", "returned", { found: ["NotRegistered", []], change: closing }],
  ["closed", "a close that had no effect", undefined, { change: closing }],
  ["closed", "a deposit after the close", "posthumous", { found: ["NotRegistered"], change: closedAt(80) }],
  ["closed", "a deposit during the close", undefined, { found: ["NotRegistered"], change: closedAt(100) }],
  ["followers", "a view that loses an entry", "went back", { change: following([DEPOSIT], [ARMED]) }],
  ["followers", "a view that skips values", undefined, { change: following([], WHOLE) }],
  ["shown", "an entry that the store gets later", "unstored", {
    change: (_, { storedMs }) => storedMs.set(DEPOSIT, 5001)
  }],
  ["shown", "an entry whose handler died", "undead", { change: (_, { died }) => died.add(DEPOSIT) }],
  ["shown", "an entry that is lost, though its deposit is made again", "undone", { found: [[RERUN]] }]
]

describe("the checkers of the bank", () => {
  it.each(checkers)("$name accepts a correct history", ({ name }) => assert.deepStrictEqual(kindsOf(name, {}), []))

  it.each(cases)("%s, given %s, reports %s", (checker, _, kind, history) => {
    assert.deepStrictEqual(kindsOf(checker, history), kind === undefined ? [] : [kind])
  })
})

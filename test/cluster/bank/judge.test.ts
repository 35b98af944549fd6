// The judge of the bank finds each kind of violation in a small log, and none in logs that are right.
import { describe, expect, it } from "vitest"
import { entryOf, subjects } from "../../simulation/bank/entries.ts"
import type { Payment } from "../../simulation/bank/payments.ts"
import type { Fact } from "./facts.ts"
import { judge, type Kind } from "./judge.ts"
import type { Attempt, Audit, Entry, Order, Outcome, Run, Statement } from "./log.ts"

type Found = Audit["accounts"][string]

const account = "ada"
const AUDIT_MS = 1000

const at = (sentMs: number, order: Order, outcome: Outcome): Attempt => ({
  order,
  node: "a",
  sentMs,
  endedMs: sentMs + 5,
  outcome
})
const ok = (position: number | null = null): Outcome => ({ is: "acknowledged", position })
const unknown: Outcome = { is: "unknown", why: "Timeout" }
const absent: Outcome = { is: "NotRegistered" }

const open: Order = { what: "open", account }
const close: Order = { what: "close", account, by: "stop" }
const deposit: Order = { what: "deposit", account, id: 1, cents: 100 }
const other: Order = { what: "deposit", account, id: 2, cents: 20 }
const arm: Order = { what: "arm", account, id: 3, cents: 3, afterMs: 50 }

const DEPOSIT: Entry = ["deposit", 1]
const OTHER: Entry = ["deposit", 2]
const ARM: Entry = ["arm", 3]
const FIRE: Entry = ["fire", 3, 500]
const has = (balance: number, ...entries: ReadonlyArray<Entry>): Statement => ({ balance, entries, books: [] })

const opened = at(0, open, ok())
const deposited = [opened, at(10, deposit, ok(0))]
const doubtful = [opened, at(10, deposit, unknown)]
const armed = [opened, at(10, arm, ok(0))]
const closed = [...deposited, at(20, close, ok())]

const runOf = (log: ReadonlyArray<Attempt>, ...found: ReadonlyArray<Found>): Run => ({
  log,
  audits: found.map((one, at) => ({ when: `audit ${at}`, sinceMs: AUDIT_MS * (at + 1), accounts: { [account]: one } })),
  faults: { nodeKilled: 1 },
  crashes: [],
  facts: [],
  remains: []
})
const right = runOf(deposited, has(100, DEPOSIT))

const cases: ReadonlyArray<readonly [title: string, run: Run, kind?: Kind]> = [
  ["an acknowledged deposit that is there", right],
  ["a deposit with an unknown outcome that is there", runOf(doubtful, has(100, DEPOSIT))],
  ["a deposit with an unknown outcome that is missing", runOf(doubtful, has(0))],
  ["a retry with the first response", runOf([...deposited, at(20, deposit, ok(0))], has(100, DEPOSIT))],
  ["a timer that has fired", runOf(armed, has(3, ARM, FIRE))],
  ["an unknown timer that was never set", runOf([opened, at(10, arm, unknown)], has(0))],
  ["a closed account that is gone", runOf([...closed, at(30, other, absent)], "NotRegistered")],
  ["an unknown close that has happened", runOf([...deposited, at(20, close, unknown)], "NotRegistered")],
  ["an unknown close that has not happened", runOf([...deposited, at(20, close, unknown)], has(100, DEPOSIT))],
  ["a repeated close", runOf([opened, at(20, close, unknown), at(30, close, absent)], "NotRegistered")],
  ["an unknown opening that has not happened", runOf([at(0, open, unknown)], "NotRegistered")],
  [
    "a deposit of the second audit, which the first one lacks",
    runOf([...deposited, at(2 * AUDIT_MS, other, ok(1))], has(100, DEPOSIT), has(120, DEPOSIT, OTHER))
  ],

  ["a collection with another sum", { ...right, facts: [{ is: "misstated", name: account, detail: "" }] }, "balance"],
  ["a missing deposit", runOf(deposited, has(0)), "lost"],
  ["a deposit that only the second audit misses", runOf(deposited, has(100, DEPOSIT), has(0)), "lost"],
  ["a missing timer", runOf(armed, has(0)), "lost"],
  [
    "a lost deposit that its retry has booked again",
    runOf([...deposited, at(20, other, ok(0)), at(30, deposit, ok(1))], has(120, OTHER, DEPOSIT)),
    "lost"
  ],
  ["a loss in an account whose close is unknown", runOf([...deposited, at(20, close, unknown)], has(0)), "lost"],
  ["an acknowledged deposit twice", runOf(deposited, has(200, DEPOSIT, DEPOSIT)), "doubled"],
  ["an unknown deposit twice", runOf(doubtful, has(200, DEPOSIT, DEPOSIT)), "doubled"],
  ["a timer's turn twice", runOf(armed, has(6, ARM, FIRE, ["fire", 3, 600])), "doubled"],
  ["a deposit that nobody has made", runOf(deposited, has(100, DEPOSIT, OTHER)), "stray"],
  ["a timer without the turn that set it", runOf([opened, at(10, arm, unknown)], has(3, FIRE)), "stray"],
  ["a wrong balance", runOf(deposited, has(99, DEPOSIT)), "balance"],
  ["an acknowledged timer without its turn", runOf(armed, has(0, ARM)), "unfired"],
  ["an unknown timer that was set, without its turn", runOf([opened, at(10, arm, unknown)], has(0, ARM)), "unfired"],
  ["a timer that the audit has woken", runOf(armed, has(3, ARM, ["fire", 3, AUDIT_MS + 1])), "overslept"],
  ["an account that doesn't answer", runOf(deposited, { failure: "Timeout" }), "stuck"],
  ["an account that the audit has left out", { ...right, audits: [{ ...right.audits[0]!, accounts: {} }] }, "stuck"],
  ["an open account that is gone", runOf(deposited, "NotRegistered"), "vanished"],
  ["an open account that was gone once", runOf([...deposited, at(20, other, absent)], has(100, DEPOSIT)), "vanished"],
  ["an account that was gone before its close", runOf([opened, at(20, close, absent)], "NotRegistered"), "vanished"],
  ["a closed account that answers", runOf(closed, "NotRegistered", has(100, DEPOSIT)), "returned"],
  ["a deposit to a closed account", runOf([...closed, at(30, other, ok(1))], "NotRegistered"), "returned"],
  ["a node that has ended by itself", { ...right, crashes: ["a ends (1)"] }, "crashed"],
  ["a kind of fault that never happened", { ...right, faults: { nodeKilled: 1, split: 0 } }, "idle"],
  ["a run without an audit", runOf(deposited), "idle"]
]

describe("the checker of the bank's runs", () => {
  for (const [title, run, kind] of cases) {
    it(`${kind === undefined ? "accepts" : `reports "${kind}" for`} ${title}`, () => {
      expect([...new Set(judge(run, {}).violations.map(({ kind }) => kind))]).toEqual(kind === undefined ? [] : [kind])
    })
  }

  it("counts a retried operation once, and ignores operations that were sent after the audit began", () => {
    const log = [
      ...[...doubtful, at(20, deposit, ok(0)), at(30, deposit, ok(0)), at(40, other, unknown), at(50, arm, ok(1))],
      ...[at(60, close, ok()), at(AUDIT_MS, { ...deposit, id: 4 }, unknown)]
    ]
    expect(judge(runOf(log, "NotRegistered"), {}).counts)
      .toMatchObject({ deposits: 1, timers: 1, closed: 1, retried: 1, unknown: 1 })
  })

  it("rejects a run in which too little was acknowledged", () => {
    expect(judge(right, { deposits: 1 }).violations).toEqual([])
    expect(judge(right, { deposits: 2 }).violations).toEqual([{ kind: "idle", detail: "deposits: 1, fewer than 2" }])
  })
})

describe("the checker of the bank's transfers", () => {
  const manner = { slowMs: 0, diesOnce: false }
  const payment: Payment = { id: 7, to: "till1", cents: 5, ending: "succeeds", onward: null, ...manner }
  const transfer: Order = { what: "transfer", account, id: 8, payments: [payment], ...manner }
  const DEBIT = entryOf(subjects.sent(7), 1, 11)
  const OPENED = entryOf(subjects.opened(7), 2, 20)

  const sent: Fact = { is: "sent", entry: DEBIT, from: account, payment }
  const writing: Fact = { is: "writing", write: 9, debits: [DEBIT], atMs: 12 }
  const written = (atMs: number, isAccepted = true): Fact => ({ is: "written", write: 9, isAccepted, atMs })
  const arrived: Fact = { is: "arrived", transfer: 1, atMs: 30 }
  const empty: Fact = { is: "stored", name: "till1", books: [OPENED], atMs: 20 }
  const credited: Fact = { ...empty, books: [OPENED, entryOf(subjects.credited(1), 3, 30)], atMs: 31 }
  const debited: Statement = { balance: -5, entries: [["transfer", 8]], books: [DEBIT] }

  const ordered = [opened, at(10, transfer, ok(0))]
  const withFacts = (...facts: ReadonlyArray<Fact>): Run => ({ ...runOf(ordered, debited), facts: [sent, ...facts] })
  const paid = withFacts(writing, written(13), arrived, empty, credited)
  const withAudit = (found: Found): Run => ({ ...paid, audits: runOf([], found).audits })
  const ofClosed = (...facts: ReadonlyArray<Fact>): Run => ({
    ...runOf([...ordered, at(20, close, ok())], "NotRegistered"),
    facts: [sent, writing, { is: "stored", name: account, books: [DEBIT], atMs: 12 }, ...facts]
  })
  const dropped: Fact = { is: "dropped", name: account }

  it.each<readonly [string, ReadonlyArray<Kind>, Run]>([
    ["a credited transfer", [], paid],
    ["a write whose node was killed", [], withFacts(writing, arrived, credited)],
    ["books that a frozen node records late", [], withFacts(writing, arrived, credited, empty)],
    ["a credited transfer of a closed account", [], ofClosed(arrived, credited)],
    ["a reported loss with a closed account", [], ofClosed(dropped)],
    ["a silent loss with a closed account", ["undelivered", "sum"], ofClosed()],
    ["a credit that was never stored", ["undelivered", "sum"], withFacts(writing, arrived, empty)],
    ["a delivery before the store's response", ["premature"], withFacts(writing, arrived, written(40), credited)],
    ["a delivery after a rejected write", ["premature"], withFacts(writing, written(13, false), arrived, credited)],
    ["an acknowledged transfer that is missing", ["lost", "made up", "sum"], withAudit(has(0))],
    ["a debit that the balance lacks", ["balance"], withAudit({ ...debited, balance: 0 })],
    ["a leftover flag", ["unsettled"], { ...paid, remains: [{ name: account, what: "hasSends in its record" }] }]
  ])("for %s, finds %j", (_, kinds, run) => expect(judge(run, {}).violations.map(({ kind }) => kind)).toEqual(kinds))

  it("counts stored transfers, the receivers that they have started, and the violations that an exception allows", () => {
    expect(judge(paid, {}).counts).toMatchObject({ transfers: 1, returns: 0, tills: 1, excused: 0 })
    expect(judge(ofClosed(dropped), {}).counts).toMatchObject({ transfers: 1, tills: 0, excused: 1 })
  })
})

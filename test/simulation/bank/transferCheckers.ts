/**
 * Accounts make _transfers_ with `self.send`. Transfers go to other accounts, to closed and
 * missing accounts, and to two _tills_, which are processes that a transfer starts and may stop. Some receivers fail,
 * die, or forward the money. These checkers require that each transfer is stored before it is delivered, and is then
 * either handled once and in order, or returned once for a true reason. The books must add up to zero, and 180 s after
 * the faults or a quarantine, the stores must have no pending send, sender on record or mark `hasSends`.
 *
 * In two cases, a transfer may be neither handled nor refunded, and is left out of the sum:
 *
 * - The transfer was returned as `OutcomeUnknown` from an account that a client has tried to close.
 * - A client has tried to close the sender, and a node has reported `SendsDropped`.
 *
 * Each checker compares the last books of all accounts and tills with each other.
 */
import type { Judge } from "../tally.ts"
import { type Books, runOf, subjectOf, subjects, timeOf, withSubject } from "./entries.ts"
import type { Ledger, Transfer } from "./ledger.ts"
import { TILLS } from "./payments.ts"

export interface TransferChecker {
  readonly name: string
  /** Returns violations. The word before the colon of each names its kind. */
  readonly check: (ledger: Ledger, judge: Judge) => ReadonlyArray<string>
}

export const excuses = {
  dropped: "a client has closed its sender, and a node has reported SendsDropped",
  unknown: "it came back as OutcomeUnknown from an account that a client has closed"
}

/**
 * The books of a name in the end: of its last audit, or else the last stored ones. Those of a till are joined over its
 * registrations. One that was replaced before it had stopped has lost its books.
 */
const booksOf = ({ accounts, storedBooks, transfers }: Ledger, name: string): Books => {
  const found = accounts.get(name)?.audits.at(-1)?.found
  if (Array.isArray(found)) return found
  const stops = new Set(
    [...transfers].filter(([, { ending }]) => ending === "stops").map(([number]) => subjects.credited(number))
  )
  const lives = [...storedBooks.get(name)?.values() ?? []]
  return lives.filter((books) => books === lives.at(-1) || books.some((entry) => stops.has(subjectOf(entry))))
    .flat()
}

/** A transfer, with its entries in the last books. */
export interface Outcome {
  readonly number: number
  readonly transfer: Transfer
  readonly what: string
  readonly isDebited: boolean
  readonly credits: Books
  readonly returns: Books
  /** The returns that say that the receiver has not changed. */
  readonly refunds: Books
  /** Why it may be neither credited nor refunded. */
  readonly excuse: string | undefined
}

export const outcomesOf = (ledger: Ledger): ReadonlyArray<Outcome> =>
  [...ledger.transfers].map(([number, transfer]) => {
    const { entry, from, to } = transfer
    const books = booksOf(ledger, from)
    const credits = withSubject(booksOf(ledger, to), subjects.credited(number))
    const returns = withSubject(books, subjects.returned(number))
    const refunds = returns.filter((one) => ledger.reasons.get(one) !== "OutcomeUnknown")
    const isClosing = (name: string): boolean => ledger.accounts.get(name)?.isClosing === true
    const excuse = credits.length + refunds.length > 0
      ? undefined
      : returns.length > 0
      ? isClosing(to) ? excuses.unknown : undefined
      : isClosing(from) && ledger.dropped.has(from)
      ? excuses.dropped
      : undefined
    const isDebited = books.includes(entry)
    const what = `${entry} from ${from} to ${to}`
    return { number, transfer, what, isDebited, credits, returns, refunds, excuse: isDebited ? excuse : undefined }
  })

/** Each stored transfer is handled once or comes back once, without a call that wakes one of its ends. */
const transfers: TransferChecker = {
  name: "transfers",
  check: (ledger, judge) =>
    outcomesOf(ledger).filter(({ isDebited }) => isDebited).flatMap((outcome) => {
      const { credits, excuse, number, refunds, returns, what } = outcome
      const [first] = [...credits, ...refunds]
      const violations = credits.length > 1 || returns.length > 1
        ? [`repeated: ${what} has ${[...credits, ...returns].join("")}`]
        : credits.length > 0 && refunds.length > 0
        ? [`both: ${what} was handled, and has come back as ${ledger.reasons.get(refunds[0]!)}`]
        : first === undefined
        ? [
          `undelivered: ${what} was not handled, and has ${returns.length > 0 ? "an unknown outcome" : "not come back"}`
        ]
        : timeOf(first) >= ledger.auditMs
        ? [`undelivered: ${what} has waited for the audit`]
        : []
      return judge({
        unit: "stored transfers",
        id: number,
        violations,
        excuse: returns.length > 1 ? undefined : excuse
      })
    })
}

/** A transfer comes back only for a reason that is true, and one whose handler doesn't succeed changes nothing. */
const reasons: TransferChecker = {
  name: "reasons",
  check: (ledger, judge) =>
    outcomesOf(ledger).flatMap(({ credits, number, returns, transfer: { ending, entry, to }, what }) => {
      if (credits.length + returns.length === 0) return []
      const receiver = ledger.accounts.get(to)
      const mayEnd = TILLS.includes(to) || receiver?.isClosing === true
      const isTrue: Record<string, boolean> = {
        Failed: ending === "fails",
        Crashed: ending === "dies",
        // a sender that is closing doesn't wait for the next registration of a till
        NotRegistered: TILLS.includes(to)
          ? ledger.accounts.get(ledger.transfers.get(number)!.from)?.isClosing === true
          : mayEnd || (receiver?.openedMs ?? Infinity) > timeOf(entry),
        OutcomeUnknown: mayEnd
      }
      const wrong = returns.map((one) => ledger.reasons.get(one)!).filter((reason) => !isTrue[reason])
        .map((reason) => `misreturned: ${what}, whose handler ${ending}, has come back as ${reason}`)
      const isHalf = credits.length > 0 && (ending === "fails" || ending === "dies")
      if (isHalf) wrong.push(`half: ${what} has changed its receiver, though its handler ${ending}`)
      return judge({ unit: "outcomes", id: number, violations: wrong })
    })
}

/** Nothing leaves before its sender has stored it, and no outcome stays without its debit. */
const outbox: TransferChecker = {
  name: "outbox",
  check: (ledger, judge) =>
    outcomesOf(ledger).flatMap(({ credits, isDebited, number, returns, transfer: { deliveredMs, entry }, what }) => {
      const violations = (deliveredMs ?? Infinity) < (ledger.storedMs.get(entry) ?? Infinity)
        ? [`premature: ${what} was delivered at ${Math.round(deliveredMs!)} ms, before the store had it`]
        : !isDebited && credits.length + returns.length > 0
        ? [`made up: ${what} has ${[...credits, ...returns].join("")}, and its sender lacks it`]
        : []
      return judge({ unit: "sends", id: number, violations })
    })
}

/**
 * A receiver handles the transfers of one sender in the order of their sends. The debits may have another order: a stream can
 * pay while a handler waits between its debit and its send.
 */
const order: TransferChecker = {
  name: "order",
  check: (ledger, judge) => {
    const credited = outcomesOf(ledger).filter(({ credits, isDebited }) => isDebited && credits.length > 0)
    const pairOf = ({ transfer: { from, to } }: Outcome): string => `from ${from} to ${to}`
    return [...new Set(credited.map(pairOf))].flatMap((pair) => {
      const ofPair = credited.filter((outcome) => pairOf(outcome) === pair)
      const books = booksOf(ledger, ofPair[0]!.transfer.to)
      const byCredit = ofPair.toSorted((a, b) => books.indexOf(a.credits[0]!) - books.indexOf(b.credits[0]!))
      const [sent, handled] = [ofPair, byCredit].map((outcomes) => outcomes.map(({ number }) => number).join())
      const violations = sent === handled ? [] : [`reordered: the transfers ${sent} ${pair} were handled as ${handled}`]
      return judge({ unit: "pairs", id: pair, violations })
    })
  }
}

/** Returns the amount by which an entry changes the balance of its books. */
export const centsOf = ({ reasons, transfers }: Ledger, entry: string): number => {
  const [, kind, id] = /^<([a-z]+)(\d+)/.exec(entry)!
  if (kind === "sent") return -transfers.get(runOf(entry))!.cents
  const isPaid = kind === "credited" || (kind === "returned" && reasons.get(entry) !== "OutcomeUnknown")
  return isPaid ? transfers.get(Number(id))!.cents : 0
}

/** The balances of all books add up to nothing, apart from transfers whose loss was reported. */
const sum: TransferChecker = {
  name: "sum",
  check: (ledger, judge) => {
    const total = [
      ...[...ledger.accounts.keys(), ...TILLS].flatMap((name) => booksOf(ledger, name)).map((one) =>
        centsOf(ledger, one)
      ),
      ...outcomesOf(ledger).map(({ excuse, transfer }) => excuse === undefined ? 0 : transfer.cents)
    ].reduce((a, b) => a + b, 0)
    return judge({ unit: "banks", id: 0, violations: total === 0 ? [] : [`sum: it has changed by ${total} cents`] })
  }
}

/** After the quiet time the stores have no pending send, no sender and no mark. */
const settled: TransferChecker = {
  name: "settled",
  check: ({ remains }, judge) =>
    judge({ unit: "banks", id: 0, violations: remains.map(({ name, what }) => `unsettled: ${name} still has ${what}`) })
}

/** The books have both halves of a transfer or neither, whichever commits the database has lost. */
const whole: TransferChecker = {
  name: "whole",
  check: (ledger, judge) =>
    outcomesOf(ledger).flatMap(({ credits, excuse, isDebited, number, refunds, what }) => {
      const payouts = [...credits, ...refunds]
      const violations = payouts.length === Number(isDebited)
        ? []
        : [`torn: ${what} is ${isDebited ? "" : "not "}debited, and has ${payouts.join("") || "no outcome"}`]
      return judge({ unit: "sends", id: number, violations, excuse })
    })
}

/** The checkers that still hold if the database loses acknowledged commits. */
export const failoverCheckers: ReadonlyArray<TransferChecker> = [whole, sum, settled]

export const transferCheckers: ReadonlyArray<TransferChecker> = [transfers, reasons, outbox, order, sum, settled]

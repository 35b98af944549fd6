/** The judge of a bank: pure functions of the clients' log, the audits and the nodes' facts. No fault excuses anything. */
import type { Ledger } from "../../simulation/bank/ledger.ts"
import { centsOf } from "../../simulation/bank/transferCheckers.ts"
import { countTransfers, judgeTransfers, type TransferCounts, type TransferKind } from "./judgeTransfers.ts"
import { ledgerOf } from "./ledger.ts"
import type { Attempt, Audit, Entry, Order, Run, Statement } from "./log.ts"

export type Kind =
  /** An acknowledged deposit, timer or transfer is missing, or not at the position that was acknowledged. */
  | "lost"
  /** A message with one key, or a timer, has changed the state twice. */
  | "doubled"
  /** An entry that no client has ordered, or the turn of a timer that was never set. */
  | "stray"
  /** The balance is not the sum of the amounts in the entries and the books, or of those in the collection. */
  | "balance"
  | "unfired"
  /** A timer has fired only after an audit had woken its account. */
  | "overslept"
  /** An account takes no deposit or gives no statement in the end. */
  | "stuck"
  /** An account that was opened, and that nobody has tried to close, was `NotRegistered`. */
  | "vanished"
  /** A closed account has acknowledged an order, or answers an audit. */
  | "returned"
  /** A node has ended by itself. */
  | "crashed"
  /** The run proves too little. */
  | "idle"
  | TransferKind

export interface Violation {
  readonly kind: Kind
  readonly detail: string
}

/** The numbers of orders before the first audit; an order counts once, however often it was repeated. */
interface OrderCounts {
  /** Acknowledged deposits. */
  readonly deposits: number
  /** Acknowledged timers. */
  readonly timers: number
  readonly closed: number
  /** Deposits and timers that were acknowledged only after an attempt with an unknown outcome. */
  readonly retried: number
  /** Deposits and timers that no attempt has got an answer for. */
  readonly unknown: number
}

export interface Counts extends OrderCounts, TransferCounts {}

export interface Verdict {
  readonly counts: Counts
  readonly violations: ReadonlyArray<Violation>
}

const groupBy = <A>(items: ReadonlyArray<A>, keyOf: (item: A) => string): ReadonlyMap<string, ReadonlyArray<A>> => {
  const groups = new Map<string, Array<A>>()
  for (const item of items) (groups.get(keyOf(item)) ?? groups.set(keyOf(item), []).get(keyOf(item))!).push(item)
  return groups
}

const keyOf = (order: Order): string => `${order.what} ${"id" in order ? order.id : order.account}`
const keyOfEntry = ([what, id]: Entry): string => `${what} ${id}`
const isAcknowledged = ({ outcome }: Attempt): boolean => outcome.is === "acknowledged"
const earliest = (times: ReadonlyArray<number>): number => times.reduce((a, b) => Math.min(a, b), Infinity)

/** Compares an account's statement with the attempts on it that were sent before the next audit. */
function* judgeStatement(
  attempts: ReadonlyArray<Attempt>,
  { balance, books, entries }: Statement,
  ledger: Ledger
): Generator<readonly [Kind, string]> {
  const booked = groupBy(entries, keyOfEntry)
  const orders = new Map(attempts.map(({ order }) => [keyOf(order), order]))
  for (const { order, outcome } of attempts) {
    if (outcome.is !== "acknowledged" || outcome.position === null) continue
    // by its position, since a repetition with the same key would book a lost deposit again
    const entry = entries[outcome.position]
    if (entry === undefined || keyOfEntry(entry) !== keyOf(order)) {
      yield ["lost", `${keyOf(order)} was acknowledged at position ${outcome.position}`]
    }
  }
  for (const [key, { length }] of booked) if (length > 1) yield ["doubled", `${key} is booked ${length} times`]
  let sum = books.reduce((cents, entry) => cents + centsOf(ledger, entry), 0)
  for (const entry of entries) {
    const [what, id] = entry
    const cause = `${what === "fire" ? "arm" : what} ${id}`
    const order = orders.get(cause)
    if (order === undefined || !booked.has(cause)) yield ["stray", keyOfEntry(entry)]
    if (order !== undefined && "cents" in order && what !== "arm") sum += order.cents
    if (what === "arm" && !booked.has(`fire ${id}`)) yield ["unfired", `timer ${id}`]
    if (what === "fire" && entry[2] >= ledger.auditMs) yield ["overslept", `timer ${id}`]
  }
  if (sum !== balance) yield ["balance", `${balance} instead of ${sum}`]
}

function* judgeAccount(
  account: string,
  attempts: ReadonlyArray<Attempt>,
  audits: ReadonlyArray<Audit>,
  ledger: Ledger
): Generator<readonly [Kind, string]> {
  const closes = attempts.filter(({ order }) => order.what === "close")
  const openedMs = earliest(attempts.filter(isAcknowledged).map(({ endedMs }) => endedMs))
  const closingMs = earliest(closes.map(({ sentMs }) => sentMs))
  const closedMs = earliest(closes.filter(({ outcome }) => outcome.is !== "unknown").map(({ endedMs }) => endedMs))
  for (const attempt of attempts) {
    const { endedMs, order, outcome, sentMs } = attempt
    const mayBeDeleted = closes.some((close) => close !== attempt && close.sentMs <= endedMs)
    if (outcome.is === "NotRegistered" && sentMs >= openedMs && !mayBeDeleted) {
      yield ["vanished", `${keyOf(order)} has found no account at ${endedMs}`]
    }
    if (outcome.is === "acknowledged" && order.what !== "close" && sentMs >= closedMs) {
      yield ["returned", `${keyOf(order)} was acknowledged at ${endedMs}`]
    }
  }
  for (const [at, { accounts, sinceMs, when }] of audits.entries()) {
    const found = accounts[account] ?? { failure: "it was not audited" }
    if (found === "NotRegistered") {
      if (openedMs < sinceMs && closingMs === Infinity) yield ["vanished", `${when} it is not registered`]
    } else if ("failure" in found) yield ["stuck", `${when}: ${found.failure}`]
    else if (closedMs < Infinity) yield ["returned", `${when} it answers`]
    else {
      const before = attempts.filter(({ sentMs }) => sentMs < (audits[at + 1]?.sinceMs ?? Infinity))
      yield* judgeStatement(before, found, ledger)
    }
  }
}

const count = (log: ReadonlyArray<Attempt>): OrderCounts => {
  const orders = [...groupBy(log, ({ order }) => keyOf(order)).values()]
  const of = (...kinds: ReadonlyArray<Order["what"]>) => orders.filter(([first]) => kinds.includes(first!.order.what))
  const acknowledged = (...kinds: ReadonlyArray<Order["what"]>) =>
    of(...kinds).filter((all) => all.some(isAcknowledged))
  return {
    deposits: acknowledged("deposit").length,
    timers: acknowledged("arm").length,
    closed: acknowledged("close").length,
    retried: acknowledged("deposit", "arm").filter(([first]) => !isAcknowledged(first!)).length,
    unknown: of("deposit", "arm").filter((all) => all.every(({ outcome }) => outcome.is === "unknown")).length
  }
}

/** Finds all violations of a run. A run with counts below `least`, or without a kind of fault, is one as well. */
export const judge = (run: Run, least: Partial<Counts>): Verdict => {
  const { audits, crashes, faults, log } = run
  const ledger = ledgerOf(run)
  const counts = { ...count(log.filter(({ sentMs }) => sentMs < ledger.auditMs)), ...countTransfers(ledger) }
  // by their text, since each audit finds them again
  const violations = new Map<string, Violation>()
  const add = (kind: Kind, detail: string): void => void violations.set(`${kind} ${detail}`, { kind, detail })
  for (const [account, attempts] of groupBy(log, ({ order }) => order.account)) {
    for (const [kind, detail] of judgeAccount(account, attempts, audits, ledger)) add(kind, `${account}: ${detail}`)
  }
  for (const [kind, detail] of judgeTransfers(ledger)) add(kind, detail)
  for (const fact of run.facts) {
    if (fact.is === "misstated") add("balance", `${fact.name}: its collection has ${fact.detail}`)
  }
  for (const crash of crashes) add("crashed", crash)
  if (audits.length === 0) add("idle", "no audit")
  for (const [kind, times] of Object.entries(faults)) if (times === 0) add("idle", `no fault ${kind}`)
  for (const what of Object.keys(least) as Array<keyof Counts>) {
    if (counts[what] < least[what]!) add("idle", `${what}: ${counts[what]}, fewer than ${least[what]}`)
  }
  return { counts, violations: [...violations.values()] }
}

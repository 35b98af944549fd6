/**
 * Summarizes pending sends for the dashboard, the CLI and the metrics. Payloads are omitted, because they are as
 * private as states.
 */
import type { LocalProcess } from "../../process/localProcess.ts"
import { sentMs, type StoredSend } from "../../durable/sends/rules.ts"
import { keyOf } from "../../protocol/table/keyOf.ts"
import type { SendsOfProcess, StoredSends } from "../../durable/sends/storedSends.ts"
import type { Inspection } from "./inspectOnHost.ts"

/** At most this many sends, and this many senders, are listed for one process. */
const MAX_LISTED = 50
/** A send that has been pending for this long needs an operator's attention. */
const OVERDUE_MS = 10_000

export type SendsSummary = NonNullable<Inspection["sends"]>

/** A pending send, with the address of its receiver. */
export type SendSummary = SendsSummary["oldest"][number]

/** The pending sends of this node's processes of one sworm. */
export interface SendTotals {
  readonly sworm: string
  readonly pending: number
  readonly oldestMs: number
}

/**
 * Returns how long a send has been pending. The age is clamped at 0, because the send's time comes from the clock of
 * the sending node, which may be ahead.
 */
const ageOf = (process: LocalProcess, send: StoredSend): number =>
  Math.max(0, Math.floor(process.wallMs()) - sentMs(send))

/**
 * Summarizes the pending sends of a process. Only the first send to each receiver is attempted, so only that send can
 * have a reason for failing.
 */
const summarize = ({ pending, process, why }: SendsOfProcess): ReadonlyArray<SendSummary> => {
  const receivers = new Set<string>()
  return pending.map((send) => {
    const { name, sworm, tag } = send
    const isFirst = !receivers.has(keyOf(sworm, name))
    receivers.add(keyOf(sworm, name))
    const reason = isFirst ? why(send) ?? "it is being delivered" : "it follows an earlier send to this receiver"
    return { sworm, name, message: tag, ageMs: ageOf(process, send), why: reason }
  })
}

/** Summarizes the sends and senders of a process. Returns `undefined` if the process has neither. */
export const sendsOf = (sends: StoredSends, process: LocalProcess): SendsSummary | undefined => {
  const processSends = sends.of(process)
  if (processSends === undefined) return undefined
  // The senders are deduplicated by name, since a sender that was deleted and registered again has several entries.
  const records = process.image.parts.ledger?.senders ?? []
  const senders = [...new Map(records.map(({ name, sworm }) => [keyOf(sworm, name), { sworm, name }])).values()]
  return processSends.pending.length + senders.length === 0 ? undefined : {
    pending: processSends.pending.length,
    oldest: summarize(processSends).slice(0, MAX_LISTED),
    senders: senders.length,
    firstSenders: senders.slice(0, MAX_LISTED),
    isEnding: process.isDraining
  }
}

export const sendTotals = (sends: StoredSends): ReadonlyArray<SendTotals> => {
  const totals = new Map<string, SendTotals>()
  for (const { pending, process } of sends.all) {
    const { sworm } = process
    const previous = totals.get(sworm) ?? { pending: 0, oldestMs: 0 }
    const ageMs = pending[0] === undefined ? 0 : ageOf(process, pending[0])
    totals.set(sworm, {
      sworm,
      pending: previous.pending + pending.length,
      oldestMs: Math.max(previous.oldestMs, ageMs)
    })
  }
  return [...totals.values()]
}

/** Counts this node's sends that have been pending for at least `OVERDUE_MS`, and describes the oldest. */
export const overdueSends = (sends: StoredSends): { readonly count: number; readonly text: string } | undefined => {
  let count = 0
  let oldest: { readonly of: SendsOfProcess; readonly ageMs: number } | undefined
  for (const sender of sends.all) {
    const ages = sender.pending.map((send) => ageOf(sender.process, send))
    count += ages.filter((ageMs) => ageMs >= OVERDUE_MS).length
    if (ages[0] !== undefined && ages[0] > (oldest?.ageMs ?? -1)) oldest = { of: sender, ageMs: ages[0] }
  }
  if (count === 0 || oldest === undefined) return undefined
  const { name, sworm } = oldest.of.process
  const send = summarize(oldest.of)[0]!
  const text = `The send "${send.message}" of "${name}" of "${sworm}" to "${send.name}" of "${send.sworm}" has been ` +
    `pending for ${Math.floor(send.ageMs / 1000)} s: ${send.why}`
  return { count, text }
}

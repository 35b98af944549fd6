/** Pending sends as the page, the command and the metrics show them: without payloads, which are as private as states. */
import type { LocalProcess } from "../../process/localProcess.ts"
import { sentMs, type StoredSend } from "../../protocol/rules/sends.ts"
import type { SendsOfProcess, StoredSends } from "../../storage/sends/storedSends.ts"
import { keyOf } from "../../util/keyOf.ts"
import type { Inspection } from "./inspecting.ts"

/** Limit of the sends, and of the senders, that are listed for one process. */
const MAX_LISTED = 50
/** A send that is pending for this long needs an operator. */
const LONG_MS = 10_000

export type SeenSends = NonNullable<Inspection["sends"]>

/** A pending send, with the address of its receiver. */
export type SeenSend = SeenSends["oldest"][number]

/** The pending sends of this node's processes of one sworm. */
export interface SendTotals {
  readonly sworm: string
  readonly pending: number
  readonly oldestMs: number
}

/** The time of a send is by the clock of the node that has made it, which may be ahead. */
const ageOf = (process: LocalProcess, send: StoredSend): number =>
  Math.max(0, Math.floor(process.wallMs()) - sentMs(send))

/** Only the first send to each receiver is tried, so only that has a reason of its own. */
const seen = ({ pending, process, why }: SendsOfProcess): ReadonlyArray<SeenSend> => {
  const receivers = new Set<string>()
  return pending.map((send) => {
    const { name, sworm, tag } = send
    const isFirst = !receivers.has(keyOf(sworm, name))
    receivers.add(keyOf(sworm, name))
    const reason = isFirst ? why(send) ?? "it is being delivered" : "it follows an earlier send to this receiver"
    return { sworm, name, message: tag, ageMs: ageOf(process, send), why: reason }
  })
}

/** Returns `undefined` for a process without sends and senders. */
export const sendsOf = (sends: StoredSends, process: LocalProcess): SeenSends | undefined => {
  const own = sends.of(process)
  if (own === undefined) return undefined
  // a sender has a record for each of its lives
  const records = process.image.parts.ledger?.senders ?? []
  const senders = [...new Map(records.map(({ name, sworm }) => [keyOf(sworm, name), { sworm, name }])).values()]
  return own.pending.length + senders.length === 0 ? undefined : {
    pending: own.pending.length,
    oldest: seen(own).slice(0, MAX_LISTED),
    senders: senders.length,
    firstSenders: senders.slice(0, MAX_LISTED),
    isEnding: process.isDraining
  }
}

export const sendTotals = (sends: StoredSends): ReadonlyArray<SendTotals> => {
  const totals = new Map<string, SendTotals>()
  for (const { pending, process } of sends.all) {
    const { sworm } = process
    const before = totals.get(sworm) ?? { pending: 0, oldestMs: 0 }
    const ageMs = pending[0] === undefined ? 0 : ageOf(process, pending[0])
    totals.set(sworm, { sworm, pending: before.pending + pending.length, oldestMs: Math.max(before.oldestMs, ageMs) })
  }
  return [...totals.values()]
}

/** Counts the sends of this node that have waited for long, and describes the oldest. */
export const longSends = (sends: StoredSends): { readonly count: number; readonly text: string } | undefined => {
  let count = 0
  let oldest: { readonly of: SendsOfProcess; readonly ageMs: number } | undefined
  for (const of of sends.all) {
    const ages = of.pending.map((send) => ageOf(of.process, send))
    count += ages.filter((ageMs) => ageMs >= LONG_MS).length
    if (ages[0] !== undefined && ages[0] > (oldest?.ageMs ?? -1)) oldest = { of, ageMs: ages[0] }
  }
  if (count === 0 || oldest === undefined) return undefined
  const { name, sworm } = oldest.of.process
  const send = seen(oldest.of)[0]!
  const text = `The send "${send.message}" of "${name}" of "${sworm}" to "${send.name}" of "${send.sworm}" has been ` +
    `pending for ${Math.floor(send.ageMs / 1000)} s: ${send.why}`
  return { count, text }
}

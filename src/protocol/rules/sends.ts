/**
 * Stored sends: a transactional outbox at the sender, and an idempotent receiver. Both keep a ledger in their image.
 *
 * ```text
 *   sender                                             receiver
 *   turn: state + send 7  --- deliver 7 ----------->   turn: state + "7 from this sender"
 *                         <-- handled ---------------
 *   next turn: without 7
 *                         <-- done with 7? ----------  some seconds later
 *                         --- yes ----------------->   next turn: without the sender
 * ```
 *
 * Each copy of a sender has a series of its own, and numbers its sends. A receiver keeps the highest number of each series, so a
 * repeated delivery changes nothing. A sender repeats a delivery until it has a receipt, and delivers nothing after a refused
 * send until it has stored that it came back. So the receiver needs the outcome of the last send only.
 *
 * A receiver forgets a sender that has stored all its outcomes. Only an outdated copy can deliver those sends again, and the
 * receiver tells them from new ones as SCMP does (Liskov, Shrira and Wroclawski, 1991): numbers follow the sender's clock, and
 * one above all forgotten numbers is new. For any other it gives a ticket, which the sender may use after a fenced write.
 * Clocks decide only how often that is needed.
 */
import type { Spec } from "./claims.ts"

export const MAX_PENDING_SENDS = 1000
export const MAX_PENDING_BYTES = 1024 * 1024
/** Limit of one payload, and of all in one delivery. */
export const MAX_SEND_BYTES = 256 * 1024
/** Limit of the senders that a receiver remembers. Further ones wait until it has forgotten some. */
export const MAX_SENDERS = 1000
/** Limit of the full outboxes that wait for each other in a row. A circle of them counts up to it, as in distance-vector routing. */
export const MAX_WAITING_OUTBOXES = 8
/** Limit of the stopping processes that wait for each other in a row. A longer chain is treated as a cycle. */
export const MAX_WAITING_ENDS = 32
const MAX_DELIVERED = 100

const NUMBERS_PER_MS = 1000

/** A process, by the name that was used for it. */
export interface SendAddress {
  readonly sworm: string
  readonly name: string
}

export interface SendId {
  readonly series: string
  readonly number: number
}

/** A message that waits for its receipt. */
export interface StoredSend extends SendId, SendAddress {
  /** The receiver's own name, if `name` is an alias: a repetition must not follow the alias to another process. */
  readonly pinned: string | undefined
  readonly type: string
  readonly tag: string
  readonly payload: Uint8Array
  /** Set if the send registers its receiver when nobody has the name. */
  readonly start: { readonly args: Uint8Array; readonly restart: Spec["restart"] } | undefined
  /** The encoded trace context of its turn, or `null`. */
  readonly span: unknown
  /** Set once the receiver has refused the send, which then waits only for the turn of `returned`. */
  readonly refusal?: Refusal | undefined
}

/** Why a send has changed nothing, and never will. */
export interface Refusal {
  readonly reason: "Failed" | "Crashed" | "NotRegistered" | "OutcomeUnknown"
  readonly detail: string
  /** The handler's error, encoded. */
  readonly error?: Uint8Array | undefined
}

/** A receiver's record of one series of a sender. */
export interface KnownSender extends SendId, SendAddress {
  /** The name that the sender has used for the receiver: sends are in order for each such name. */
  readonly to: string
  /** Counts the changes of this receiver's records. */
  readonly serial: number
  /** The outcome of the send with `number`; `undefined` if it was handled. */
  readonly refusal: Refusal | undefined
}

export interface Ledger {
  /** In the order of sending. */
  readonly pending: ReadonlyArray<StoredSend>
  /** Invariant: no lower than in any earlier image of this state. */
  readonly lastNumber: number
  readonly senders: ReadonlyArray<KnownSender>
  readonly lastSerial: number
  /** The highest number and the highest serial of the records that were forgotten. */
  readonly forgottenNumber: number
  readonly forgottenSerial: number
}

export const EMPTY_LEDGER: Ledger = {
  pending: [],
  lastNumber: 0,
  senders: [],
  lastSerial: 0,
  forgottenNumber: 0,
  forgottenSerial: 0
}

/**
 * The first ledger of a process. It counts all earlier sends and tickets as forgotten: the process may have had a ledger before,
 * which a node of an earlier release has erased.
 */
export const firstLedger = (wallMs: number): Ledger => {
  const now = Math.floor(wallMs) * NUMBERS_PER_MS
  return { ...EMPTY_LEDGER, lastSerial: now, forgottenNumber: now, forgottenSerial: now }
}

/** Whether a ledger has anything that must not be erased. */
export const isInUse = (ledger: Ledger | undefined): boolean =>
  ledger !== undefined && ledger.pending.length + ledger.senders.length > 0

/** Changes a ledger for nothing, so that the answer of its turn proves that the store still accepts this copy. */
export const touched = (ledger: Ledger): Ledger => ({ ...ledger, lastNumber: ledger.lastNumber + 1 })

// ---- the sender

export const nextNumber = (last: number, wallMs: number): number =>
  Math.max(last + 1, Math.floor(wallMs) * NUMBERS_PER_MS)

/** When a send was made, by its sender's clock. */
export const sentMs = ({ number }: SendId): number => Math.floor(number / NUMBERS_PER_MS)

export const isSameSend = (a: SendId, b: SendId): boolean => a.number === b.number && a.series === b.series

export const isTo = (send: SendAddress, to: SendAddress): boolean => send.name === to.name && send.sworm === to.sworm

export const bytesOfSend = ({ payload, start }: Pick<StoredSend, "payload" | "start">): number =>
  payload.byteLength + (start?.args.byteLength ?? 0)

/** `returned` has twice the room: the sends that fill the outbox may all be waiting behind the one that it handles. */
export const hasRoomFor = ({ pending }: Ledger, send: StoredSend, isOfReturned: boolean): boolean => {
  const factor = isOfReturned ? 2 : 1
  return pending.length < factor * MAX_PENDING_SENDS &&
    pending.reduce((sum, other) => sum + bytesOfSend(other), bytesOfSend(send)) <= factor * MAX_PENDING_BYTES
}

export const withSend = (ledger: Ledger, send: StoredSend): Ledger => ({
  ...ledger,
  pending: [...ledger.pending, send],
  lastNumber: send.number
})

/** Returns the same ledger if nothing is removed. */
export const withoutSends = (ledger: Ledger, isOver: (send: StoredSend) => boolean): Ledger =>
  ledger.pending.some(isOver) ? { ...ledger, pending: ledger.pending.filter((send) => !isOver(send)) } : ledger

/** Removes a send that comes back, and the earlier ones to that name, which have their receipts. */
export const withoutRefused = (ledger: Ledger, refused: StoredSend): Ledger => {
  const at = ledger.pending.findIndex((send) => isSameSend(send, refused))
  return { ...ledger, pending: ledger.pending.filter((send, index) => index > at || !isTo(send, refused)) }
}

/** Records the refusals of pending sends. Returns the same ledger if it has them all. */
export const withRefusals = (ledger: Ledger, refusalOf: (send: StoredSend) => Refusal | undefined): Ledger => {
  const isNews = (send: StoredSend): boolean => send.refusal === undefined && refusalOf(send) !== undefined
  if (!ledger.pending.some(isNews)) return ledger
  return {
    ...ledger,
    pending: ledger.pending.map((send) => isNews(send) ? { ...send, refusal: refusalOf(send) } : send)
  }
}

export const withPin = (ledger: Ledger, alias: SendAddress, pinned: string): Ledger => ({
  ...ledger,
  pending: ledger.pending.map((send) => send.pinned === undefined && isTo(send, alias) ? { ...send, pinned } : send)
})

/** Selects the first of the sends to one name, and those after it that can go with it. */
export const nextDelivered = (sends: ReadonlyArray<StoredSend>): ReadonlyArray<StoredSend> => {
  const [first] = sends
  let bytes = 0
  const end = sends.findIndex((send, at) => {
    bytes += send.payload.byteLength
    const isAlike = send.series === first!.series && send.pinned === first!.pinned && send.type === first!.type
    return at > 0 && (!isAlike || at === MAX_DELIVERED || bytes > MAX_SEND_BYTES)
  })
  return end < 0 ? sends : sends.slice(0, end)
}

/** Whether a sender will never deliver these sends again, if this is its latest ledger. */
export const isDoneWith = ({ pending }: Ledger, to: SendAddress, { series, number }: SendId): boolean =>
  !pending.some((send) =>
    send.series === series && send.number <= number && isTo(send, to) && send.refusal === undefined
  )

// ---- the receiver

/** A sender's knowledge of the receiver before its last fenced write. */
export interface Proof {
  /** The receiver's lineage. A send that came back while nobody had the name must not reach a later process. */
  readonly continuity: number
  readonly ticket: number | undefined
}

export const recordOf = ({ senders }: Ledger, series: string, to: string): KnownSender | undefined =>
  senders.find((record) => record.series === series && record.to === to)

/** Whether a delivery begins with a send whose outcome is on record. */
export const isRepeated = (ledger: Ledger, { sends, series, to }: SendBatch): boolean =>
  sends[0]!.number <= (recordOf(ledger, series, to)?.number ?? -1)

/** Whether a send from a sender without a record is known not to have come before. */
export const isNew = (ledger: Ledger, continuity: number, number: number, proof: Proof | undefined): boolean =>
  proof?.continuity === continuity &&
  (number > ledger.forgottenNumber || (proof.ticket !== undefined && ledger.forgottenSerial <= proof.ticket))

/** A ticket holds until a record is forgotten that was made or changed after it. */
export const ticketOf = (ledger: Ledger): number => ledger.lastSerial

export const withRecord = (ledger: Ledger, record: Omit<KnownSender, "serial">): Ledger => {
  const before = recordOf(ledger, record.series, record.to)
  const serial = ledger.lastSerial + 1
  return {
    ...ledger,
    senders: [...ledger.senders.filter((other) => other !== before), { serial, ...record }],
    lastSerial: serial
  }
}

/** Returns the same ledger if nothing is forgotten. */
export const withoutRecords = (ledger: Ledger, isDone: (record: KnownSender) => boolean): Ledger => {
  const done = ledger.senders.filter(isDone)
  return done.length === 0 ? ledger : {
    ...ledger,
    senders: ledger.senders.filter((record) => !isDone(record)),
    forgottenNumber: Math.max(ledger.forgottenNumber, ...done.map(({ number }) => number)),
    forgottenSerial: Math.max(ledger.forgottenSerial, ...done.map(({ serial }) => serial))
  }
}

/**
 * Returns the obstacle of a send whose handler has had no room for its own; `undefined` if they exceed an empty outbox. `depths`:
 * for each pending send of the receiver, the number of full outboxes that it waits for. Any of them may make room.
 */
export const whenFull = (depths: ReadonlyArray<number>): SendObstacle | undefined => {
  if (depths.length === 0) return undefined
  const depth = Math.min(...depths)
  if (depth < MAX_WAITING_OUTBOXES) return { _tag: "Full", depth: depth + 1 }
  const detail = "its handler has no room for its own sends, and their receivers wait for room as well, in a circle"
  return { _tag: "Refused", refusal: { reason: "Crashed", detail } }
}

/** The obstacles of a pending send. Receipts pass them on from receiver to sender, so that a deadlock is detected. */
export interface SendWait {
  /** The number of full outboxes that wait for each other in a row. */
  readonly depth: number
  /** A chain of copies of stopping processes, each of which waits for the deletion of the next. */
  readonly ends: ReadonlyArray<string>
}

export const NO_WAIT: SendWait = { depth: 0, ends: [] }

/**
 * Returns what the deletion of a stopping process waits for, given the waits of its pending sends. One chain is enough: in a
 * deadlock every process has a chain, so following the first chain of each process leads into a cycle.
 */
export const waitOfEnd = (copy: string, waits: ReadonlyArray<SendWait>): SendWait => ({
  depth: Math.max(0, ...waits.map(({ depth }) => depth)),
  ends: [copy, ...waits.find(({ ends }) => ends.length > 0)?.ends ?? []].slice(0, MAX_WAITING_ENDS)
})

/** Whether the deletion of a receiver may be waiting for the deletion of this copy of a sender. */
export const mayWaitFor = (wait: SendWait | undefined, copy: string): boolean =>
  wait === undefined || wait.ends.includes(copy) || wait.ends.length >= MAX_WAITING_ENDS

/** The ledger of a state that is dropped. */
export const emptied = (ledger: Ledger): Ledger => withoutRecords({ ...ledger, pending: [] }, () => true)

// ---- between them

/** Sends of one series to one name, in order. */
export interface SendBatch {
  readonly from: SendAddress
  readonly series: string
  /** The name that the sender has used, and the name of the process that is meant. */
  readonly to: string
  readonly name: string
  readonly type: string
  readonly sends: ReadonlyArray<Pick<StoredSend, "number" | "payload" | "span" | "tag">>
  readonly proof: Proof | undefined
  /** Whether the first send is refused for good if its handler dies again. */
  readonly isLastTry: boolean
}

/** Why a receiver has not handled a send. */
export type SendObstacle =
  | { readonly _tag: "Refused"; readonly refusal: Refusal }
  /** The handler has died, and may be tried again. */
  | { readonly _tag: "Died"; readonly detail: string }
  | { readonly _tag: "Later"; readonly detail: string }
  /** The handler has no room for its own sends. `depth`: how many full outboxes, this one first, wait for each other. */
  | { readonly _tag: "Full"; readonly depth: number }
  /** The send may have come before: the sender has to make a fenced write, and to deliver it with this proof. */
  | { readonly _tag: "Doubted"; readonly proof: Proof }
  | { readonly _tag: "Alias"; readonly name: string }
  /** The process has called `stop`, and takes no new sends. A node of an earlier release doesn't report `wait`. */
  | { readonly _tag: "Ending"; readonly wait: SendWait | undefined }

export interface Receipt {
  /** How many sends of the delivery have changed the receiver, now or before. */
  readonly handled: number
  /** Why the next send was not handled. Without an obstacle, the sender delivers it at once. */
  readonly obstacle: SendObstacle | undefined
}

/**
 * Stored sends: a transactional outbox at the sender, and an idempotent receiver. Both processes store a `SendLedger`
 * with their state, which lists their pending sends and the senders whose sends they have handled.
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
 * Each instance of a sender numbers its sends in a series of its own. A receiver stores the highest number of each
 * series, so a duplicate delivery changes nothing. A sender retries a delivery until it has a receipt. After a rejected
 * send, the sender delivers nothing more until it has stored that the send was returned. So the receiver only needs the
 * outcome of the last send.
 *
 * A receiver drops its record of a sender once the sender has stored all outcomes. Only an outdated instance can
 * deliver those sends again, and the receiver distinguishes them from new sends as SCMP does (Liskov, Shrira and
 * Wroclawski, 1991): numbers follow the sender's clock, and a number above all dropped numbers is new. For any other
 * number the receiver issues a ticket, which the sender may use after a fenced write. Clocks decide only how often a
 * ticket is needed.
 */
import type { Spec } from "../../protocol/rules/claims.ts"

export const MAX_PENDING_SENDS = 1000
export const MAX_PENDING_BYTES = 1024 * 1024
/** The size limit of one payload, and of all payloads in one delivery together. */
export const MAX_SEND_BYTES = 256 * 1024
/** The most senders that a receiver remembers. Further senders wait until the receiver has dropped some records. */
export const MAX_SENDERS = 1000
/**
 * The longest chain of processes with full outboxes that wait for each other. A cycle is detected because the chain's
 * length counts up to this limit, as in distance-vector routing.
 */
export const MAX_WAITING_OUTBOXES = 8
/** The longest chain of stopping processes that wait for each other. A longer chain is treated as a cycle. */
export const MAX_WAITING_ENDS = 32
const MAX_SENDS_PER_DELIVERY = 100

const NUMBERS_PER_MS = 1000

/** The address of a process, with the name or alias that the send has used. */
export interface SendAddress {
  readonly sworm: string
  readonly name: string
}

/** The server to which the process is bound that makes a delivery or a query (`store/serverWatch.ts`). */
export interface BoundServer {
  /** The id of the store. */
  readonly store: string
  readonly server: number
}

export interface SendId {
  readonly series: string
  readonly number: number
}

/** A message that waits for its receipt. */
export interface StoredSend extends SendId, SendAddress {
  /**
   * The receiver's own name, if `name` is an alias. A retry goes to this name, because the alias may belong to another
   * process by then.
   */
  readonly pinned: string | undefined
  readonly type: string
  readonly tag: string
  readonly payload: Uint8Array
  /** This field is set if the send registers its receiver when no process has the name. */
  readonly start: { readonly args: Uint8Array; readonly restart: Spec["restart"] } | undefined
  /** The encoded trace context of the turn that made the send, or `null`. */
  readonly span: unknown
  /**
   * This field is set once the receiver has rejected the send. The send then waits only for the turn of the `returned`
   * hook.
   */
  readonly refusal?: SendRejection | undefined
}

/** Why a receiver has permanently rejected a send. */
export interface SendRejection {
  readonly reason: "Failed" | "Crashed" | "NotRegistered" | "OutcomeUnknown"
  readonly detail: string
  /** The handler's error, encoded. */
  readonly error?: Uint8Array | undefined
}

/**
 * What a receiver has stored about one series of sends from one sender: the number of the last send, and its outcome.
 */
export interface KnownSender extends SendId, SendAddress {
  /**
   * The name or alias by which the sender has addressed the receiver. Sends are delivered in order for each such name.
   */
  readonly to: string
  /**
   * The value of the receiver's change counter, `SendLedger.lastSerial`, when this record of a sender was last written.
   */
  readonly serial: number
  /** The outcome of the send with `number`; `undefined` if it was handled. */
  readonly refusal: SendRejection | undefined
}

/**
 * The data about sends that a process stores with its state: its outbox, and its records of the senders whose sends it
 * has handled.
 */
export interface SendLedger {
  /** The sends that await their receipts, in the order of sending. */
  readonly pending: ReadonlyArray<StoredSend>
  /**
   * The highest number that the process has given to a send. Invariant: the value is never lower than in any earlier
   * version of this state.
   */
  readonly lastNumber: number
  readonly senders: ReadonlyArray<KnownSender>
  readonly lastSerial: number
  /**
   * The highest send number among the records of senders that were dropped. `forgottenSerial` is their highest
   * `serial`.
   */
  readonly forgottenNumber: number
  readonly forgottenSerial: number
  /** How often `returned` has made a change that a pending deletion must not discard (`refunds.ts`). Absent means 0. */
  readonly refunds?: number | undefined
}

export const EMPTY_LEDGER: SendLedger = {
  pending: [],
  lastNumber: 0,
  senders: [],
  lastSerial: 0,
  forgottenNumber: 0,
  forgottenSerial: 0
}

/**
 * Returns the first `SendLedger` of a process. The ledger treats all earlier sends as possible duplicates, and all
 * earlier tickets as expired, because the process may have had a ledger that its stored state lacks.
 */
export const firstLedger = (wallMs: number): SendLedger => {
  const now = Math.floor(wallMs) * NUMBERS_PER_MS
  return { ...EMPTY_LEDGER, lastSerial: now, forgottenNumber: now, forgottenSerial: now }
}

/** Whether a process has pending sends or records of senders, which must not be erased. */
export const isInUse = (ledger: SendLedger | undefined): boolean =>
  ledger !== undefined && ledger.pending.length + ledger.senders.length > 0

/**
 * Makes a harmless change to a process's ledger, which forces a commit. The turn's response then proves that the store
 * still accepts this instance.
 */
export const touchedLedger = (ledger: SendLedger): SendLedger => ({ ...ledger, lastNumber: ledger.lastNumber + 1 })

// ---- the sender

export const nextNumber = (last: number, wallMs: number): number =>
  Math.max(last + 1, Math.floor(wallMs) * NUMBERS_PER_MS)

/** When a send was made, by its sender's clock. */
export const sentMs = ({ number }: SendId): number => Math.floor(number / NUMBERS_PER_MS)

export const isSameSend = (a: SendId, b: SendId): boolean => a.number === b.number && a.series === b.series

export const isAddressedTo = (send: SendAddress, to: SendAddress): boolean =>
  send.name === to.name && send.sworm === to.sworm

export const bytesOfSend = ({ payload, start }: Pick<StoredSend, "payload" | "start">): number =>
  payload.byteLength + (start?.args.byteLength ?? 0)

/**
 * Whether the outbox has room for a send. The `returned` hook gets twice the room, because the sends that fill the
 * outbox may all be waiting behind the send that the hook handles.
 */
export const hasRoomFor = ({ pending }: SendLedger, send: StoredSend, isFromReturnedHook: boolean): boolean => {
  const factor = isFromReturnedHook ? 2 : 1
  return pending.length < factor * MAX_PENDING_SENDS &&
    pending.reduce((sum, other) => sum + bytesOfSend(other), bytesOfSend(send)) <= factor * MAX_PENDING_BYTES
}

export const withSend = (ledger: SendLedger, send: StoredSend): SendLedger => ({
  ...ledger,
  pending: [...ledger.pending, send],
  lastNumber: send.number
})

/** Removes the finished sends from the outbox. Returns the same object if nothing is removed. */
export const withoutSends = (ledger: SendLedger, isFinished: (send: StoredSend) => boolean): SendLedger =>
  ledger.pending.some(isFinished) ? { ...ledger, pending: ledger.pending.filter((send) => !isFinished(send)) } : ledger

/** Removes a returned send, and the earlier sends to the same name, which already have their receipts. */
export const withoutReturned = (ledger: SendLedger, rejectedSend: StoredSend): SendLedger => {
  const at = ledger.pending.findIndex((send) => isSameSend(send, rejectedSend))
  return {
    ...ledger,
    pending: ledger.pending.filter((send, index) => index > at || !isAddressedTo(send, rejectedSend))
  }
}

/** Records the rejections of pending sends. Returns the same ledger if all rejections are already recorded. */
export const withRefusals = (
  ledger: SendLedger,
  refusalOf: (send: StoredSend) => SendRejection | undefined
): SendLedger => {
  const isNewlyRejected = (send: StoredSend): boolean => send.refusal === undefined && refusalOf(send) !== undefined
  if (!ledger.pending.some(isNewlyRejected)) return ledger
  return {
    ...ledger,
    pending: ledger.pending.map((send) => isNewlyRejected(send) ? { ...send, refusal: refusalOf(send) } : send)
  }
}

export const withPin = (ledger: SendLedger, alias: SendAddress, pinned: string): SendLedger => ({
  ...ledger,
  pending: ledger.pending.map((send) =>
    send.pinned === undefined && isAddressedTo(send, alias) ? { ...send, pinned } : send
  )
})

/**
 * Selects the next delivery from the sends to one name: the first send, and the following sends that fit into the same
 * batch.
 */
export const nextBatch = (sends: ReadonlyArray<StoredSend>): ReadonlyArray<StoredSend> => {
  const [first] = sends
  let bytes = 0
  const end = sends.findIndex((send, at) => {
    bytes += send.payload.byteLength
    const fitsBatch = send.series === first!.series && send.pinned === first!.pinned && send.type === first!.type
    return at > 0 && (!fitsBatch || at === MAX_SENDS_PER_DELIVERY || bytes > MAX_SEND_BYTES)
  })
  return end < 0 ? sends : sends.slice(0, end)
}

/**
 * Whether a sender will never deliver the sends up to `number` again, provided that the first argument is the sender's
 * latest outbox.
 */
export const hasFinishedSendsUpToNumber = (
  { pending }: SendLedger,
  to: SendAddress,
  { series, number }: SendId
): boolean =>
  !pending.some((send) =>
    send.series === series && send.number <= number && isAddressedTo(send, to) && send.refusal === undefined
  )

// ---- the receiver

/**
 * What a sender had learned about the receiver before the sender's last conditional write. That write proves that the
 * sending instance was not outdated then.
 */
export interface Proof {
  /**
   * Identifies the lineage of the receiver's state. A send that was returned while no process had the name must not
   * reach a later process with that name.
   */
  readonly continuity: number
  readonly ticket: number | undefined
}

export const recordOf = ({ senders }: SendLedger, series: string, to: string): KnownSender | undefined =>
  senders.find((record) => record.series === series && record.to === to)

/** Whether a delivery begins with a send whose outcome the receiver has already stored. */
export const isRepeated = (ledger: SendLedger, { sends, series, to }: SendBatch): boolean =>
  sends[0]!.number <= (recordOf(ledger, series, to)?.number ?? -1)

/** Whether a send is known not to have been delivered before, although the receiver has no record of its sender. */
export const isNew = (ledger: SendLedger, continuity: number, number: number, proof: Proof | undefined): boolean =>
  proof?.continuity === continuity &&
  (number > ledger.forgottenNumber || (proof.ticket !== undefined && ledger.forgottenSerial <= proof.ticket))

/**
 * Issues a ticket, a number with which an unknown sender later proves that its send is not a duplicate. The ticket
 * stays valid until the receiver drops a record of a sender that was created or changed after the ticket.
 */
export const issueSenderTicket = (ledger: SendLedger): number => ledger.lastSerial

export const withRecord = (ledger: SendLedger, record: Omit<KnownSender, "serial">): SendLedger => {
  const before = recordOf(ledger, record.series, record.to)
  const serial = ledger.lastSerial + 1
  return {
    ...ledger,
    senders: [...ledger.senders.filter((other) => other !== before), { serial, ...record }],
    lastSerial: serial
  }
}

/** Drops a receiver's records of the senders that have finished. Returns the same object if nothing is dropped. */
export const withoutRecords = (ledger: SendLedger, isDone: (record: KnownSender) => boolean): SendLedger => {
  const finishedRecords = ledger.senders.filter(isDone)
  return finishedRecords.length === 0 ? ledger : {
    ...ledger,
    senders: ledger.senders.filter((record) => !isDone(record)),
    forgottenNumber: Math.max(ledger.forgottenNumber, ...finishedRecords.map(({ number }) => number)),
    forgottenSerial: Math.max(ledger.forgottenSerial, ...finishedRecords.map(({ serial }) => serial))
  }
}

/**
 * Returns why a send must wait or is rejected, after its handler has found the receiver's own outbox full. Returns
 * `undefined` if the handler's sends don't even fit into an empty outbox. `depths` has, for each pending send of the
 * receiver, the number of full outboxes that the send waits for. Any of those sends may make room.
 */
export const fullOutboxObstacle = (depths: ReadonlyArray<number>): SendObstacle | undefined => {
  if (depths.length === 0) return undefined
  const depth = Math.min(...depths)
  if (depth < MAX_WAITING_OUTBOXES) return { _tag: "Full", depth: depth + 1 }
  const detail = "its handler has no room for its own sends, and their receivers wait for room as well, in a circle"
  return { _tag: "Refused", refusal: { reason: "Crashed", detail } }
}

/**
 * What a pending send waits for. Receipts pass this information on from receiver to sender, so that a deadlock is
 * detected.
 */
export interface SendWait {
  /** The length of the chain of full outboxes that the send waits for, where each outbox waits for the next. */
  readonly depth: number
  /** A chain of instances of stopping processes, each of which waits for the deletion of the next. */
  readonly ends: ReadonlyArray<string>
}

export const NO_WAIT: SendWait = { depth: 0, ends: [] }

/**
 * Returns what the deletion of a stopping process waits for, given the waits of its pending sends. One chain is enough:
 * in a deadlock every process has a chain, so following the first chain of each process leads into a cycle.
 */
export const waitOfDeletion = (instanceId: string, waits: ReadonlyArray<SendWait>): SendWait => ({
  depth: Math.max(0, ...waits.map(({ depth }) => depth)),
  ends: [instanceId, ...waits.find(({ ends }) => ends.length > 0)?.ends ?? []].slice(0, MAX_WAITING_ENDS)
})

/** Whether the deletion of a receiver may be waiting for the deletion of this instance of a sender. */
export const mayWaitForSender = (wait: SendWait | undefined, instanceId: string): boolean =>
  wait === undefined || wait.ends.includes(instanceId) || wait.ends.length >= MAX_WAITING_ENDS

/**
 * Returns the ledger that remains when a process's state is dropped, which has no pending sends and no records of
 * senders.
 */
export const emptiedLedger = (ledger: SendLedger): SendLedger => withoutRecords({ ...ledger, pending: [] }, () => true)

// ---- messages between the sender and the receiver

/** Sends of one series to one name, in order. */
export interface SendBatch {
  readonly boundTo?: BoundServer | undefined
  readonly from: SendAddress
  readonly series: string
  /** The name or alias that the sender has used. `name` is the own name of the process that is meant. */
  readonly to: string
  readonly name: string
  readonly type: string
  readonly sends: ReadonlyArray<Pick<StoredSend, "number" | "payload" | "span" | "tag">>
  readonly proof: Proof | undefined
  /** Whether the first send is rejected permanently if its handler dies again. */
  readonly isLastTry: boolean
  /** Whether the first send is rejected without running its handler. Only the receiver's own node sets this field. */
  readonly isReturnedByOperator?: boolean | undefined
}

/** The detail of the reason `Crashed` for a send that `sworm return` has returned. Inboxes recognize this string. */
export const RETURNED_BY_OPERATOR = "an operator has returned it unhandled, because it was suspected of killing nodes"

/** Why a receiver has not handled a send. */
export type SendObstacle =
  | { readonly _tag: "Refused"; readonly refusal: SendRejection }
  /** The handler has died, and may be tried again. */
  | { readonly _tag: "Died"; readonly detail: string }
  | { readonly _tag: "Later"; readonly detail: string }
  /**
   * The handler has no room for its own sends. `depth` is the length of the chain of full outboxes that begins with
   * this receiver's.
   */
  | { readonly _tag: "Full"; readonly depth: number }
  /**
   * The send may be a duplicate. The sender must make a conditional write to show that it is not outdated, and then
   * deliver the send again with this proof.
   */
  | { readonly _tag: "Doubted"; readonly proof: Proof }
  | { readonly _tag: "Alias"; readonly name: string }
  /** The process has called `stop`, and takes no new sends. */
  | { readonly _tag: "Ending"; readonly wait: SendWait | undefined }

export interface Receipt {
  /** How many sends of the delivery have changed the receiver, now or before. */
  readonly handled: number
  /** Why the next send was not handled. Without an obstacle, the sender delivers that send immediately. */
  readonly obstacle: SendObstacle | undefined
}

/**
 * Load shedding: rejects the calls that a process or its store can't complete in time. `Backlog` and `StoreQueue` have
 * the rules.
 */
import { collectionsOf } from "../../model/hosted/declaredCollections.ts"
import { Backlog, type Deadline } from "../../util/pacing/backlog.ts"
import { type Envelope, isRead } from "../messages/envelope.ts"
import { shedCall } from "../messages/notRunErrors.ts"
import type { RejectingProcess } from "../messages/replies.ts"
import type { ProcessBase } from "../processBase.ts"

/**
 * Returns the deadline of a message that may be shed. Timers and casts have no deadline, and a rejected send would only
 * be retried.
 */
const deadlineOf = (envelope: Envelope): Deadline | undefined =>
  envelope.deadlineMs === undefined || envelope.message.isStoredSendsMessage === true || isRead(envelope)
    ? undefined
    : envelope as Deadline

export interface StoringProcess extends RejectingProcess {
  readonly waiting: number
  readonly handlers: { readonly hasBegunAnyHandler: boolean }
}

/** Rejects a call if the overloaded store would make it miss its deadline. Returns whether the call was rejected. */
export const shedIfStoreIsSlow = (process: StoringProcess, envelope: Envelope): boolean => {
  const { chain, deadlineMs, message, timeoutMs, timing } = envelope
  const remainingMs = deadlineMs === undefined ? timeoutMs : deadlineMs - process.nowMs()
  if (
    remainingMs === undefined || !process.isAtomic || message.isStoredSendsMessage === true ||
    message.view !== undefined
  ) {
    return false
  }
  if (isRead(envelope) && collectionsOf(process.type.declared).size === 0) return false
  const commitsAhead = process.isFree || isRead(envelope)
    ? 0
    : process.options.snapshot?.groupCommit
    ? 1
    : process.waiting + 1
  // A call is less likely to be rejected if work was already spent on it: if another handler waits for it, or if the
  // process may have been started for it.
  const hasBegun = chain.length > 0 || !process.handlers.hasBegunAnyHandler
  const reason = process.loadMonitor.store.whyRejected(remainingMs, commitsAhead + 1, hasBegun)
  if (reason === undefined) return false
  // The process counts as used despite the rejection, since going to sleep and waking again would put more load on the
  // store.
  if (process.status === "running") process.touch()
  process.owner.timings.refused(message, timing)
  envelope.answer(shedCall(process.name, reason))
  return true
}

const tagOf = ({ message }: Envelope): string => message.tag

/** The load shedding of one mailbox. This object exists only while messages are queued. */
export class LoadShedding {
  readonly #process: ProcessBase
  readonly #backlog: Backlog
  readonly #nowMs = (): number => this.#process.nowMs()

  constructor(process: ProcessBase) {
    this.#process = process
    this.#backlog = new Backlog(process.nowMs())
  }

  /** Returns whether a message may be queued. If not, the message has already been rejected. */
  admits(envelope: Envelope): boolean {
    if (envelope.deadlineMs === undefined && envelope.timeoutMs === undefined) return true
    const nowMs = this.#process.nowMs()
    const remainingMs = (envelope.deadlineMs ??= nowMs + envelope.timeoutMs!) - nowMs
    envelope.timeoutMs ??= remainingMs
    const { length } = this.#process.queued
    if (deadlineOf(envelope) === undefined) return true
    const { admitted, messages } = this.#process.loadMonitor.pacer
    // The node's overload counts, too. Otherwise the node's queue would spill into the mailboxes, each of which is too
    // short to detect the overload.
    const isNodeOverloaded = envelope.chain.length === 0 && (admitted.size > 0 || (length > 0 && messages.size > 0)) &&
      messages.isOverloaded(remainingMs)
    if (!isNodeOverloaded && !this.#backlog.shouldReject(length, remainingMs, false, nowMs)) return true
    this.#reject(envelope, length, isNodeOverloaded)
    return false
  }

  added(envelope: Envelope): void {
    this.#backlog.recordAdded(tagOf(envelope))
  }

  begins(envelope: Envelope): void {
    this.#backlog.recordBegin(tagOf(envelope), this.#nowMs)
  }

  /** Called when a queued message has begun. Rejects the queued calls that would now miss their deadlines. */
  served(): void {
    const process = this.#process
    const [nowMs, { length }] = [process.nowMs(), process.queued]
    if (!this.#backlog.recordServed(1, length, nowMs)) return
    const lateCalls = [...this.#backlog.findLate(process.queued, deadlineOf, tagOf, nowMs)].filter((envelope) =>
      process.cancel(envelope)
    )
    for (const envelope of lateCalls) this.#reject(envelope, length)
  }

  #reject(envelope: Envelope, size: number, isNodeOverloaded = false): void {
    this.#process.loadMonitor.refused(isNodeOverloaded ? undefined : this.#process)
    const reason = isNodeOverloaded
      ? "messages are queued on its node, and in its mailbox"
      : this.#backlog.describe(size, "in its mailbox")
    envelope.answer(shedCall(this.#process.name, reason))
  }
}

/** Refuses the calls that a process or its store can't answer in time. `Backlog` and `StoreQueue` have the rules. */
import { collectionsOf } from "../model/hosted/collections.ts"
import { Backlog, type Deadline } from "../util/backlog.ts"
import { type Envelope, isRead } from "./envelope.ts"
import type { RefusingProcess } from "./replies.ts"
import { shedCall } from "./untaken.ts"
import type { ProcessBasics } from "./basics.ts"

/** Timers and casts have no deadline, and a send would only come again. */
const deadlineOf = (envelope: Envelope): Deadline | undefined =>
  envelope.deadlineMs === undefined || envelope.message.isOfSends === true || isRead(envelope)
    ? undefined
    : envelope as Deadline

export interface StoringProcess extends RefusingProcess {
  readonly waiting: number
  readonly handlers: { readonly hasBegunAny: boolean }
}

/** Refuses a call that the store would make late; returns whether it has. */
export const shedsForStore = (process: StoringProcess, envelope: Envelope): boolean => {
  const { chain, deadlineMs, message, timeoutMs, timing } = envelope
  const leftMs = deadlineMs === undefined ? timeoutMs : deadlineMs - process.nowMs()
  if (leftMs === undefined || !process.isAtomic || message.isOfSends === true || message.view !== undefined) {
    return false
  }
  if (isRead(envelope) && collectionsOf(process.type.declared).size === 0) return false
  const ahead = process.isFree || isRead(envelope) ? 0 : process.options.snapshot?.groupCommit ? 1 : process.waiting + 1
  // a handler waits for it, or the process may have started for it
  const hasBegun = chain.length > 0 || !process.handlers.hasBegunAny
  const why = process.workload.store.whyRejected(leftMs, ahead + 1, hasBegun)
  if (why === undefined) return false
  // its sleep and its wake would cost the store more
  if (process.status === "running") process.touch()
  process.owner.timings.refused(process.sworm, message, timing)
  envelope.answer(shedCall(process.name, why))
  return true
}

const tagOf = ({ message }: Envelope): string => message.tag

/** Exists while messages wait in a mailbox. */
export class Shedding {
  readonly #process: ProcessBasics
  readonly #backlog: Backlog
  readonly #nowMs = (): number => this.#process.nowMs()

  constructor(process: ProcessBasics) {
    this.#process = process
    this.#backlog = new Backlog(process.nowMs())
  }

  /** Returns whether a message may be queued; otherwise it has been answered. */
  admits(envelope: Envelope): boolean {
    if (envelope.deadlineMs === undefined && envelope.timeoutMs === undefined) return true
    const nowMs = this.#process.nowMs()
    const leftMs = (envelope.deadlineMs ??= nowMs + envelope.timeoutMs!) - nowMs
    envelope.timeoutMs ??= leftMs
    const { length } = this.#process.queued
    if (deadlineOf(envelope) === undefined) return true
    const { admitted, messages } = this.#process.workload.pacer
    // otherwise the queue of the node would move into the mailboxes, each of which is too short to notice that
    const isSpilled = envelope.chain.length === 0 && (admitted.size > 0 || (length > 0 && messages.size > 0)) &&
      messages.isOverloaded(leftMs)
    if (!isSpilled && !this.#backlog.shouldReject(length, leftMs, false, nowMs)) return true
    this.#refuse(envelope, length, isSpilled)
    return false
  }

  added(envelope: Envelope): void {
    this.#backlog.recordAdded(tagOf(envelope))
  }

  begins(envelope: Envelope): void {
    this.#backlog.recordBegin(tagOf(envelope), this.#nowMs)
  }

  /** Called when a queued message has begun. */
  served(): void {
    const process = this.#process
    const [nowMs, { length }] = [process.nowMs(), process.queued]
    if (!this.#backlog.recordServed(1, length, nowMs)) return
    const late = [...this.#backlog.findLate(process.queued, deadlineOf, tagOf, nowMs)].filter((one) =>
      process.cancel(one)
    )
    for (const envelope of late) this.#refuse(envelope, length)
  }

  #refuse(envelope: Envelope, size: number, isOfNode = false): void {
    this.#process.workload.refused(isOfNode ? undefined : this.#process)
    const why = isOfNode
      ? "messages are queued on its node, and in its mailbox"
      : this.#backlog.describe(size, "in its mailbox")
    envelope.answer(shedCall(this.#process.name, why))
  }
}

/**
 * Finds out which senders a receiver may forget. A few seconds after a sender's last send, the receiver queries whether
 * that sender has stored its receipt.
 */
import { Effect } from "effect"
import { IsDone } from "../../messaging/calls/sendMessages.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import { type KnownSender, withoutRecords } from "../../protocol/rules/sends.ts"
import type { Post } from "./post.ts"

/** The delay of the query. By then, a sender in steady traffic has stored its receipt, and responds without a write. */
const QUERY_DELAY_MS = 3000
/** With more sender records than this, senders are queried sooner, since every snapshot contains all records. */
const MANY_SENDERS = 100
const CROWDED_QUERY_DELAY_MS = 500
/** All senders except this many latest ones are queried immediately, so that there is room for new senders. */
const MAX_UNQUERIED_SENDERS = 256
const MAX_PAUSE_MS = 60_000
/** The maximum number of pending queries of one receiver. */
const MAX_PENDING_QUERIES = 512

interface Inquiry {
  readonly sinceMs: number
  failures: number
  askedMs: number
  state: "open" | "asking" | "done"
}

const recordIds = new WeakMap<KnownSender, string>()
const idOf = (record: KnownSender): string => {
  if (!recordIds.has(record)) recordIds.set(record, `${record.number} ${record.series} ${record.to}`)
  return recordIds.get(record)!
}

export class Senders {
  readonly #process: LocalProcess
  readonly #post: Post
  #inquiries = new Map<string, Inquiry>()
  #pendingQueryCount = 0
  /** Whether a sender has responded that it is done, and its record may still be in the current image. */
  #hasUnappliedResponses = false

  constructor(process: LocalProcess, post: Post) {
    this.#process = process
    this.#post = post
  }

  get #records(): ReadonlyArray<KnownSender> {
    return this.#process.image.stored?.image.ledger?.senders ?? []
  }

  get hasFewSenders(): boolean {
    return this.#records.length <= MANY_SENDERS
  }

  get isCrowded(): boolean {
    return this.#records.length > MAX_UNQUERIED_SENDERS
  }

  /** Returns the queries that are due. `isUrgent` means that the deletion of the process is waiting for them. */
  due(isUrgent: boolean): ReadonlyArray<Effect.Effect<void>> {
    const nowMs = this.#process.nowMs()
    const records = this.#records
    const delayMs = isUrgent ? 0 : this.hasFewSenders ? QUERY_DELAY_MS : CROWDED_QUERY_DELAY_MS
    const previousInquiries = this.#inquiries
    this.#inquiries = new Map()
    return records.flatMap((record, at) => {
      const inquiry = previousInquiries.get(idOf(record)) ??
        { sinceMs: nowMs, failures: 0, askedMs: -Infinity, state: "open" }
      this.#inquiries.set(idOf(record), inquiry)
      // The turn that has removed the sender's record may have been rolled back.
      this.#hasUnappliedResponses ||= inquiry.state === "done"
      const pauseMs = Math.min(isUrgent ? QUERY_DELAY_MS : MAX_PAUSE_MS, 50 * 2 ** Math.min(inquiry.failures, 16))
      const isDue = (at < records.length - MAX_UNQUERIED_SENDERS || nowMs >= inquiry.sinceMs + delayMs) &&
        nowMs >= inquiry.askedMs + pauseMs
      return inquiry.state === "open" && isDue && this.#pendingQueryCount < MAX_PENDING_QUERIES
        ? [this.#querySender(record, inquiry)]
        : []
    })
  }

  #querySender({ series, name, number, sworm, to }: KnownSender, inquiry: Inquiry): Effect.Effect<void> {
    inquiry.state = "asking"
    this.#pendingQueryCount++
    const query = { series, number, to: { sworm: this.#process.sworm, name: to } }
    return Effect.map(this.#post.call({ sworm, name }, IsDone, query, inquiry.failures > 1), (outcome) => {
      this.#pendingQueryCount--
      // An absent sender is done: a process with pending sends is never deleted, and never runs on a host without
      // durable names.
      const isDone = outcome._tag === "Replied" ? outcome.reply : outcome._tag !== "Unknown"
      inquiry.state = isDone ? "done" : "open"
      inquiry.askedMs = this.#process.nowMs()
      inquiry.failures++
      this.#hasUnappliedResponses ||= isDone
    })
  }

  get hasDoneSenders(): boolean {
    return this.#process.image.parts.ledger?.senders.some(this.#isDone) === true
  }

  readonly #isDone = (record: KnownSender): boolean => this.#inquiries.get(idOf(record))?.state === "done"

  /** Removes the senders that are done from the current image. */
  removeDoneSenders(): void {
    if (this.#hasUnappliedResponses) this.#process.image.changeLedger((ledger) => withoutRecords(ledger, this.#isDone))
    this.#hasUnappliedResponses = false
  }
}

/** Finds out which of its senders a receiver may forget: it asks each whose last send is some seconds old whether it is done. */
import { Effect } from "effect"
import { IsDone } from "../../messaging/calls/sendMessages.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import { type KnownSender, withoutRecords } from "../../protocol/rules/sends.ts"
import type { Post } from "./post.ts"

/** By then a sender in steady traffic has stored its receipt, and answers without a write. */
const ASK_AFTER_MS = 3000
/** With more records than this, which each snapshot contains, senders are asked sooner. */
const CROWDED = 100
const CROWDED_ASK_AFTER_MS = 500
/** The senders before this many latest ones are asked at once, so that a crowd finds room. */
const LATEST = 256
const MAX_PAUSE_MS = 60_000
/** Limit of questions of one receiver that wait for their answers. */
const MAX_ASKING = 512

interface Inquiry {
  readonly sinceMs: number
  failures: number
  askedMs: number
  state: "open" | "asking" | "done"
}

const ids = new WeakMap<KnownSender, string>()
const idOf = (record: KnownSender): string => {
  if (!ids.has(record)) ids.set(record, `${record.number} ${record.series} ${record.to}`)
  return ids.get(record)!
}

export class Senders {
  readonly #process: LocalProcess
  readonly #post: Post
  #inquiries = new Map<string, Inquiry>()
  #asking = 0
  /** Whether an answer may be missing from the present image. */
  #hasNews = false

  constructor(process: LocalProcess, post: Post) {
    this.#process = process
    this.#post = post
  }

  get #records(): ReadonlyArray<KnownSender> {
    return this.#process.image.stored?.image.ledger?.senders ?? []
  }

  get areFew(): boolean {
    return this.#records.length <= CROWDED
  }

  get isCrowded(): boolean {
    return this.#records.length > LATEST
  }

  /** Returns the questions that are due. `isUrgent`: the process waits for them to end. */
  due(isUrgent: boolean): ReadonlyArray<Effect.Effect<void>> {
    const nowMs = this.#process.nowMs()
    const records = this.#records
    const afterMs = isUrgent ? 0 : this.areFew ? ASK_AFTER_MS : CROWDED_ASK_AFTER_MS
    const before = this.#inquiries
    this.#inquiries = new Map()
    return records.flatMap((record, at) => {
      const inquiry = before.get(idOf(record)) ?? { sinceMs: nowMs, failures: 0, askedMs: -Infinity, state: "open" }
      this.#inquiries.set(idOf(record), inquiry)
      // a turn that has applied the answer may have been undone
      this.#hasNews ||= inquiry.state === "done"
      const pauseMs = Math.min(isUrgent ? ASK_AFTER_MS : MAX_PAUSE_MS, 50 * 2 ** Math.min(inquiry.failures, 16))
      const isDue = (at < records.length - LATEST || nowMs >= inquiry.sinceMs + afterMs) &&
        nowMs >= inquiry.askedMs + pauseMs
      return inquiry.state === "open" && isDue && this.#asking < MAX_ASKING ? [this.#ask(record, inquiry)] : []
    })
  }

  #ask({ series, name, number, sworm, to }: KnownSender, inquiry: Inquiry): Effect.Effect<void> {
    inquiry.state = "asking"
    this.#asking++
    const query = { series, number, to: { sworm: this.#process.sworm, name: to } }
    return Effect.map(this.#post.call({ sworm, name }, IsDone, query, inquiry.failures > 1), (reached) => {
      this.#asking--
      // a process with pending sends neither ends nor runs on a host without durable names
      const isDone = reached._tag === "Replied" ? reached.reply : reached._tag !== "Unknown"
      inquiry.state = isDone ? "done" : "open"
      inquiry.askedMs = this.#process.nowMs()
      inquiry.failures++
      this.#hasNews ||= isDone
    })
  }

  get hasAnswers(): boolean {
    return this.#process.image.parts.ledger?.senders.some(this.#isDone) === true
  }

  readonly #isDone = (record: KnownSender): boolean => this.#inquiries.get(idOf(record))?.state === "done"

  /** Removes the senders that are done from the present image. */
  applyAnswers(): void {
    if (this.#hasNews) this.#process.image.changeLedger((ledger) => withoutRecords(ledger, this.#isDone))
    this.#hasNews = false
  }
}

/**
 * Finds out which senders a receiver may forget. A few seconds after a sender's last send, the receiver queries whether
 * that sender has stored its receipt.
 */
import { Effect } from "effect"
import { IsDone } from "../../messaging/calls/storedSendMessages.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import { type KnownSender, withoutRecords } from "./rules.ts"
import type { SendRouter } from "./sendRouter.ts"

/**
 * How long a receiver waits before it asks whether a sender has stored its receipt. By then, a sender in steady traffic
 * has done so, and responds without a write.
 */
const QUERY_DELAY_MS = 3000
/**
 * If a receiver remembers more senders than this, it asks sooner whether it may forget them, since every snapshot
 * contains all remembered senders.
 */
const MANY_SENDERS = 100
const CROWDED_QUERY_DELAY_MS = 500
/**
 * A receiver immediately asks all senders except this many latest ones whether it may forget them, so that there is
 * room for new senders.
 */
const MAX_UNQUERIED_SENDERS = 256
const MAX_PAUSE_MS = 60_000
/** The maximum number of pending queries of one receiver. */
const MAX_PENDING_QUERIES = 512

/** The progress of asking one sender whether it has stored its receipt. */
interface SenderQueryState {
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

/**
 * Asks the senders that one receiver remembers whether they have stored their receipts, and forgets those that have.
 */
export class SenderCleanup {
  readonly #process: LocalProcess
  readonly #router: SendRouter
  #queryStates = new Map<string, SenderQueryState>()
  #pendingQueryCount = 0
  /**
   * Whether a sender has confirmed that it has stored its receipt, but may still be in the process's list of senders.
   */
  #hasUnappliedResponses = false

  constructor(process: LocalProcess, router: SendRouter) {
    this.#process = process
    this.#router = router
  }

  get #rememberedSenders(): ReadonlyArray<KnownSender> {
    return this.#process.image.stored?.image.ledger?.senders ?? []
  }

  get hasFewSenders(): boolean {
    return this.#rememberedSenders.length <= MANY_SENDERS
  }

  get hasTooManySenders(): boolean {
    return this.#rememberedSenders.length > MAX_UNQUERIED_SENDERS
  }

  /**
   * Returns the queries to senders that are due now. `isUrgent` means that the deletion of the process is waiting for
   * the responses.
   */
  due(isUrgent: boolean): ReadonlyArray<Effect.Effect<void>> {
    const nowMs = this.#process.nowMs()
    const records = this.#rememberedSenders
    const delayMs = isUrgent ? 0 : this.hasFewSenders ? QUERY_DELAY_MS : CROWDED_QUERY_DELAY_MS
    const previousQueryStates = this.#queryStates
    this.#queryStates = new Map()
    return records.flatMap((record, at) => {
      const queryState = previousQueryStates.get(idOf(record)) ??
        { sinceMs: nowMs, failures: 0, askedMs: -Infinity, state: "open" }
      this.#queryStates.set(idOf(record), queryState)
      // A sender that has confirmed is removed again if it is still listed, because the turn that removed it may have
      // been rolled back.
      this.#hasUnappliedResponses ||= queryState.state === "done"
      const pauseMs = Math.min(isUrgent ? QUERY_DELAY_MS : MAX_PAUSE_MS, 50 * 2 ** Math.min(queryState.failures, 16))
      const isDue = (at < records.length - MAX_UNQUERIED_SENDERS || nowMs >= queryState.sinceMs + delayMs) &&
        nowMs >= queryState.askedMs + pauseMs
      return queryState.state === "open" && isDue && this.#pendingQueryCount < MAX_PENDING_QUERIES
        ? [this.#querySender(record, queryState)]
        : []
    })
  }

  #querySender({ series, name, number, sworm, to }: KnownSender, queryState: SenderQueryState): Effect.Effect<void> {
    queryState.state = "asking"
    this.#pendingQueryCount++
    const query = {
      series,
      number,
      to: { sworm: this.#process.sworm, name: to },
      boundTo: this.#router.boundServerOf(this.#process)
    }
    return Effect.map(this.#router.call({ sworm, name }, IsDone, query, queryState.failures > 1), (outcome) => {
      this.#pendingQueryCount--
      // A sender that no longer exists can be forgotten, too: a process with pending sends is never deleted, and never
      // runs on a host that keeps its sworm in memory.
      const isDone = outcome._tag === "Replied" ? outcome.reply : outcome._tag !== "Unknown"
      queryState.state = isDone ? "done" : "open"
      queryState.askedMs = this.#process.nowMs()
      queryState.failures++
      this.#hasUnappliedResponses ||= isDone
    })
  }

  /** Whether a query is pending, or has had a response that isn't stored yet. */
  get hasAskedSenders(): boolean {
    return this.#pendingQueryCount > 0 || this.hasDoneSenders
  }

  get hasDoneSenders(): boolean {
    return this.#process.image.parts.ledger?.senders.some(this.#isDone) === true
  }

  readonly #isDone = (record: KnownSender): boolean => this.#queryStates.get(idOf(record))?.state === "done"

  /** Removes the senders that have stored their receipts from the process's in-memory list of senders. */
  removeDoneSenders(): void {
    if (this.#hasUnappliedResponses) this.#process.image.changeLedger((ledger) => withoutRecords(ledger, this.#isDone))
    this.#hasUnappliedResponses = false
  }
}

/**
 * Metrics of the calls that this node makes. A node may make a million calls per second, so the calls are counted in
 * plain numbers, which are published to the metrics periodically.
 */
import { type Context, Effect, Exit, Metric } from "effect"
import type { CallCounts, CallObserver } from "../../src/messaging/calls/callObservation.ts"
import type { Message } from "../../src/model/hosted/hostedSworm.ts"
import {
  CallError,
  InvalidInput,
  NameTaken,
  StartFailed,
  TooManyProcesses,
  Unavailable,
  Unregistered
} from "../../src/SwormError.ts"
import { addCount } from "../../src/util/addCount.ts"

const callsMetric = Metric.counter("sworm_calls", {
  description: "Calls that this node has made, by message and outcome",
  incremental: true
})

/**
 * Creates the histogram of a sworm's call durations. Its buckets range from 16 µs to 17 s in powers of four, because a
 * local call takes a microsecond and a remote call a millisecond. Each sworm has its own histogram, since
 * `withAttributes` would look up the series for every value.
 */
const durationsOf = (sworm: string): Metric.Histogram<number> =>
  Metric.histogram("sworm_call_seconds", {
    description: "How long calls take: one in 64 is measured",
    attributes: { sworm },
    boundaries: Metric.exponentialBoundaries({ start: 0.000016, factor: 4, count: 11 })
  })

/** The errors with which a call through `ensure` fails if its process can't be started. */
const START_ERRORS = [InvalidInput, NameTaken, StartFailed, TooManyProcesses, Unavailable, Unregistered]

const isStartError = (error: unknown): error is { readonly _tag: string } =>
  START_ERRORS.some((reason) => error instanceof reason)

const outcomeOf = (exit: Exit.Failure<unknown, unknown>): string => {
  const reason = exit.cause.reasons[0]
  if (reason?._tag !== "Fail") return reason?._tag === "Interrupt" ? "Interrupted" : "Died"
  const { error } = reason
  if (error instanceof CallError) return error.code
  // An error that the message's schema declares is a regular response, not a failure.
  return isStartError(error) ? error._tag : "Declared"
}

/**
 * The outcomes of calls that don't count as failures, because the program or its caller causes them even in a healthy
 * cluster.
 */
const EXPECTED_OUTCOMES: ReadonlySet<string> = new Set([
  "Declared",
  "Interrupted",
  "Forbidden",
  "KeyReused",
  "InvalidInput",
  "NameTaken",
  "NotRegistered",
  "Unregistered"
])

/** The hidden messages that a web server sends to a room by itself, and not for a request of a client. */
const ROOM_BACKGROUND_TAGS: ReadonlySet<string> = new Set(["~Claim", "~Feed", "~Name", "~Owner"])

/**
 * Whether a message belongs to the program. Sworm retries the internal calls that deliver sends, and has a separate
 * report for a send that stays pending. The background calls to rooms are repeated, and fail whenever a room stops.
 */
const isProgramMessage = ({ isStoredSendsMessage, tag }: Message): boolean =>
  isStoredSendsMessage !== true && !ROOM_BACKGROUND_TAGS.has(tag)

/** Whether the call's handler has died. The process's node records such a failure itself. */
const hasHandlerDied = ({ cause: { reasons: [reason] } }: Exit.Failure<unknown, unknown>): boolean =>
  reason?._tag === "Fail" && reason.error instanceof CallError && reason.error.code === "Crashed" &&
  reason.error.mayHaveRun

type MessageLabels = Readonly<Record<"sworm" | "type" | "message", string>>

/** The numbers of calls and failures of one message since the node started. */
export interface MessageTotals extends MessageLabels {
  readonly calls: number
  readonly failures: number
  /** The outcome of the latest failure. */
  readonly lastFailure: string
}

class MessageCounts implements CallCounts {
  answered = 0
  readonly took: CallCounts["took"]
  readonly #labels: MessageLabels
  readonly #recordFailure: () => void
  /** The number of calls for each outcome other than success. */
  readonly #outcomes = new Map<string, number>()
  readonly #publishedTotals = new Map<string, number>()
  #failures = 0
  #lastFailure = ""

  constructor(labels: MessageLabels, recordDuration: CallCounts["took"], recordFailure: () => void) {
    this.#labels = labels
    this.took = recordDuration
    this.#recordFailure = recordFailure
  }

  readonly failed = (exit: Exit.Failure<unknown, unknown>): void => {
    const outcome = outcomeOf(exit)
    addCount(this.#outcomes, outcome, 1)
    if (EXPECTED_OUTCOMES.has(outcome)) return
    this.#failures++
    this.#lastFailure = outcome
    if (!hasHandlerDied(exit)) this.#recordFailure()
  }

  get totals(): MessageTotals {
    const calls = [...this.#outcomes.values()].reduce((sum, count) => sum + count, this.answered)
    return { ...this.#labels, calls, failures: this.#failures, lastFailure: this.#lastFailure }
  }

  /** Publishes what was counted since the last flush. */
  flush(context: Context.Context<never>): void {
    for (const [outcome, total] of [...this.#outcomes, ["answered", this.answered] as const]) {
      const count = total - (this.#publishedTotals.get(outcome) ?? 0)
      if (count > 0) Metric.withAttributes(callsMetric, { ...this.#labels, outcome }).updateUnsafe(count, context)
      this.#publishedTotals.set(outcome, total)
    }
  }
}

/** Adds a failed call to the measurements that the dashboard shows. */
type FailureRecorder = (sworm: string, message: Message) => void

/** Counts the calls that this node makes, by message and outcome. */
export class CallCounter implements CallObserver {
  /** The context in which the metrics are updated. While it is undefined, calls are counted but not published. */
  context: Context.Context<never> | undefined
  readonly #countsByMessage = new Map<Message, MessageCounts>()
  readonly #recordFailure: FailureRecorder | undefined

  constructor(recordFailure?: FailureRecorder) {
    this.#recordFailure = recordFailure
  }

  readonly countsOf = (sworm: string, message: Message): CallCounts => {
    const existingCounts = this.#countsByMessage.get(message)
    if (existingCounts !== undefined) return existingCounts
    const durations = durationsOf(sworm)
    const recordDuration = (ms: number): void => this.context && durations.updateUnsafe(ms / 1000, this.context)
    const recordFailure = (): void => isProgramMessage(message) ? this.#recordFailure?.(sworm, message) : undefined
    const counts = new MessageCounts({ sworm, type: message.type, message: message.tag }, recordDuration, recordFailure)
    this.#countsByMessage.set(message, counts)
    return counts
  }

  /** The totals of the program's messages, in the order of their first use. */
  get totals(): ReadonlyArray<MessageTotals> {
    return [...this.#countsByMessage].flatMap(([message, { totals }]) => isProgramMessage(message) ? [totals] : [])
  }

  readonly flush: Effect.Effect<void> = Effect.sync(() => {
    if (this.context === undefined) return
    for (const counts of this.#countsByMessage.values()) counts.flush(this.context)
  })
}

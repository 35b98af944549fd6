/**
 * Metrics of the calls that this node makes. They are counted in plain numbers and published to the metrics
 * periodically, since there may be a million per second.
 */
import { type Context, Effect, Exit, Metric } from "effect"
import type { CallCounts, CallObserver } from "../../src/messaging/calls/observing.ts"
import type { Message } from "../../src/model/hosted/hosted.ts"
import {
  CallError,
  Forbidden,
  InvalidInput,
  KeyReused,
  NameTaken,
  Overloaded,
  StartFailed,
  TooManyProcesses,
  Unavailable,
  Unregistered
} from "../../src/SwormError.ts"
import { addCount } from "../../src/util/addCount.ts"

const calls = Metric.counter("sworm_calls", {
  description: "Calls that this node has made, by message and outcome",
  incremental: true
})

/**
 * From 16 µs to 17 s in powers of four: a local call takes a microsecond, one over the network a thousand times that.
 * Each sworm has its own histogram, since `withAttributes` would look it up with each value.
 */
const durationsOf = (sworm: string): Metric.Histogram<number> =>
  Metric.histogram("sworm_call_seconds", {
    description: "How long calls take: one in 64 is measured",
    attributes: { sworm },
    boundaries: Metric.exponentialBoundaries({ start: 0.000016, factor: 4, count: 11 })
  })

/** Errors of a call by `ensure` whose process could not be started. */
const NOT_STARTED = [InvalidInput, NameTaken, StartFailed, TooManyProcesses, Unavailable, Unregistered]

const isNotStarted = (error: unknown): error is { readonly _tag: string } =>
  NOT_STARTED.some((reason) => error instanceof reason)

const outcomeOf = (exit: Exit.Failure<unknown, unknown>): string => {
  const reason = exit.cause.reasons[0]
  if (reason?._tag !== "Fail") return reason?._tag === "Interrupt" ? "Interrupted" : "Died"
  const { error } = reason
  if (error instanceof Overloaded) return "Overloaded"
  if (error instanceof Forbidden) return "Forbidden"
  if (error instanceof KeyReused) return "KeyReused"
  if (error instanceof CallError) return error.reason
  // an error that the message declares is a regular response
  return isNotStarted(error) ? error._tag : "Declared"
}

/** Outcomes that a healthy cluster has, too: the program or its caller has decided them. */
const REGULAR: ReadonlySet<string> = new Set([
  "Declared",
  "Interrupted",
  "Forbidden",
  "KeyReused",
  "InvalidInput",
  "NameTaken",
  "NotRegistered",
  "Unregistered"
])

type MessageLabels = Readonly<Record<"sworm" | "type" | "message", string>>

/** The calls with one message since the start of the node. */
export interface MessageTotals extends MessageLabels {
  readonly calls: number
  readonly failures: number
  /** The outcome of the latest failure. */
  readonly lastFailure: string
}

class Counts implements CallCounts {
  answered = 0
  readonly took: CallCounts["took"]
  readonly #labels: MessageLabels
  /** The totals of the other outcomes. */
  readonly #outcomes = new Map<string, number>()
  readonly #published = new Map<string, number>()
  #failures = 0
  #lastFailure = ""

  constructor(labels: MessageLabels, took: CallCounts["took"]) {
    this.#labels = labels
    this.took = took
  }

  readonly failed = (exit: Exit.Failure<unknown, unknown>): void => {
    const outcome = outcomeOf(exit)
    addCount(this.#outcomes, outcome, 1)
    if (REGULAR.has(outcome)) return
    this.#failures++
    this.#lastFailure = outcome
  }

  get totals(): MessageTotals {
    const calls = [...this.#outcomes.values()].reduce((sum, count) => sum + count, this.answered)
    return { ...this.#labels, calls, failures: this.#failures, lastFailure: this.#lastFailure }
  }

  /** Publishes what was counted since the last flush. */
  flush(context: Context.Context<never>): void {
    for (const [outcome, total] of [...this.#outcomes, ["answered", this.answered] as const]) {
      const count = total - (this.#published.get(outcome) ?? 0)
      if (count > 0) Metric.withAttributes(calls, { ...this.#labels, outcome }).updateUnsafe(count, context)
      this.#published.set(outcome, total)
    }
  }
}

export class CallCounter implements CallObserver {
  /** The context of the metrics; without one, calls are only counted. */
  context: Context.Context<never> | undefined
  readonly #counts = new Map<Message, Counts>()

  readonly countsOf = (sworm: string, message: Message): CallCounts => {
    const known = this.#counts.get(message)
    if (known !== undefined) return known
    const durations = durationsOf(sworm)
    const took = (ms: number): void => this.context && durations.updateUnsafe(ms / 1000, this.context)
    const counts = new Counts({ sworm, type: message.type, message: message.tag }, took)
    this.#counts.set(message, counts)
    return counts
  }

  /**
   * The program's messages, in the order in which they were first used. The internal calls of sends are left out: Sworm retries
   * them, and reports a send that stays pending.
   */
  get totals(): ReadonlyArray<MessageTotals> {
    return [...this.#counts].flatMap(([{ isOfSends }, { totals }]) => isOfSends === true ? [] : [totals])
  }

  readonly flush: Effect.Effect<void> = Effect.sync(() => {
    if (this.context === undefined) return
    for (const counts of this.#counts.values()) counts.flush(this.context)
  })
}

/**
 * Metrics of the calls that this node makes. They are counted in plain numbers and published to the metrics
 * periodically, since there may be a million per second.
 */
import { Context, Effect, Exit, Metric } from "effect"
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

class Counts implements CallCounts {
  answered = 0
  readonly #labels: Readonly<Record<string, string>>
  readonly #durations: Metric.Histogram<number>
  readonly #failures = new Map<string, number>()
  readonly #context: Context.Context<never>

  constructor(sworm: string, { tag, type }: Message, context: Context.Context<never>) {
    this.#labels = { sworm, type, message: tag }
    this.#durations = durationsOf(sworm)
    this.#context = context
  }

  readonly failed = (exit: Exit.Failure<unknown, unknown>): void => {
    const outcome = outcomeOf(exit)
    this.#failures.set(outcome, (this.#failures.get(outcome) ?? 0) + 1)
  }

  readonly took = (ms: number): void => this.#durations.updateUnsafe(ms / 1000, this.#context)

  /** Publishes what was counted since the last flush. */
  flush(): void {
    const outcomes: Array<readonly [string, number]> = [...this.#failures]
    if (this.answered > 0) outcomes.push(["answered", this.answered])
    this.answered = 0
    this.#failures.clear()
    for (const [outcome, count] of outcomes) {
      Metric.withAttributes(calls, { ...this.#labels, outcome }).updateUnsafe(count, this.#context)
    }
  }
}

export class CallCounter implements CallObserver {
  readonly #counts = new Map<Message, Counts>()
  readonly #context: Context.Context<never>

  constructor(context: Context.Context<never>) {
    this.#context = context
  }

  readonly countsOf = (sworm: string, message: Message): CallCounts => {
    const counts = this.#counts.get(message) ?? new Counts(sworm, message, this.#context)
    this.#counts.set(message, counts)
    return counts
  }

  readonly flush: Effect.Effect<void> = Effect.sync(() => {
    for (const counts of this.#counts.values()) counts.flush()
  })
}

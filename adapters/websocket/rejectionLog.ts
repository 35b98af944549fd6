/**
 * Counts and logs rejected connections and frames. Each cause is logged once per hour, rather than with each retry of
 * the other node.
 */
import { type Context, Effect, Metric } from "effect"
import { warn, withSuppressedCount } from "../../src/util/log.ts"
import { RateLimit } from "../../src/util/time/rateLimit.ts"

const KIND_LOG_INTERVAL_MS = 5000
const CAUSE_LOG_INTERVAL_MS = 60 * 60 * 1000

const rejectedCounter = Metric.counter("sworm_transport_rejected", {
  description: "Connections and frames refused because the other side broke the protocol or did not prove itself"
})

export type RejectionKind = "handshake" | "frame" | "connection"

export class RejectionLog {
  readonly #context: Context.Context<never>
  /**
   * Limits the rate of log lines for each kind of rejection. The limit for each message is not enough, because
   * unauthenticated peers can cause any number of different messages.
   */
  readonly #limitByKind = new RateLimit(KIND_LOG_INTERVAL_MS, () => performance.now())
  readonly #limitByCause = new RateLimit(CAUSE_LOG_INTERVAL_MS, () => performance.now())
  /** The number of lines of each kind that were suppressed since the last logged line. */
  readonly #suppressedLines: Record<RejectionKind, number> = { handshake: 0, frame: 0, connection: 0 }

  constructor(context: Context.Context<never>) {
    this.#context = context
  }

  record(kind: RejectionKind, text: string): void {
    const countRejection = Metric.update(Metric.withAttributes(rejectedCounter, { kind }), 1)
    const suppressedLines = this.#suppressedLines[kind]
    const isDue = this.#isDue(kind, text)
    this.#suppressedLines[kind] = isDue ? 0 : suppressedLines + 1
    Effect.runForkWith(this.#context)(
      isDue ? Effect.andThen(countRejection, warn(withSuppressedCount(text, suppressedLines))) : countRejection
    )
  }

  #isDue(kind: RejectionKind, text: string): boolean {
    return this.#limitByCause.isDue(text) && this.#limitByKind.take(kind) && this.#limitByCause.take(text)
  }
}

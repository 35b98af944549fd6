/** The calls of the demo. Each has a number, and is repeated with the same number while its outcome is unknown. */
import { type Cause, Effect, Exit } from "effect"
import process from "node:process"
import { SwormError } from "@sworm/sworm"

/** Data by which a process counts a repeated call once. */
export interface CallNumber {
  readonly call: number
  /** All calls with lower numbers are answered, and won't be repeated. */
  readonly settled: number
}

/**
 * How often a rejected call is retried. The pauses add up to about 30 seconds, like the timeout of a call, because a busy
 * process can stay overloaded until the cluster has noticed that a node was killed.
 */
const RETRIES = 11

export class Calls {
  readonly #repeats: number
  /** Pending calls; numbers rise, so the lowest is first. */
  readonly #open = new Set<number>()
  #last = 0
  repeated = 0
  failed = 0

  /** Maximum number of repetitions of a call with an unknown outcome, each with the client's full timeout. */
  constructor(repeats: number) {
    this.#repeats = repeats
  }

  /** Makes a call until it is answered, or has certainly failed, or was repeated too often, which counts as failed. */
  make<E>(request: (number: CallNumber) => Effect.Effect<unknown, E>): Effect.Effect<void> {
    return Effect.suspend(() => {
      const call = ++this.#last
      this.#open.add(call)
      const attempt = (left: number): Effect.Effect<unknown, E> =>
        Effect.catchIf(
          SwormError.retrySafely(Effect.suspend(() => request({ call, settled: this.#settled })), { times: RETRIES }),
          (error) => left > 0 && isUnknown(error),
          () => {
            this.repeated++
            return attempt(left - 1)
          }
        )
      return Effect.map(Effect.exit(attempt(this.#repeats)), (exit) => {
        this.#open.delete(call)
        if (Exit.isFailure(exit)) this.#fail(exit.cause)
      })
    })
  }

  get #settled(): number {
    for (const call of this.#open) return call
    return this.#last + 1
  }

  #fail(cause: Cause.Cause<unknown>): void {
    this.failed++
    if (this.failed > 3) return
    const reason = cause.reasons[0]
    process.stderr.write(`A call failed: ${String(reason?._tag === "Fail" ? reason.error : cause)}\n`)
  }
}

/** The call may have been executed. */
export const isUnknown = (error: unknown): boolean =>
  error instanceof SwormError.CallError && ["OutcomeUnknown", "Timeout", "StoreUnavailable"].includes(error.code)

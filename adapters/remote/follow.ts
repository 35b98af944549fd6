/**
 * Follows a view over connections that break. Each opening of its stream begins with the whole value, and is admitted with
 * the headers of that moment. Frames are applied as they arrive, whatever the reader's pace.
 */
import { Clock, Effect, type Schema } from "effect"
import { CallError } from "../../src/SwormError.ts"
import { steadyMs } from "../../src/util/clocks.ts"
import { applyFrame, type ViewFrame } from "../../src/model/schemas/viewFrame.ts"
import { Unreachable } from "./errors.ts"
import type { ClientLink } from "./link.ts"
import { waitMs } from "./requests.ts"
import type { SendMessage } from "./sending.ts"

/** Receives what happens to a followed view. */
export interface ViewFollower {
  readonly everyMs: number
  /** Takes an encoded value. If it fails, the following ends with that. */
  readonly onValue: (value: Schema.Json) => Effect.Effect<void, unknown>
  /** Takes an error after which the stream is opened again. A follower that has this also waits for its first value. */
  readonly onBreak?: ((error: unknown) => void) | undefined
}

/** A view executes nothing, so its message omits the advice about retrying a call. */
class ViewUnreachable extends Unreachable {
  override get message(): string {
    return `The view of "${this.name}" got no answer: ${this.detail}`
  }
}

const reasonOf = (error: unknown): string | undefined =>
  error instanceof Unreachable ? error._tag : error instanceof CallError ? error.reason : undefined

/** Reasons that pass with time. `Stopped` also comes from a server whose node leaves. */
const PASSING: ReadonlyArray<string | undefined> = [
  "Unreachable",
  "Timeout",
  "OutcomeUnknown",
  "MailboxFull",
  "Stopped"
]
/** Reasons that a server may give while it starts, or while it is of an earlier deployment. */
const STARTING: ReadonlyArray<string | undefined> = ["NotRegistered", "UnknownMessage"]

/** Follows until an error that is no matter of time. */
export const followView = (
  { closed, connectMs }: ClientLink,
  send: SendMessage,
  name: string,
  { everyMs, onBreak, onValue }: ViewFollower
): Effect.Effect<never, unknown> =>
  Effect.gen(function* () {
    const nowMs = steadyMs(yield* Clock.Clock)
    let hadValue = false
    /** The error that has ended the last stream with a value. */
    let broke: unknown
    /** Limits the attempts after errors that may or may not pass. */
    let untilMs: number | undefined
    for (let failures = 0;; failures++) {
      let value: Schema.Json | undefined
      const take = (frames: ReadonlyArray<unknown>): Effect.Effect<void, unknown> => {
        for (const frame of frames) value = applyFrame(value, frame as ViewFrame)
        return onValue(value!)
      }
      const error = yield* Effect.match(send(name, { everyMs, ...onBreak && { whileReachable: true } }, take), {
        // A server that shuts down ends all streams with one error, which has no name.
        onFailure: (error) =>
          error instanceof Unreachable
            ? new ViewUnreachable({ name, mayHaveRun: error.mayHaveRun, detail: error.detail })
            : error,
        onSuccess: () => new ViewUnreachable({ name, mayHaveRun: true, detail: "the server has ended the stream" })
      })
      const reason = reasonOf(error)
      if (reason === "Encoding") return yield* Effect.fail(error)
      if (value !== undefined) {
        // also after a refusal: it may be of a token that the page has renewed since
        hadValue = true
        broke = error
        failures = 0
        untilMs = undefined
      } else if (reason === "NotRegistered" && reasonOf(broke) === "Stopped") {
        // the process has ended
        return yield* Effect.fail(broke)
      } else if (!PASSING.includes(reason) || !hadValue && onBreak === undefined) {
        const mayPass = hadValue ? STARTING.includes(reason) : error instanceof Unreachable && error.mayHaveRun
        if (!mayPass || nowMs() > (untilMs ??= nowMs() + connectMs)) return yield* Effect.fail(error)
      }
      onBreak?.(error)
      yield* Effect.raceFirst(Effect.sleep(waitMs(failures)), closed)
    }
  })

/**
 * Follows a view across broken connections. Each time the view's stream is opened, it begins with the whole value, and
 * is authorized with the current headers. Frames are applied as they arrive, regardless of the reader's pace.
 */
import { Effect, type Schema } from "effect"
import { CallError } from "../../src/SwormError.ts"
import { applyFrame, type ViewFrame } from "../../src/model/schemas/viewFrame.ts"
import type { ClientLink } from "./clientLink.ts"
import { Unreachable } from "./errors.ts"
import type { SubscriptionAttempt } from "./requests.ts"
import type { SendMessage } from "./sender.ts"
import { keepSubscribed, type StreamSubscriber } from "./subscription.ts"

/** The callbacks that receive the values and errors of a followed view. */
export interface ViewFollower {
  readonly everyMs: number
  /** Receives an encoded value. If this effect fails, the subscription ends with that error. */
  readonly onValue: (value: Schema.Json) => Effect.Effect<void, unknown>
  /**
   * Receives each error after which the stream is reopened. With this callback, transient errors are retried even
   * before the first value has arrived.
   */
  readonly onBreak?: StreamSubscriber["onBreak"]
}

/**
 * The `Unreachable` error of a view. Its message omits the advice about retrying a call, because following a view
 * executes nothing.
 */
class ViewUnreachable extends Unreachable {
  override get message(): string {
    return `The view of "${this.name}" got no answer: ${this.detail}`
  }
}

const codeOf = (error: unknown): string | undefined =>
  error instanceof Unreachable ? error._tag : error instanceof CallError ? error.code : undefined

/**
 * The codes of the errors after which a view is reopened. `Stopped` is among them, because a server also
 * sends it when its node shuts down.
 */
const TRANSIENT_CODES: ReadonlyArray<string | undefined> = [
  "Unreachable",
  "Timeout",
  "StoreUnavailable",
  "StateUnreachable",
  "OutcomeUnknown",
  "MailboxFull",
  "Overloaded",
  "Stopped"
]
/**
 * The codes of the errors that a server may send while it starts, or while it still runs an earlier
 * deployment.
 */
const STARTUP_CODES: ReadonlyArray<string | undefined> = ["NotRegistered", "UnknownMessage", "Forbidden"]

/** Whether the result of a live query has exceeded `maxBytes`. The error has no code of its own. */
const mayShrink = ({ detail }: CallError): boolean => detail.endsWith("(maxBytes)")

/** Follows a view, and reopens its stream after transient errors. Fails with the first permanent error. */
export const followView = (
  link: ClientLink,
  send: SendMessage,
  name: string,
  { everyMs, onBreak, onValue }: ViewFollower
): Effect.Effect<never, unknown> =>
  Effect.suspend(() => {
    const { connectMs, nowMs } = link
    const isStore = onBreak !== undefined
    let hadValue = false
    /** The error that ended the last stream that delivered a value. */
    let lastStreamError: unknown
    /** The deadline for retries after errors that may or may not be transient. */
    let deadlineMs: number | undefined

    const read = Effect.fnUntraced(function* (subscription: SubscriptionAttempt) {
      let value: Schema.Json | undefined
      const onFrames = (frames: ReadonlyArray<unknown>): Effect.Effect<void, unknown> => {
        for (const frame of frames) value = applyFrame(value, frame as ViewFrame)
        hadValue = subscription.isLive = true
        deadlineMs = lastStreamError = undefined
        return onValue(value!)
      }
      const payload = { everyMs, ...isStore && { whileReachable: true } }
      const error = yield* Effect.match(send(name, payload, onFrames, { subscription }), {
        // The error is rebuilt with the process's name, because a server that shuts down ends all streams with the same
        // error, which has no name.
        onFailure: (error) =>
          error instanceof Unreachable
            ? new ViewUnreachable({ name, mayHaveRun: error.mayHaveRun, detail: error.detail })
            : error,
        onSuccess: () => new ViewUnreachable({ name, mayHaveRun: true, detail: "the server has ended the stream" })
      })
      if (subscription.isLive) return lastStreamError = error
      // A process that has stopped and is no longer registered was deleted, so the view fails with the earlier error.
      const isDeleted = codeOf(error) === "NotRegistered" && codeOf(lastStreamError) === "Stopped"
      return isDeleted ? yield* Effect.fail(lastStreamError) : error
    })

    const isTransient = (error: unknown): boolean => {
      const code = codeOf(error)
      if (TRANSIENT_CODES.includes(code) && (hadValue || isStore)) return true
      const mayBeTransient = hadValue ? STARTUP_CODES.includes(code) : error instanceof Unreachable && error.mayHaveRun
      return mayBeTransient && nowMs() <= (deadlineMs ??= nowMs() + connectMs)
    }

    return keepSubscribed(link, { name, isStore, read, isTransient, mayShrink, onBreak })
  })

/** The errors that occur between a web client and the cluster. Errors from inside the cluster are `CallError`s. */
import { Schema } from "effect"
import { withMayHaveRun } from "../../src/protocol/rules/mayHaveRun.ts"
import { type ErrorClass, TaggedError } from "../../src/util/effect/taggedError.ts"

export { type ErrorClass, TaggedError }

const UnreachableBase: ErrorClass<
  Unreachable,
  "Unreachable",
  {
    readonly name: typeof Schema.String
    readonly mayHaveRun: typeof Schema.Boolean
    readonly detail: typeof Schema.String
  }
> = TaggedError<Unreachable>()("Unreachable", {
  name: Schema.String,
  mayHaveRun: Schema.Boolean,
  detail: Schema.String
})

/**
 * The server did not respond. If `mayHaveRun` is `false`, the call never started. Otherwise its outcome is unknown.
 * Read-only messages and messages with a `primaryKey` are retried automatically before they fail with this error.
 *
 * With `mayHaveRun: false`, the client reached no server within `connectTimeout`, or Sworm rejected the request.
 * `Remote.retrySafely` and `Remote.isRetryable` treat that error as safe to retry, unless you have closed the client or
 * its user has changed. With `true`, the connection broke or a proxy responded.
 */
export class Unreachable extends UnreachableBase {
  /** Returns this error for a call that may have run. @internal */
  [withMayHaveRun](): Unreachable {
    return new Unreachable({ name: this.name, mayHaveRun: true, detail: this.detail })
  }

  override get message(): string {
    const { detail, mayHaveRun, name } = this
    const hint = mayHaveRun ? "It may have been executed: check before you repeat it" : "It was not executed"
    return `Call to "${name}" got no answer: ${detail}. ${hint}`
  }
}

const NotAllowedBase: ErrorClass<
  NotAllowed,
  "NotAllowed",
  { readonly name: typeof Schema.String; readonly tag: typeof Schema.String }
> = TaggedError<NotAllowed>()("NotAllowed", { name: Schema.String, tag: Schema.String })

/** The server's `allow` function rejected the call, or revoked access to an open stream. */
export class NotAllowed extends NotAllowedBase {
  override get message(): string {
    return `The server does not allow "${this.tag}" to "${this.name}"`
  }
}

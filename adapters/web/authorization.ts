/**
 * Runs `allow` before each call, and regularly while a stream is open. If `allow` fails or times out, the call is
 * rejected.
 */
import { Cause, type Duration, Effect, Exit } from "effect"
import type { Headers } from "effect/http"
import { encodedRejection, LOGIN_CHECK_FAILED } from "../remote/frames.ts"
import { IGNORED_COOKIES_HEADER } from "./httpHelpers.ts"

/** A remote client's call, which `allow` receives. */
export interface RemoteCall {
  /**
   * The encoded name of the process. For a listing, `allow` is called first with the prefix, and then with each listed
   * name.
   */
  readonly name: string
  /** The tag of the message, the name of the view, `"create"`, `"list"`, or a room's `"join"`, `"presence"` or `"leave"`. */
  readonly tag: string
  readonly headers: Headers.Headers
}

/**
 * Decides whether a web client may make a call. With `false`, the call fails with `NotAllowed`.
 *
 * Return `false` for an invalid login, and fail only if the function can't decide, as during a restart of your
 * database. Both deny access, but after a failure, stores keep asking.
 *
 * If `allow` fails or the middleware of a room's `join` dies, the error is `NotAllowed` or `Crashed`. A live store
 * becomes `"ended"` after `connectTimeout`, and a new store immediately, but both keep retrying. The streams of
 * `follow` and `Remote.connect` fail when a store would end.
 */
export type Allow = (call: RemoteCall) => Effect.Effect<boolean>

/** The user's `allow` function, and the logger for its failures. */
export interface AllowRules {
  readonly allow: Allow
  /** Logs a warning with the annotations of a process. */
  readonly warnAbout: (name: string, text: string) => Effect.Effect<void>
  /** Like `warnAbout`, but with a rate limit, because all stores keep asking while `allow` fails. */
  readonly warnOfAllow: (name: string, text: string) => void
}

/** How long `allow` may take. Later calls on the same connection to the same process wait during this time. */
const ALLOW_TIMEOUT_MS = 30_000

const TIMED_OUT = Symbol("late")
const allowTimeout = { duration: ALLOW_TIMEOUT_MS, orElse: () => Effect.succeed(TIMED_OUT) }

const IGNORED_COOKIES_WARNING =
  "allow has denied a call without seeing the cookies of its WebSocket, since the client was " +
  "not told its user. If your login uses a cookie, give Remote.client the option user"

const mayNeedCookies = ({ headers }: RemoteCall): boolean =>
  headers[IGNORED_COOKIES_HEADER] !== undefined && headers["authorization"] === undefined

/** Returns the decision of `allow`, or `undefined` if it has failed. Fails with an encoded error if `allow` times out. */
const decide = ({ allow, warnOfAllow }: AllowRules, call: RemoteCall): Effect.Effect<boolean | undefined, object> => {
  const { name, tag } = call
  const decision = Effect.suspend((): Effect.Effect<boolean | symbol> => {
    const result = allow(call)
    // The timeout is skipped if `allow` has returned a finished result, which is the usual case.
    return Exit.isExit(result) ? result : Effect.timeoutOrElse(result, allowTimeout)
  })
  const warnOfFailure = (reason: string) =>
    Effect.sync(() => warnOfAllow(name, `allow failed for "${tag}" to "${name}", so it is refused: ${reason}`))
  return Effect.matchCauseEffect(decision, {
    onFailure: (cause) => Effect.as(warnOfFailure(Cause.pretty(cause)), undefined),
    onSuccess: (result) => {
      if (!result && mayNeedCookies(call)) warnOfAllow(name, IGNORED_COOKIES_WARNING)
      return result !== TIMED_OUT ? Effect.succeed(Boolean(result)) : Effect.andThen(
        warnOfFailure(`no answer within ${ALLOW_TIMEOUT_MS} ms`),
        Effect.fail(encodedRejection(name, "MailboxFull", "the server could not check the caller's rights in time"))
      )
    }
  })
}

/** Whether `allow` accepts the call. Fails with an encoded error if `allow` times out. */
export const isAllowed = (rules: AllowRules, call: RemoteCall): Effect.Effect<boolean, object> =>
  Effect.map(decide(rules, call), Boolean)

/** Fails with an encoded error unless `allow` accepts the call. */
export const requireAllowed = (rules: AllowRules, call: RemoteCall): Effect.Effect<void, object> =>
  Effect.flatMap(
    decide(rules, call),
    (isAccepted) =>
      isAccepted ? Effect.void : Effect.fail({
        _tag: "NotAllowed",
        name: call.name,
        tag: call.tag,
        ...isAccepted === undefined && { [LOGIN_CHECK_FAILED]: true }
      })
  )

/** Sets `mayHaveRun` on an encoded error that ends a stream, because the stream has already begun. */
export const markAsMayHaveRun = (error: object): object =>
  "mayHaveRun" in error ? { ...error, mayHaveRun: true } : error

/** Runs `allow` at an interval, and fails with an encoded error once `allow` no longer accepts the call. */
export const failWhenRevoked = (
  rules: AllowRules,
  call: RemoteCall,
  interval: Duration.Duration
): Effect.Effect<never, object> =>
  // The effect that calls `allow` is built only when the interval has passed, so that an idle stream doesn't hold that
  // effect's closures in memory.
  Effect.flatMap(Effect.sleep(interval), () =>
    Effect.andThen(
      Effect.mapError(requireAllowed(rules, call), markAsMayHaveRun),
      failWhenRevoked(rules, call, interval)
    ))

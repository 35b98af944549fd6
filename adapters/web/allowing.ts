/** Asks `allow`: before each call, and again while a stream is read. Whatever goes wrong with it refuses the call. */
import { Cause, type Duration, Effect, Exit } from "effect"
import type { Headers } from "effect/http"
import { refusedRequest } from "../remote/frames.ts"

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

/** Decides whether a web client may make a call. With `false`, the call fails with `NotAllowed`. */
export type Allow = (call: RemoteCall) => Effect.Effect<boolean>

export interface AllowRules {
  readonly allow: Allow
  /** Logs a warning with the annotations of a process. */
  readonly warnAbout: (name: string, text: string) => Effect.Effect<void>
}

/** How long `allow` may take. Later calls of the connection to the same name wait for it. */
const ALLOW_TIMEOUT_MS = 30_000

const LATE = Symbol("late")
const whenLate = { duration: ALLOW_TIMEOUT_MS, orElse: () => Effect.succeed(LATE) }

/** Returns what `allow` says. Fails with an encoded error if it says nothing in time. */
export const isAllowed = ({ allow, warnAbout }: AllowRules, call: RemoteCall): Effect.Effect<boolean, object> => {
  const { name, tag } = call
  const asked = Effect.suspend((): Effect.Effect<boolean | symbol> => {
    const answer = allow(call)
    // most answers are known at once, and need no timer
    return Exit.isExit(answer) ? answer : Effect.timeoutOrElse(answer, whenLate)
  })
  const warnOf = (why: string) => warnAbout(name, `allow failed for "${tag}" to "${name}", so it is refused: ${why}`)
  return Effect.matchCauseEffect(asked, {
    onFailure: (cause) => Effect.as(warnOf(Cause.pretty(cause)), false),
    onSuccess: (answer) =>
      answer !== LATE ? Effect.succeed(answer as boolean) : Effect.andThen(
        warnOf(`no answer within ${ALLOW_TIMEOUT_MS} ms`),
        Effect.fail(refusedRequest(name, "MailboxFull", "the server could not check the caller's rights in time"))
      )
  })
}

/** Fails with an encoded error unless `allow` agrees. */
export const requireAllowed = (rules: AllowRules, call: RemoteCall): Effect.Effect<void, object> =>
  Effect.flatMap(
    isAllowed(rules, call),
    (is) => is ? Effect.void : Effect.fail({ _tag: "NotAllowed", name: call.name, tag: call.tag })
  )

export const ofBegunStream = (error: object): object => "mayHaveRun" in error ? { ...error, mayHaveRun: true } : error

/** Fails with an encoded error once `allow` no longer agrees. */
export const withdrawal = (
  rules: AllowRules,
  call: RemoteCall,
  every: Duration.Duration
): Effect.Effect<never, object> =>
  // The check is built when it is due, so that a waiting stream doesn't keep its closures.
  Effect.flatMap(Effect.sleep(every), () =>
    Effect.andThen(Effect.mapError(requireAllowed(rules, call), ofBegunStream), withdrawal(rules, call, every)))

/** Waits for conditions. */
import { Effect } from "effect"
import { deepStrictEqual } from "node:assert"
import { inspect, isDeepStrictEqual } from "node:util"

const POLL_MS = 15

/** Timeout of a test with OS processes. Each of its waits has a limit of its own, which ends it earlier. */
export const timeout_ms = 300_000

export class NeverCame extends Error {
  readonly _tag = "NeverCame"
}

/**
 * Polls until the result is neither `undefined` nor `false`, and returns it. Fails after the time limit with the name
 * of the condition.
 */
export const waitUntil = <A, E = never, R = never>(
  what: string,
  look: Effect.Effect<A | undefined | false, E, R> | (() => A | undefined | false),
  limit: `${number} seconds` = "90 seconds",
  pollMs: number = POLL_MS
): Effect.Effect<A, E | NeverCame, R> => {
  const looking: Effect.Effect<A | undefined | false, E, R> = Effect.isEffect(look) ? look : Effect.sync(look)
  const loop: Effect.Effect<A, E, R> = Effect.flatMap(
    looking,
    (seen) =>
      seen === undefined || seen === false ? Effect.andThen(Effect.sleep(pollMs), loop) : Effect.succeed(seen as A)
  )
  return Effect.timeoutOrElse(loop, {
    duration: limit,
    orElse: () => Effect.fail(new NeverCame(`Waited ${limit} in vain until ${what}`))
  })
}

/** Waits until `look` returns the expected value. Fails with the difference if it never does. */
export const becomes = <A, E, R = never>(
  what: string,
  look: Effect.Effect<A, E, R>,
  expected: NoInfer<A>
): Effect.Effect<void, E, R> => {
  let last: A | undefined
  const isThere = Effect.map(look, (seen) => isDeepStrictEqual(last = seen, expected))
  return Effect.catchIf(
    Effect.asVoid(waitUntil(what, isThere)),
    (error): error is NeverCame => error instanceof NeverCame,
    ({ message }) =>
      Effect.sync(() => deepStrictEqual(last, expected, `${message}: the last value was ${inspect(last)}`))
  ) as Effect.Effect<void, E, R>
}

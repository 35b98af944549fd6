/** Provides the assertions of the cases, and helpers that wait for conditions. */
import { Cause, Clock, Duration, Effect, Equal, Exit, type Fiber, Ref, type Scope, Stream } from "effect"
import type { CallCode } from "../../SwormError.ts"

/** The backend violated the guarantee that a case checks. */
export class ConformanceFailure extends Error {
  override readonly name = "ConformanceFailure"
}

type Assertion<R = never> = Effect.Effect<void, ConformanceFailure, R>

export const failure = (message: string): Effect.Effect<never, ConformanceFailure> =>
  Effect.suspend(() => Effect.fail(new ConformanceFailure(message)))

/** Formats a value for the message of a failed assertion. */
export const show = (value: unknown): string => {
  if (Exit.isExit(value)) {
    return value._tag === "Success" ? `success ${show(value.value)}` : `failure ${Cause.pretty(value.cause)}`
  }
  if (value instanceof Error) return `${value.name}: ${value.message}`
  if (value instanceof Map) return show([...value])
  const text = JSON.stringify(value) ?? String(value)
  return text.length > 600 ? `${text.slice(0, 600)}…` : text
}

export const check = (condition: boolean, message: string): Assertion => condition ? Effect.void : failure(message)

/** Asserts structural equality. */
export const equal = <A>(actual: A, expected: A, description: string): Assertion =>
  Equal.equals(actual, expected)
    ? Effect.void
    : failure(`${description}: expected ${show(expected)}, got ${show(actual)}`)

/** Asserts that the effect fails with an error that has these properties, for instance `{ _tag: "NameTaken" }`. */
export const fails = <A, E, R>(
  effect: Effect.Effect<A, E, R>,
  expected: Readonly<Record<string, unknown>>,
  description: string
): Effect.Effect<E, ConformanceFailure, R> =>
  Effect.flatMap(Effect.exit(effect), (exit) => {
    const reason = exit._tag === "Failure" ? exit.cause.reasons[0] : undefined
    if (reason?._tag !== "Fail") {
      return failure(`${description}: expected the error ${show(expected)}, got ${show(exit)}`)
    }
    const error = reason.error as Readonly<Record<string, unknown>>
    const mismatchedKeys = Object.keys(expected).filter((key) => !Equal.equals(error[key], expected[key]))
    return mismatchedKeys.length === 0
      ? Effect.succeed(reason.error)
      : failure(`${description}: expected the error ${show(expected)}, got ${show(reason.error)} ${show({ ...error })}`)
  })

/** Asserts that a call fails with a `CallError` that has the given `code`. */
export const callFails = <A, E, R>(
  call: Effect.Effect<A, E, R>,
  code: CallCode,
  description: string
): Effect.Effect<E, ConformanceFailure, R> => fails(call, { _tag: "CallError", code }, description)

const POLL_MIN_MS = 2
const POLL_MAX_MS = 25
const TIME_LIMIT = Duration.seconds(60)

/**
 * Repeats the effect until its value satisfies the predicate, also if the effect fails in between. After `TIME_LIMIT`,
 * the assertion fails with a message that shows the effect's last result.
 */
export const eventuallyThat = <A, E, R>(
  effect: Effect.Effect<A, E, R>,
  predicate: (value: A) => boolean,
  description: string
): Assertion<R> =>
  Effect.gen(function* () {
    const deadline = (yield* Clock.currentTimeMillis) + Duration.toMillis(TIME_LIMIT)
    for (let pollMs = POLL_MIN_MS;; pollMs = Math.min(POLL_MAX_MS, pollMs * 1.5)) {
      const exit = yield* Effect.exit(effect)
      if (exit._tag === "Success" && predicate(exit.value)) return
      if ((yield* Clock.currentTimeMillis) > deadline) {
        return yield* failure(`never within ${Duration.format(TIME_LIMIT)}: ${description}; at last: ${show(exit)}`)
      }
      yield* Effect.sleep(pollMs)
    }
  })

/** Waits until the condition holds. */
export const eventually = <E, R>(condition: Effect.Effect<boolean, E, R>, description: string): Assertion<R> =>
  eventuallyThat(condition, (holds) => holds, description)

/** Repeats the effect until its result equals `expected`. */
export const eventuallyEqual = <A, E, R>(
  effect: Effect.Effect<A, E, R>,
  expected: A,
  description: string
): Assertion<R> =>
  eventuallyThat(effect, (value) => Equal.equals(value, expected), `${description}; expected ${show(expected)}`)

/** Repeats the effect until it succeeds. */
export const eventuallySucceeds = <A, E, R>(effect: Effect.Effect<A, E, R>, description: string): Assertion<R> =>
  eventuallyThat(effect, () => true, description)

/** Forks an effect and starts it synchronously, so that the caller continues only when the effect first waits. */
export const forkNow = <A, E, R>(effect: Effect.Effect<A, E, R>): Effect.Effect<Fiber.Fiber<A, E>, never, R> =>
  Effect.forkChild(effect, { startImmediately: true })

/** Collects the elements of a stream in the background. The returned effect reads the elements collected so far. */
export const collect = <A>(
  stream: Stream.Stream<A>
): Effect.Effect<Effect.Effect<ReadonlyArray<A>>, never, Scope.Scope> =>
  Effect.gen(function* () {
    const elements = yield* Ref.make<ReadonlyArray<A>>([])
    const add = (element: A): Effect.Effect<void> => Ref.update(elements, (all) => [...all, element])
    yield* Effect.forkScoped(Stream.runForEach(stream, add), { startImmediately: true })
    return Ref.get(elements)
  })

/**
 * Checks that handlers and hooks return effects. Bun and `deno run` don't check types, and Effect's own error for another
 * value doesn't say which function has returned it.
 */
import { Effect, Exit, Predicate, Stream } from "effect"
import type { ErasedImplementation, Message } from "../../model/hosted/hostedSworm.ts"

type CodeEffect = Effect.Effect<unknown, unknown>

const EFFECT_KEY = Effect.TypeId

/** Describes the kind of a wrong result, with the remedy. The value itself is left out, since it may be a secret. */
const adviceFor = (result: unknown): string => {
  if (result === undefined) return "nothing. Add the missing return, or return Effect.void"
  if (Predicate.isPromiseLike(result)) return "a promise. Remove async, and wrap the promise in Effect.promise"
  if (Predicate.isIterable(result) && Predicate.hasProperty(result, "next")) {
    return "a generator. Wrap the function in Effect.fn"
  }
  return "another value. Wrap the value in Effect.succeed"
}

const dieOfResult = (subject: string, result: unknown): CodeEffect =>
  Exit.die(new TypeError(`${subject} must return an Effect, but has returned ${adviceFor(result)}`))

/** Returns the result of a handler, or a defect if that result is no effect. */
export const handlerEffect = (message: Message, result: unknown): CodeEffect =>
  // `Effect.isEffect` would make a local call about 5% slower, because its property lookup is shared by all type guards.
  (result as CodeEffect | undefined)?.[EFFECT_KEY] !== undefined
    ? result as CodeEffect
    : dieOfResult(`The handler "${message.tag}" of "${message.type}"`, result)

/** Returns the result of a stream's handler, or a stream that dies if that result is no stream. */
export const handlerStream = ({ tag, type }: Message, result: unknown): unknown =>
  Stream.isStream(result) ? result : Stream.die(
    new TypeError(`The handler "${tag}" of "${type}" must return a Stream, because its message has stream: true`)
  )

const HOOKS = ["acquire", "init", "run", "stop", "beginHandoff", "returned"] as const

/** If one of these hooks returns nothing, the engine continues as it would without the hook. */
const MAY_RETURN_NOTHING: ReadonlyArray<string> = ["stop", "beginHandoff"]

/** Lets another object inherit from an implementation. The getters of a class need the instance for private fields. */
const asPrototype = (implementation: object): object =>
  Object.getPrototypeOf(implementation) === Object.prototype
    ? implementation
    : new Proxy(implementation, { get: (instance, key) => Reflect.get(instance, key) })

/** Returns an implementation whose hooks die if they return no effect. */
export const withCheckedHooks = (type: string, implementation: ErasedImplementation): ErasedImplementation => {
  const hooks = HOOKS.filter((hook) => typeof implementation[hook] === "function").map((hook) => [
    hook,
    (...args: ReadonlyArray<unknown>): unknown => {
      const result: unknown = Reflect.apply(implementation[hook]!, implementation, args)
      if (Effect.isEffect(result) || (MAY_RETURN_NOTHING.includes(hook) && Predicate.isNullish(result))) return result
      const defect = dieOfResult(`The ${hook} function of "${type}"`, result)
      // An async `stop` may be saving data, so the shutdown waits for it, up to `shutdownTimeout`.
      const isAwaited = hook === "stop" && Predicate.isPromiseLike(result)
      return isAwaited ? Effect.andThen(Effect.promise(() => result), defect) : defect
    }
  ])
  // The other members are inherited instead of copied, since an implementation may be an instance of a class.
  return Object.setPrototypeOf(Object.fromEntries(hooks), asPrototype(implementation))
}

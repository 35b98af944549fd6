import { Effect, Exit } from "effect"

/** A stand-in for the class of an exit, which Effect does not export. */
const classOf = (exit: Exit.Exit<unknown, unknown>): new () => unknown =>
  Object.assign(function () {}, { prototype: Object.getPrototypeOf(exit) }) as unknown as new () => unknown

const Success = classOf(Exit.void)
const Failure = classOf(Exit.fail(undefined))

/**
 * Whether an effect is a successful exit, so that its continuation needs no fiber. V8 inlines `instanceof`, while
 * `Object.getPrototypeOf` takes ten times as long, and `Exit.isExit` longer still. An exit of another copy of Effect is run
 * like any effect.
 */
export const isDone = <A, E>(effect: Effect.Effect<A, E>): effect is Exit.Success<A, E> => effect instanceof Success

/** Whether an effect is an exit. */
export const isOver = <A, E>(effect: Effect.Effect<A, E>): effect is Exit.Exit<A, E> =>
  effect instanceof Success || (effect as unknown) instanceof Failure

/** `Effect.flatMap` that runs synchronously if the effect is a successful exit. */
export const whenDone = <A, E, B, E2>(
  effect: Effect.Effect<A, E>,
  next: (value: A) => Effect.Effect<B, E2>
): Effect.Effect<B, E | E2> => isDone(effect) ? next(effect.value) : Effect.flatMap(effect, next)

/** Calls a function synchronously; an exception becomes a defect, as in a fiber. */
export const attempted = <A, E>(begin: () => Effect.Effect<A, E>): Effect.Effect<A, E> => {
  try {
    return begin()
  } catch (defect) {
    return Exit.die(defect)
  }
}

/** Runs effects concurrently and returns their exits; no fiber is needed if all are exits already. */
export const outcomes = <A, E>(
  effects: ReadonlyArray<Effect.Effect<A, E>>
): Effect.Effect<ReadonlyArray<Exit.Exit<A, E>>> => {
  const isEachOver = (all: typeof effects): all is ReadonlyArray<Exit.Exit<A, E>> => all.every(isOver)
  return isEachOver(effects)
    ? Exit.succeed(effects)
    : Effect.forEach(effects, Effect.exit, { concurrency: "unbounded" })
}

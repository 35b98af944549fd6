/**
 * Helpers for effects that are already an `Exit`. Such effects need no fiber, and Effect's `*Eager` functions continue
 * them synchronously.
 */
import { Effect, Exit } from "effect"
import { isExit } from "./effectInternals.ts"

/** Whether an effect is an exit. */
export const isCompleted = <A, E>(effect: Effect.Effect<A, E>): effect is Exit.Exit<A, E> => isExit(effect)

/** Whether an effect is a successful exit. */
export const isSuccessExit = <A, E>(effect: Effect.Effect<A, E>): effect is Exit.Success<A, E> =>
  isCompleted(effect) && effect._tag === "Success"

/** The error of an exit, if that is the first reason of its failure. */
export const errorOf = (exit: Exit.Exit<unknown, unknown>): unknown => {
  const reason = exit._tag === "Failure" ? exit.cause.reasons[0] : undefined
  return reason?._tag === "Fail" ? reason.error : undefined
}

/** Calls a function synchronously; an exception becomes a defect, as in a fiber. */
export const catchAsDefect = <A, E>(begin: () => Effect.Effect<A, E>): Effect.Effect<A, E> => {
  try {
    return begin()
  } catch (defect) {
    return Exit.die(defect)
  }
}

/** Runs effects concurrently and returns their exits; no fiber is needed if all are exits already. */
export const allExits = <A, E>(
  effects: ReadonlyArray<Effect.Effect<A, E>>
): Effect.Effect<ReadonlyArray<Exit.Exit<A, E>>> => {
  const areAllExits = (all: typeof effects): all is ReadonlyArray<Exit.Exit<A, E>> => all.every(isCompleted)
  return areAllExits(effects)
    ? Exit.succeed(effects)
    : Effect.forEach(effects, Effect.exit, { concurrency: "unbounded" })
}

/** Turns an exception of `compute` into a failure. */
export const catchAsFailure = <A>(compute: () => Exit.Exit<A, unknown>): Exit.Exit<A, unknown> => {
  try {
    return compute()
  } catch (error) {
    return Exit.fail(error)
  }
}

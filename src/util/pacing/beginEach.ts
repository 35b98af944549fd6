import { Effect, Exit, FiberSet, Latch } from "effect"
import { catchAsDefect, isCompleted } from "../effect/exits.ts"
import { onScheduler } from "./scheduler.ts"

/** The effects of this many items are started before the loop yields to other fibers. */
const BATCH_SIZE = 250
/** No further effects are started while this many are in progress. */
const MAX_RUNNING = 1000

/**
 * Starts an effect for each item, in order, and returns their exits in the same order. Synchronous results need no
 * fiber, and the other effects run concurrently. The loop yields to other fibers regularly, however long the list is.
 */
export const beginEach = <T, A, E>(
  items: ReadonlyArray<T>,
  begin: (item: T, at: number) => Effect.Effect<A, E>
): Effect.Effect<ReadonlyArray<Exit.Exit<A, E>>> =>
  Effect.scoped(Effect.gen(function* () {
    const exits = new Array<Exit.Exit<A, E>>(items.length)
    const fibers = yield* FiberSet.make<void>()
    const fork = yield* FiberSet.runtime(fibers)()
    const capacityLatch = Latch.makeUnsafe(true)
    let runningCount = 0
    const forkStartedEffect = (startedEffect: Effect.Effect<A, E>, at: number): void => {
      if (++runningCount >= MAX_RUNNING) capacityLatch.closeUnsafe()
      fork(Effect.map(Effect.exit(startedEffect), (exit) => {
        exits[at] = exit
        if (--runningCount < MAX_RUNNING) capacityLatch.openUnsafe()
      }))
    }
    for (let next = 0; next < items.length;) {
      for (const end = Math.min(next + BATCH_SIZE, items.length); next < end; next++) {
        const at = next
        const startedEffect = catchAsDefect(() => begin(items[at]!, at))
        if (isCompleted(startedEffect)) exits[at] = startedEffect
        // The effect is forked immediately, because an effect that has begun must run even if this fiber is
        // interrupted.
        else forkStartedEffect(startedEffect, at)
      }
      if (next < items.length) yield* Effect.andThen(Effect.yieldNow, capacityLatch.await)
    }
    yield* FiberSet.awaitEmpty(fibers)
    return exits
  })).pipe(onScheduler)

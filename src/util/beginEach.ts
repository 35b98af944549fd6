import { Effect, Exit, FiberSet, Latch } from "effect"
import { attempted, isOver } from "./done.ts"
import { onScheduler } from "./scheduler.ts"

/** Number of items that begin without a break. */
const STRETCH = 250
/** No further items begin while this many are in progress. */
const MAX_WAITING = 1000

/**
 * Begins an effect for each item, in order, and returns their exits in the same order. Synchronous results need no
 * fiber; the other effects run concurrently. Other fibers get their turn in between, however long the list is.
 */
export const beginEach = <T, A, E>(
  items: ReadonlyArray<T>,
  begin: (item: T, at: number) => Effect.Effect<A, E>
): Effect.Effect<ReadonlyArray<Exit.Exit<A, E>>> =>
  Effect.scoped(Effect.gen(function* () {
    const exits = new Array<Exit.Exit<A, E>>(items.length)
    const waiting = yield* FiberSet.make<void>()
    const fork = yield* FiberSet.runtime(waiting)()
    const hasRoom = Latch.makeUnsafe(true)
    let underWay = 0
    const wait = (begun: Effect.Effect<A, E>, at: number): void => {
      if (++underWay >= MAX_WAITING) hasRoom.closeUnsafe()
      fork(Effect.map(Effect.exit(begun), (exit) => {
        exits[at] = exit
        if (--underWay < MAX_WAITING) hasRoom.openUnsafe()
      }))
    }
    for (let next = 0; next < items.length;) {
      for (const end = Math.min(next + STRETCH, items.length); next < end; next++) {
        const at = next
        const begun = attempted(() => begin(items[at]!, at))
        if (isOver(begun)) exits[at] = begun
        // forked at once: an effect that has begun must be run, even if this fiber is interrupted
        else wait(begun, at)
      }
      if (next < items.length) yield* Effect.andThen(Effect.yieldNow, hasRoom.await)
    }
    yield* FiberSet.awaitEmpty(waiting)
    return exits
  })).pipe(onScheduler)

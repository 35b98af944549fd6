/** Iterates over many items without blocking the event loop. */
import { Effect, FiberSet } from "effect"
import { onScheduler } from "./scheduler.ts"

/** The number of items that are visited before the loop yields to other fibers, which takes about a ms. */
export const SLICE_SIZE = 500

/** Returns a function that visits the next slice of the items, and returns whether more may follow. */
const slicesOf = <A>(items: Iterable<A>, visit: (item: A) => void): () => boolean => {
  const iterator = items[Symbol.iterator]()
  return () => {
    for (let count = 0; count < SLICE_SIZE; count++) {
      const next = iterator.next()
      if (next.done === true) return false
      visit(next.value)
    }
    return true
  }
}

/** Calls `runSlice` until it returns `false`, and yields to other fibers before each call. */
export const runSlicesWithYields = (runSlice: () => boolean): Effect.Effect<unknown> =>
  onScheduler(Effect.repeat(Effect.andThen(Effect.yieldNow, Effect.sync(runSlice)), { until: (hasMore) => !hasMore }))

/**
 * Calls `visit` for each item, and yields to other fibers after every `SLICE_SIZE` items. The items may change
 * meanwhile.
 */
export const inSlices = <A>(items: Iterable<A>, visit: (item: A) => void): Effect.Effect<void> =>
  Effect.suspend(() => {
    const runSlice = slicesOf(items, visit)
    return runSlice() ? Effect.asVoid(runSlicesWithYields(runSlice)) : Effect.void
  })

/** Maps the items of an array, and yields to other fibers after every `SLICE_SIZE` items. */
export const mapInSlices = <A, B>(items: ReadonlyArray<A>, make: (item: A) => B): Effect.Effect<Array<B>> =>
  Effect.suspend(() => {
    const results: Array<B> = []
    const runSlice = (): boolean => {
      const end = Math.min(results.length + SLICE_SIZE, items.length)
      while (results.length < end) results.push(make(items[results.length]!))
      return results.length < items.length
    }
    return runSlice() ? Effect.as(runSlicesWithYields(runSlice), results) : Effect.succeed(results)
  })

/**
 * Runs an effect for each item concurrently, and yields to other fibers after starting each slice. `onBegun` is called
 * once all effects have begun, or the whole operation is interrupted.
 */
export const forkInSlices = <A>(
  items: Iterable<A>,
  run: (item: A) => Effect.Effect<void>,
  onBegun: () => void
): Effect.Effect<void> =>
  Effect.scoped(Effect.gen(function* () {
    const running = yield* FiberSet.make<void, never>()
    const fork = yield* FiberSet.runtime(running)()
    yield* Effect.ensuring(inSlices(items, (item) => void fork(run(item))), Effect.sync(onBegun))
    yield* Effect.raceFirst(FiberSet.awaitEmpty(running), FiberSet.join(running))
  }))

/**
 * Returns a function that visits all items, and that is meant to be called whenever something happens that affects the
 * items. The first `SLICE_SIZE` items are visited immediately, and the rest in the background.
 */
export const makeRescan = <A>(
  items: () => Iterable<A>,
  visit: (item: A) => void,
  fork: (effect: Effect.Effect<unknown>) => void
): () => void => {
  let isRunning = false
  /** Whether the function was called again during the current pass, so that all items need another visit. */
  let isOutdated = false
  return () => {
    isOutdated = isRunning
    if (isRunning) return
    let runSlice = slicesOf(items(), visit)
    if (!runSlice()) return
    isRunning = true
    const runSliceOrRestart = (): boolean => {
      if (runSlice()) return true
      if (!isOutdated) return false
      isOutdated = false
      runSlice = slicesOf(items(), visit)
      return true
    }
    fork(Effect.ensuring(runSlicesWithYields(runSliceOrRestart), Effect.sync(() => void (isRunning = false))))
  }
}

/** Splits items into groups of a size. Effect's `chunksOf` takes quadratic time. */
export const inGroups = <A>(items: ReadonlyArray<A>, size: number): Array<ReadonlyArray<A>> =>
  Array.from({ length: Math.ceil(items.length / size) }, (_, i) => items.slice(i * size, (i + 1) * size))

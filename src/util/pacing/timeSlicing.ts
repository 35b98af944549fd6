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

/** A stable merge sort, which pauses after each slice of work. */
function* sorting<A>(items: ReadonlyArray<A>, compare: (a: A, b: A) => number): Generator<void, Array<A>> {
  yield
  if (items.length <= SLICE_SIZE) return items.toSorted(compare)
  const left = yield* sorting(items.slice(0, items.length >> 1), compare)
  const right = yield* sorting(items.slice(left.length), compare)
  if (compare(left.at(-1)!, right[0]!) <= 0) return left.concat(right)
  const merged: Array<A> = []
  let [inLeft, inRight] = [0, 0]
  while (inLeft < left.length && inRight < right.length) {
    merged.push(compare(left[inLeft]!, right[inRight]!) <= 0 ? left[inLeft++]! : right[inRight++]!)
    if (merged.length % (10 * SLICE_SIZE) === 0) yield
  }
  return merged.concat(left.slice(inLeft), right.slice(inRight))
}

/** Returns a sorted copy of the items, and yields to other fibers if there are more than `SLICE_SIZE`. */
export const sortInSlices = <A>(items: ReadonlyArray<A>, compare: (a: A, b: A) => number): Effect.Effect<Array<A>> =>
  Effect.suspend(() => {
    if (items.length <= SLICE_SIZE) return Effect.succeed(items.toSorted(compare))
    const steps = sorting(items, compare)
    let sorted: Array<A> | void
    return Effect.map(runSlicesWithYields(() => (sorted = steps.next().value) === undefined), () => sorted!)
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

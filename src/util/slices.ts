/** Goes through many items without holding the event loop. */
import { Effect, FiberSet } from "effect"
import { onScheduler } from "./scheduler.ts"

/** Number of items that are looked at in one go, which takes about a ms. */
export const SLICE = 500

/** Returns a function that looks at the next slice of the items, and returns whether more may follow. */
const slicesOf = <A>(items: Iterable<A>, look: (item: A) => void): () => boolean => {
  const rest = items[Symbol.iterator]()
  return () => {
    for (let count = 0; count < SLICE; count++) {
      const next = rest.next()
      if (next.done === true) return false
      look(next.value)
    }
    return true
  }
}

/** Runs `goOn` until it returns `false`. Everything else gets its turn before each run. */
export const withBreaks = (goOn: () => boolean): Effect.Effect<unknown> =>
  onScheduler(Effect.repeat(Effect.andThen(Effect.yieldNow, Effect.sync(goOn)), { until: (isMore) => !isMore }))

/** Calls `look` for each item, with a break after each slice. The items may change meanwhile. */
export const inSlices = <A>(items: Iterable<A>, look: (item: A) => void): Effect.Effect<void> =>
  Effect.suspend(() => {
    const goOn = slicesOf(items, look)
    return goOn() ? Effect.asVoid(withBreaks(goOn)) : Effect.void
  })

/** Like `map` of an array, with a break after each slice. */
export const mapInSlices = <A, B>(items: ReadonlyArray<A>, make: (item: A) => B): Effect.Effect<Array<B>> =>
  Effect.suspend(() => {
    const made: Array<B> = []
    const goOn = (): boolean => {
      const end = Math.min(made.length + SLICE, items.length)
      while (made.length < end) made.push(make(items[made.length]!))
      return made.length < items.length
    }
    return goOn() ? Effect.as(withBreaks(goOn), made) : Effect.succeed(made)
  })

/**
 * Runs an effect for each item. They run concurrently; after each slice of them has begun, everything else gets its turn.
 * `onBegun` is called once all have begun, or the whole is interrupted.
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
 * Returns a function that looks at all items, to be called after each change of something else: at the first slice at once, at the
 * others in the background.
 */
export const reviewing = <A>(
  items: () => Iterable<A>,
  look: (item: A) => void,
  fork: (effect: Effect.Effect<unknown>) => void
): () => void => {
  let isUnderWay = false
  /** There was another change, so that all items need another look. */
  let isOutdated = false
  return () => {
    isOutdated = isUnderWay
    if (isUnderWay) return
    let goOn = slicesOf(items(), look)
    if (!goOn()) return
    isUnderWay = true
    const goOnOrAgain = (): boolean => {
      if (goOn()) return true
      if (!isOutdated) return false
      isOutdated = false
      goOn = slicesOf(items(), look)
      return true
    }
    fork(Effect.ensuring(withBreaks(goOnOrAgain), Effect.sync(() => void (isUnderWay = false))))
  }
}

/** Splits items into groups of a size. Effect's `chunksOf` takes quadratic time. */
export const inGroups = <A>(items: ReadonlyArray<A>, size: number): Array<ReadonlyArray<A>> =>
  Array.from({ length: Math.ceil(items.length / size) }, (_, i) => items.slice(i * size, (i + 1) * size))

/**
 * Counts sleeping processes in the background. A store may have millions, so they are counted in batches, with pauses.
 */
import { Clock, Effect, Fiber, type Scope } from "effect"
import type { NameCount } from "../../src/model/rows/nameRecords.ts"
import type { StoredNames } from "../../src/Registry.ts"
import type { NodeInternals } from "../../src/services/inspection/nodeInternals.ts"
import { monotonicMs } from "../../src/util/time/clocks.ts"

/** The number of names that one request to the store counts. */
const BATCH_SIZE = 10_000
/** The pause between two requests to the store while sleeping processes are counted. */
const PAUSE_MS = 100
/**
 * A sworm's sleeping processes are not recounted until this multiple of the last count's total pause time has elapsed,
 * so that large sworms are recounted less often.
 */
const RECOUNT_DELAY_FACTOR = 20
/** The age at which a count of sleeping processes is refreshed in the background. */
const BACKGROUND_MAX_AGE_MS = 60_000
/** When an operator requests a count of sleeping processes, a count older than this is refreshed. */
const REQUESTED_MAX_AGE_MS = 1000
/** The interval at which the node looks for counts that need a refresh. */
const CHECK_EVERY_MS = 10_000
/** How long an operator's request waits for a new count before the previous count is shown. */
const RECOUNT_WAIT_MS = 500

export interface SleepingCounts {
  /** Returns the cached number of a sworm's sleeping processes, or `undefined` before the first count has finished. */
  readonly countOf: (sworm: string) => number | undefined
  /** Starts the recounts that are due, and waits briefly for them to finish. */
  readonly refresh: Effect.Effect<void>
}

interface SwormCount {
  /** The number of all stored names, including those in memory. Waking and sleeping don't change this number. */
  storedCount?: number
  /** The number of pauses between the batches of the last count. */
  pauses: number
  /** When the last count ended, or `Infinity` while a count is running. */
  endedMs: number
}

/** Starts counting in the background, until the scope closes. */
export const countSleepers = Effect.fnUntraced(function* (
  nodeInternals: Pick<NodeInternals, "countStored" | "isStored" | "names" | "sworms"> | undefined,
  names: Pick<StoredNames, "page"> | undefined
): Effect.fn.Return<SleepingCounts, never, Scope.Scope> {
  if (nodeInternals === undefined || names === undefined) return { countOf: () => undefined, refresh: Effect.void }
  const [scope, nowMs] = [yield* Effect.scope, monotonicMs(yield* Clock.Clock)]
  const counts = new Map<string, SwormCount>()

  const countBatch = (sworm: string, after: string | undefined): Effect.Effect<NameCount, unknown> =>
    nodeInternals.countStored(sworm, { after, limit: BATCH_SIZE }) ??
      Effect.map(names.page(sworm, { after }), (page) => ({ count: page.length, last: page.at(-1)?.name }))

  const countAll = Effect.fnUntraced(function* (sworm: string, count: SwormCount) {
    count.pauses = 0
    let batch = yield* countBatch(sworm, undefined)
    let storedCount = batch.count
    while (batch.last !== undefined) {
      count.pauses++
      batch = yield* Effect.delay(countBatch(sworm, batch.last), PAUSE_MS)
      storedCount += batch.count
    }
    count.storedCount = storedCount
  })

  const startCountIfStale = (sworm: string, maxAgeMs: number): Effect.Effect<ReadonlyArray<Fiber.Fiber<unknown>>> => {
    const count = counts.get(sworm) ?? { pauses: 0, endedMs: -Infinity }
    if (nowMs() - count.endedMs < Math.max(maxAgeMs, RECOUNT_DELAY_FACTOR * count.pauses * PAUSE_MS)) {
      return Effect.succeed([])
    }
    count.endedMs = Infinity
    counts.set(sworm, count)
    return countAll(sworm, count).pipe(
      // If the store fails, the previous count remains. The engine already reports the failure.
      Effect.ignore,
      Effect.ensuring(Effect.sync(() => count.endedMs = nowMs())),
      Effect.withTracerEnabled(false),
      Effect.forkIn(scope),
      Effect.map((fiber) => [fiber])
    )
  }

  const recount = (maxAgeMs: number): Effect.Effect<void> =>
    Effect.gen(function* () {
      const fibers = yield* Effect.forEach(nodeInternals.sworms().filter(nodeInternals.isStored), (sworm) =>
        startCountIfStale(sworm, maxAgeMs))
      yield* Effect.timeoutOption(Fiber.awaitAll(fibers.flat()), RECOUNT_WAIT_MS)
    })

  yield* Effect.forkScoped(Effect.forever(Effect.delay(recount(BACKGROUND_MAX_AGE_MS), CHECK_EVERY_MS)))
  return {
    countOf: (sworm) => {
      const storedCount = counts.get(sworm)?.storedCount
      return storedCount === undefined ? undefined : Math.max(0, storedCount - nodeInternals.names(sworm))
    },
    refresh: recount(REQUESTED_MAX_AGE_MS)
  }
})

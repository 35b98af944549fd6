/** Many followers of one live query, whose source may have a connection pool, in virtual time and without a network. */
import { Effect, Latch, Schema, Stream } from "effect"
import * as Remote from "@sworm/sworm/remote"
import { retryDelayMs } from "../../../../adapters/remote/requests.ts"
import { OpenQueries } from "../../../../adapters/web/openQueries.ts"
import { codecOf } from "../../../../src/process/views/viewCodecs.ts"
import { seededRandom } from "../../../../src/protocol/rules/random.ts"
import { forkInScope } from "../../../../src/util/effect/forkInScope.ts"
import { exactMs } from "../../../../src/util/time/clocks.ts"

/** The defaults of `Web.servedQuery`. */
export const [EVERY_MS, TIMEOUT_MS, MAX_OPEN] = [1000, 5000, 1000]

const codec = codecOf(Remote.query("Count", Schema.Int).view)

/** Distributions of a run's duration. Each takes its mean and a random number. */
export const durations = {
  constant: (meanMs: number) => meanMs,
  uniform: (meanMs: number, random: number) => 2 * meanMs * random,
  exponential: (meanMs: number, random: number) => Math.min(-meanMs * Math.log(1 - random), 0.9 * TIMEOUT_MS),
  bimodal: (meanMs: number, random: number) => random < 0.5 ? 0.1 * meanMs : 1.9 * meanMs
} satisfies Record<string, (meanMs: number, random: number) => number>

/** A pool that serves its clients in the order of their arrival. An interrupted client leaves the queue or its connection. */
class Pool {
  readonly #size: number
  readonly #waiting = new Set<Latch.Latch>()
  #usedCount = 0

  constructor(size: number) {
    this.#size = size
  }

  use<A, E>(work: Effect.Effect<A, E>): Effect.Effect<A, E> {
    const enter = Effect.sync(() => {
      const admitted = Latch.makeUnsafe()
      this.#waiting.add(admitted)
      this.#admit()
      return admitted
    })
    return Effect.acquireUseRelease(
      enter,
      (admitted) => Effect.andThen(admitted.await, work),
      (admitted) =>
        Effect.sync(() => {
          if (!this.#waiting.delete(admitted)) this.#usedCount--
          this.#admit()
        })
    )
  }

  #admit(): void {
    for (const admitted of this.#waiting) {
      if (this.#usedCount >= this.#size) return
      this.#waiting.delete(admitted)
      this.#usedCount++
      admitted.openUnsafe()
    }
  }
}

export interface Follower {
  readonly name: string
  isLive: boolean
  errorCount: number
  /** How long the first value has taken. */
  firstValueMs?: number
}

export const namesOf = (count: number, prefix = "n"): Array<string> =>
  Array.from({ length: count }, (_, at) => `${prefix}${at}`)

/** Serves a query whose `work` a test can replace. The pool is infinite by default. */
export const serveLoad = Effect.fnUntraced(
  function* (work: (name: string) => Effect.Effect<unknown, unknown>, poolSize = Infinity) {
    const nowMs = exactMs(yield* Effect.clockWith(Effect.succeed))
    const [pool, random, source] = [new Pool(poolSize), seededRandom(1), { work }]
    /** The names of all runs that have begun, and the times of each name's results. */
    const [runs, resultTimes] = [[] as Array<string>, new Map<string, Array<number>>()]
    const read = (name: string) => {
      runs.push(name)
      const noteResult = () => (resultTimes.get(name) ?? resultTimes.set(name, []).get(name)!).push(nowMs())
      return Effect.map(pool.use(Effect.suspend(() => source.work(name))), () => (noteResult(), 0))
    }
    const warnings: Array<string> = []
    const warn = (_kind: string, text: string): void => void warnings.push(text)
    const queries = new OpenQueries(
      { query: "Count", read, codec, everyMs: EVERY_MS, timeoutMs: TIMEOUT_MS, maxOpen: MAX_OPEN, maxBytes: 100 },
      { nowMs, fork: yield* forkInScope, services: yield* Effect.context<never>(), warn }
    )

    /** Follows a name, and retries after an error with the pauses of a store. */
    const follow = Effect.fnUntraced(function* (name: string) {
      const follower: Follower = { name, isLive: false, errorCount: 0 }
      const beganMs = nowMs()
      let failures = 0
      const onFrame = Effect.sync(() => {
        follower.isLive = true
        follower.firstValueMs ??= nowMs() - beganMs
        failures = 0
      })
      const onError = () => {
        follower.isLive = false
        follower.errorCount++
        return Effect.sleep(retryDelayMs(failures++, random()))
      }
      const attempt = Effect.catch(Stream.runForEach(queries.frames(name, 0), () => onFrame), onError)
      return Object.assign(follower, { fiber: yield* Effect.forkScoped(Effect.forever(attempt)) })
    })
    const followAll = (names: ReadonlyArray<string>, pauseMs = 0) =>
      Effect.forEach(names, (name) => pauseMs === 0 ? follow(name) : Effect.delay(follow(name), pauseMs))

    /** Lets time pass, while the application asks the pool for a connection twice a second. */
    const observe = Effect.fnUntraced(function* (followers: ReadonlyArray<Follower>, forMs: number) {
      const countErrors = () => followers.reduce((sum, { errorCount }) => sum + errorCount, 0)
      const [fromMs, earlierErrors, earlierRuns] = [nowMs(), countErrors(), runs.length]
      let [poolWaitMs, askedMs] = [0, Infinity]
      const noteWait = Effect.sync(() => {
        poolWaitMs = Math.max(poolWaitMs, nowMs() - askedMs)
        askedMs = Infinity
      })
      const ask = Effect.andThen(Effect.sync(() => askedMs = nowMs()), Effect.ensuring(pool.use(Effect.void), noteWait))
      yield* Effect.timeoutOption(Effect.forever(Effect.delay(ask, 500)), forMs)
      let [resultCount, longestGapMs] = [0, 0]
      for (const { name } of followers) {
        const times = [fromMs, ...(resultTimes.get(name) ?? []).filter((ms) => ms > fromMs), nowMs()]
        resultCount += times.length - 2
        longestGapMs = times.reduce((longest, ms, at) => Math.max(longest, ms - (times[at - 1] ?? ms)), longestGapMs)
      }
      return {
        errorCount: countErrors() - earlierErrors,
        runCount: runs.length - earlierRuns,
        resultsPerSecond: 1000 * resultCount / forMs,
        /** The longest time for which one of the names had no new result. */
        longestGapMs,
        /** The longest time for which the application has waited for a connection. */
        poolWaitMs
      }
    })

    /** Waits until all followers meet a condition, and returns how long that took. */
    const untilAll = Effect.fnUntraced(
      function* (followers: ReadonlyArray<Follower>, holds: (follower: Follower) => boolean = ({ isLive }) => isLive) {
        const fromMs = nowMs()
        while (!followers.every(holds)) yield* Effect.sleep(50)
        return nowMs() - fromMs
      }
    )
    return { follow, followAll, nowMs, observe, queries, runs, source, untilAll, warnings }
  }
)

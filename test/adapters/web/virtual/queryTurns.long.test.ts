// Nightly only.
// Hundreds of open names of a live query take turns at a source that is slow, has a pool, or hangs.
import { assert, describe } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { seededRandom } from "../../../../src/protocol/rules/random.ts"
import { itVirtual } from "../../../support/virtualTime.ts"
import { durations, EVERY_MS, type Follower, MAX_OPEN, namesOf, serveLoad, TIMEOUT_MS } from "./queryLoad.ts"

const RUN_MS = 300
/** This margin covers the steps of virtual time, and the interval at which the tests poll. */
const MARGIN_MS = 100

const slowRun = () => Effect.sleep(RUN_MS)
const hasFailed = ({ errorCount }: Follower): boolean => errorCount > 0
const interruptions = [["can be interrupted", Effect.interruptible], [
  "ignore timeouts",
  Effect.uninterruptible
]] as const

describe.each([1, 4, 10, 30])("400 names with a run of 0.3 s and a pool of %i", (poolSize) => {
  for (const [opening, pauseMs] of [["at the same time", 0], ["gradually", 25]] as const) {
    itVirtual(`stay live if they open ${opening}, and leave the application its pool`, () =>
      Effect.gen(function* () {
        const { followAll, observe, untilAll } = yield* serveLoad(slowRun, poolSize)
        const followers = yield* followAll(namesOf(400), pauseMs)
        const roundMs = 400 * RUN_MS / poolSize
        // The first values get at least half of the pool.
        assert.isBelow(yield* untilAll(followers), 2.2 * roundMs)
        const { longestGapMs, poolWaitMs, resultsPerSecond } = yield* observe(followers, Math.max(20_000, 2 * roundMs))
        assert.isEmpty(followers.filter(hasFailed))
        assert.isAbove(resultsPerSecond, 0.9 * poolSize * 1000 / RUN_MS)
        assert.isBelow(longestGapMs, 1.3 * roundMs)
        // A trial of a higher limit may fill the pool's queue for up to half a timeout.
        assert.isBelow(poolWaitMs, TIMEOUT_MS / 2)
      }))
  }
})

describe.each(Object.entries(durations))("maxOpen names without a pool, with %s durations", (_, durationOf) => {
  for (const meanMs of [5, 300, 2000]) {
    itVirtual(`of ${meanMs} ms never wait for a turn after a warm-up`, () =>
      Effect.gen(function* () {
        const random = seededRandom(1)
        const lastEndsMs = new Map<string, number>()
        let longestPauseMs = 0
        const { followAll, nowMs, observe, untilAll } = yield* serveLoad((name): Effect.Effect<unknown> => {
          longestPauseMs = Math.max(longestPauseMs, nowMs() - (lastEndsMs.get(name) ?? nowMs()))
          return Effect.map(Effect.sleep(durationOf(meanMs, random())), () => lastEndsMs.set(name, nowMs()))
        })
        const followers = yield* followAll(namesOf(MAX_OPEN))
        assert.isBelow(yield* untilAll(followers), 15 * meanMs + MARGIN_MS)
        yield* Effect.sleep(meanMs)
        longestPauseMs = 0
        yield* observe(followers, 2 * (EVERY_MS + meanMs))
        assert.closeTo(longestPauseMs, EVERY_MS, MARGIN_MS)
        assert.isEmpty(followers.filter(hasFailed))
      }))
  }
})

describe.each([["suddenly", 1], ["gradually", 30_000]])("a source that %s becomes slower", (_, overMs) => {
  /** Slows the runs of 200 names down from 20 ms, and returns what happens during and after the adaptation. */
  const slowDown = Effect.fnUntraced(function* (poolSize: number, toMs: number) {
    const { followAll, nowMs, observe, source } = yield* serveLoad(() => Effect.sleep(20), poolSize)
    const followers = yield* followAll(namesOf(200))
    yield* Effect.sleep(3000)
    const sinceMs = nowMs()
    source.work = () => Effect.sleep(20 + (toMs - 20) * Math.min(1, (nowMs() - sinceMs) / overMs))
    return { during: yield* observe(followers, overMs + 20_000), after: yield* observe(followers, 30_000) }
  })

  itVirtual(
    "keeps its lists as fresh as possible if it has no pool",
    () =>
      Effect.map(slowDown(Infinity, 2000), ({ after, during }) => {
        assert.deepStrictEqual([during.errorCount, after.errorCount], [0, 0])
        assert.isBelow(after.longestGapMs, EVERY_MS + 2000 + MARGIN_MS)
      })
  )

  itVirtual("keeps its lists live if it has a pool", () =>
    Effect.map(slowDown(10, RUN_MS), ({ after, during }) => {
      assert.deepStrictEqual([during.errorCount, after.errorCount], [0, 0])
      assert.isAbove(after.resultsPerSecond, 30)
      assert.isBelow(after.poolWaitMs, 1500)
    }))

  itVirtual(
    "serves most lists if its pool needs almost half of the timeout for a run",
    () =>
      Effect.map(slowDown(10, 2000), ({ after }) => {
        assert.isBelow(after.errorCount, 50)
        assert.isAbove(after.resultsPerSecond, 3.5)
      })
  )
})

describe("while 400 names wait for their refreshes", () => {
  const serveCrowd = Effect.gen(function* () {
    const load = yield* serveLoad(slowRun, 10)
    const crowd = yield* load.followAll(namesOf(400))
    yield* load.untilAll(crowd)
    return { ...load, crowd }
  })

  itVirtual("a new name doesn't wait behind them", () =>
    Effect.gen(function* () {
      const { followAll, untilAll } = yield* serveCrowd
      assert.isBelow(yield* untilAll(yield* followAll(namesOf(5, "new"))), 2000)
    }))

  itVirtual("a flood of new names gets only half of the turns", () =>
    Effect.gen(function* () {
      const { crowd, followAll, observe } = yield* serveCrowd
      const flood = yield* followAll(namesOf(600, "new"))
      assert.closeTo((yield* observe(crowd, 10_000)).resultsPerSecond, 16, 4)
      assert.closeTo(flood.filter(({ isLive }) => isLive).length, 160, 40)
    }))

  itVirtual("a name whose follower leaves before its turn closes without a run", () =>
    Effect.gen(function* () {
      const { follow, followAll, queries, runs, untilAll } = yield* serveCrowd
      const earlier = yield* followAll(namesOf(100, "new"))
      const leaving = yield* follow("leaving")
      yield* untilAll([leaving], () => queries.isOpen("leaving"))
      yield* Fiber.interrupt(leaving.fiber)
      assert.isAtMost(yield* untilAll([leaving], () => !queries.isOpen("leaving")), EVERY_MS + MARGIN_MS)
      // The abandoned turn neither begins, nor keeps the place of a later one.
      yield* untilAll([...earlier, ...yield* followAll(namesOf(100, "later"))])
      assert.notInclude(runs, "leaving")
    }))
})

describe.each(interruptions)("with runs that %s", (_, withInterruption) => {
  for (const [kind, poolSize] of [["a pool", 10], ["no pool", Infinity]] as const) {
    itVirtual(
      `all followers learn within two timeouts that a source with ${kind} hangs, and recover`,
      () =>
        Effect.gen(function* () {
          const { followAll, nowMs, observe, source, untilAll } = yield* serveLoad(slowRun, poolSize)
          const followers = yield* followAll(namesOf(400))
          yield* untilAll(followers)
          const returnsAtMs = nowMs() + 30_000
          source.work = () => withInterruption(Effect.sleep(Math.max(0, returnsAtMs - nowMs()) + RUN_MS))
          // The runs that have already begun still succeed.
          assert.isBelow(yield* untilAll(followers, hasFailed), RUN_MS + 2 * TIMEOUT_MS + MARGIN_MS)
          yield* Effect.sleep(returnsAtMs - nowMs())
          assert.isBelow(yield* untilAll(followers), poolSize === 10 ? 30_000 : 12_000)
          const { errorCount, resultsPerSecond } = yield* observe(followers, 10_000)
          assert.strictEqual(errorCount, 0)
          assert.isAbove(resultsPerSecond, poolSize === 10 ? 30 : 270)
        })
    )
  }

  for (const count of [8, 50]) {
    itVirtual(
      `${count} names that hang delay the first values of others by a second at most, and nothing later`,
      () =>
        Effect.gen(function* () {
          const { followAll, observe, untilAll } = yield* serveLoad((name) =>
            name.startsWith("hanging") ? withInterruption(Effect.sleep("1 minute")) : Effect.sleep(20)
          )
          const hanging = yield* followAll(namesOf(count, "hanging"))
          const healthy = yield* followAll(namesOf(20))
          assert.isBelow(yield* untilAll(healthy), 1000 + MARGIN_MS)
          assert.isBelow(yield* untilAll(hanging, hasFailed), TIMEOUT_MS + MARGIN_MS)
          assert.isBelow((yield* observe(healthy, 90_000)).longestGapMs, 1.5 * EVERY_MS)
          assert.isBelow(yield* untilAll(yield* followAll(namesOf(5, "new"))), 500)
          assert.isEmpty(healthy.filter(hasFailed))
        })
    )
  }
})

itVirtual("failures of other runs don't hide an outage from the names that wait", () =>
  Effect.gen(function* () {
    const { follow, followAll, source, untilAll } = yield* serveLoad(slowRun, 10)
    const followers = yield* followAll(namesOf(400))
    yield* Effect.andThen(untilAll(followers), follow("invalid"))
    source.work = (name) => Effect.delay(Effect.fail("the driver has given up"), name === "invalid" ? 0 : 3000)
    assert.isBelow(yield* untilAll(followers, hasFailed), RUN_MS + 2 * TIMEOUT_MS + MARGIN_MS)
  }))

itVirtual(
  "runs of 2 s in a pool stop timing out once the limit has settled, and the server says how far behind it is",
  () =>
    Effect.gen(function* () {
      const { followAll, observe, untilAll, warnings } = yield* serveLoad(() => Effect.sleep(2000), 10)
      const followers = yield* followAll(namesOf(200))
      yield* Effect.andThen(untilAll(followers), Effect.sleep("1 minute"))
      assert.strictEqual((yield* observe(followers, 600_000)).errorCount, 0)
      assert.match(warnings.at(-1)!, /"Count" are [3-6]\d s behind/)
    })
)

describe.each([40, 400])("%i names", (count) => {
  itVirtual("each run once a second without a pool", () =>
    Effect.gen(function* () {
      const { followAll, observe, untilAll } = yield* serveLoad(() => Effect.sleep(1))
      const followers = yield* followAll(namesOf(count))
      yield* Effect.andThen(untilAll(followers), Effect.sleep(EVERY_MS / 2))
      assert.strictEqual((yield* observe(followers, 5 * EVERY_MS)).runCount, 5 * count)
    }))

  itVirtual("start no more runs than their pool can finish", () =>
    Effect.gen(function* () {
      const { followAll, observe } = yield* serveLoad(slowRun, 4)
      assert.closeTo((yield* observe(yield* followAll(namesOf(count)), 100 * RUN_MS)).runCount, 380, 30)
    }))

  itVirtual("start only a few runs while their source keeps hanging", () =>
    Effect.gen(function* () {
      const { followAll, observe } = yield* serveLoad(() => Effect.never)
      const followers = yield* followAll(namesOf(count))
      yield* Effect.sleep(3 * TIMEOUT_MS)
      const { runCount } = yield* observe(followers, 6 * TIMEOUT_MS)
      assert.isTrue(runCount > 0 && runCount < 50, `${runCount} runs have begun`)
    }))
})

// A few dozen open names of a live query take turns. The long file has hundreds of names, and measures their freshness.
import { assert } from "@effect/vitest"
import { Effect, Fiber, Stream } from "effect"
import { AsyncLocalStorage } from "node:async_hooks"
import { itVirtual } from "../../../support/virtualTime.ts"
import { EVERY_MS, type Follower, namesOf, serveLoad, TIMEOUT_MS } from "./queryLoad.ts"

const RUN_MS = 300
/** The time without progress after which the limit of the runs rises. */
const STALL_MS = 500
/** This margin covers the steps of virtual time, and the interval at which the tests poll. */
const MARGIN_MS = 100

const hasFailed = ({ errorCount }: Follower): boolean => errorCount > 0

/** Serves 40 live names on one connection, so that a round of refreshes takes more than two timeouts. */
const serveCrowd = Effect.gen(function* () {
  const load = yield* serveLoad(() => Effect.sleep(RUN_MS), 1)
  const crowd = yield* load.followAll(namesOf(40))
  yield* load.untilAll(crowd)
  return { ...load, crowd }
})

itVirtual("a run sees the context of none of its followers", () =>
  Effect.gen(function* () {
    const [services, user, seen] = [yield* Effect.context(), new AsyncLocalStorage<string>(), [] as Array<unknown>]
    const { queries } = yield* serveLoad(() => Effect.sync(() => seen.push(user.getStore())))
    const firstValue = Stream.runHead(queries.frames("drafts", 0))
    yield* Fiber.join(user.run("ada", () => Effect.runForkWith(services)(firstValue)))
    assert.deepStrictEqual(seen, [undefined])
  }))

itVirtual(
  "more names than a pool can serve within a timeout stay live, and a new name doesn't wait behind them",
  () =>
    Effect.gen(function* () {
      const { crowd, followAll, observe, untilAll, warnings } = yield* serveCrowd
      const { longestGapMs, poolWaitMs } = yield* observe(crowd, 15_000)
      assert.isEmpty(crowd.filter(hasFailed))
      assert.isBelow(longestGapMs, 1.1 * crowd.length * RUN_MS)
      assert.isBelow(poolWaitMs, TIMEOUT_MS / 2)
      assert.match(warnings.at(-1)!, /"Count" are 1\d s behind/)
      assert.isBelow(yield* untilAll(yield* followAll(["new"])), TIMEOUT_MS)
    })
)

itVirtual(
  "new names get half of the turns, and one whose follower leaves before its turn gets no run",
  () =>
    Effect.gen(function* () {
      const { crowd, follow, followAll, observe, queries, runs, untilAll } = yield* serveCrowd
      const [flood, leaving] = [yield* followAll(namesOf(20, "new")), yield* follow("leaving")]
      assert.closeTo((yield* observe(crowd, 20 * RUN_MS)).resultsPerSecond, 500 / RUN_MS, 0.5)
      yield* Fiber.interrupt(leaving.fiber)
      assert.isAtMost(yield* untilAll([leaving], () => !queries.isOpen("leaving")), EVERY_MS + MARGIN_MS)
      assert.isBelow(yield* untilAll([...flood, yield* follow("later")]), 30 * RUN_MS)
      assert.notInclude(runs, "leaving")
    })
)

itVirtual(
  "all followers learn within two timeouts that the source hangs, which then gets few runs until it returns",
  () =>
    Effect.gen(function* () {
      const { crowd, observe, source, untilAll } = yield* serveCrowd
      const { work } = source
      source.work = () => Effect.never
      assert.isBelow(yield* untilAll(crowd, hasFailed), RUN_MS + 2 * TIMEOUT_MS + MARGIN_MS)
      const late = yield* observe(crowd, 3 * TIMEOUT_MS)
      assert.isBelow(late.runCount, 20)
      // A follower that retries learns again that the source is down, although its name gets no run.
      assert.isAbove(late.errorCount, crowd.length)
      source.work = work
      // The last runs that hang still time out. After that, a name that waits for its turn doesn't fail again.
      yield* Effect.sleep(TIMEOUT_MS + MARGIN_MS)
      assert.strictEqual((yield* observe(crowd, 3 * TIMEOUT_MS)).errorCount, 0)
      assert.isBelow(yield* untilAll(crowd), 2 * TIMEOUT_MS)
    })
)

itVirtual("quick failures of one name don't hide an outage from the names that wait", () =>
  Effect.gen(function* () {
    const { crowd, follow, source, untilAll } = yield* serveCrowd
    yield* follow("invalid")
    source.work = (name) => Effect.delay(Effect.fail("the driver has given up"), name === "invalid" ? 0 : 1000)
    assert.isBelow(yield* untilAll(crowd, hasFailed), RUN_MS + 2 * TIMEOUT_MS + MARGIN_MS)
  }))

itVirtual(
  "names that hang delay the first values of others by half a second, and nothing later",
  () =>
    Effect.gen(function* () {
      const { followAll, observe, untilAll } = yield* serveLoad((name) =>
        name.startsWith("hanging") ? Effect.never : Effect.sleep(20)
      )
      yield* followAll(namesOf(20, "hanging"))
      const healthy = yield* followAll(namesOf(3))
      assert.isBelow(yield* untilAll(healthy), STALL_MS + MARGIN_MS)
      assert.isBelow((yield* observe(healthy, 3 * TIMEOUT_MS)).longestGapMs, 1.5 * EVERY_MS)
      assert.isBelow(yield* untilAll(yield* followAll(["new"])), 500)
      assert.isEmpty(healthy.filter(hasFailed))
    })
)

itVirtual("names that begin to hang don't hold up the refreshes of the others", () =>
  Effect.gen(function* () {
    const { followAll, observe, source, untilAll } = yield* serveLoad(() => Effect.sleep(20))
    const [hanging, healthy] = [yield* followAll(namesOf(20, "hanging"), 30), yield* followAll(namesOf(5), 30)]
    yield* untilAll([...hanging, ...healthy])
    source.work = (name) => name.startsWith("hanging") ? Effect.never : Effect.sleep(20)
    assert.isBelow((yield* observe(healthy, 3 * TIMEOUT_MS)).longestGapMs, EVERY_MS + STALL_MS + MARGIN_MS)
  }))

itVirtual("new names that hang don't hold up another new name while refreshes succeed", () =>
  Effect.gen(function* () {
    const { followAll, untilAll } = yield* serveLoad((name) =>
      name.startsWith("hanging") ? Effect.never : Effect.sleep(20)
    )
    yield* untilAll(yield* followAll(namesOf(5), 200))
    yield* followAll(namesOf(20, "hanging"))
    assert.isBelow(yield* untilAll(yield* followAll(["new"])), STALL_MS + MARGIN_MS)
  }))

itVirtual(
  "many slow names without a pool all start before the first of them has a result",
  () =>
    Effect.gen(function* () {
      const { followAll, untilAll } = yield* serveLoad(() => Effect.sleep(2000))
      assert.isBelow(yield* untilAll(yield* followAll(namesOf(200))), 3 * STALL_MS + 2000 + MARGIN_MS)
    })
)

itVirtual(
  "names without a pool soon stop waiting for turns, also after the server has been idle",
  () =>
    Effect.gen(function* () {
      const { followAll, observe, runs, untilAll, warnings } = yield* serveLoad(() => Effect.sleep(RUN_MS))
      yield* Effect.sleep(3 * TIMEOUT_MS)
      const followers = yield* followAll(namesOf(100))
      yield* Effect.sleep(RUN_MS / 2)
      // The idle time was no outage, so the limit still protects a pool that the source may have.
      assert.isBelow(runs.length, 20)
      yield* untilAll(followers)
      assert.isBelow((yield* observe(followers, 3 * EVERY_MS)).longestGapMs, EVERY_MS + RUN_MS + MARGIN_MS)
      assert.isEmpty(warnings)
    })
)

itVirtual("quick failures don't lower the limit for the other names, but timeouts do", () =>
  Effect.gen(function* () {
    const { followAll, observe, source, untilAll } = yield* serveLoad(() => Effect.sleep(RUN_MS))
    const followers = yield* followAll(namesOf(60))
    yield* untilAll(followers)
    source.work = (name) => name.startsWith("invalid") ? Effect.fail("no such list") : Effect.sleep(RUN_MS)
    yield* followAll(namesOf(100, "invalid"))
    assert.isBelow((yield* observe(followers, 4 * EVERY_MS)).longestGapMs, EVERY_MS + RUN_MS + MARGIN_MS)
    source.work = () => Effect.never
    yield* Effect.sleep(3 * TIMEOUT_MS)
    assert.isBelow((yield* observe(followers, 2 * TIMEOUT_MS)).runCount, 30)
  }))

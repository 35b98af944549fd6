import { assert, describe, it } from "@effect/vitest"
import { Effect, Latch } from "effect"
import { AdaptiveTimeout } from "../../../src/node/adaptiveTimeout.ts"
import { Timings } from "../../../src/process/load/callLatency.ts"
import { StoreQueue, type StoreRequestKind } from "../../../src/util/pacing/storeQueue.ts"
import { idleLoadMonitor } from "../idleLoadMonitor.ts"
import { BatchingStore } from "./batchingStore.ts"

const start = () => {
  let nowMs = 0
  const queue = new StoreQueue(() => nowMs, () => {})
  /** Lets a request be answered every 100 ms; returns whether the last of the calls between them is refused. */
  const refusesAfter = (seconds: number, open: number, tookMs: number): boolean => {
    queue.openRequests = open
    return Array.from({ length: 10 * seconds }, () => {
      queue.recordResponse(tookMs, nowMs += 100, "snapshots write")
      return queue.whyRejected(5000, 1, false) !== undefined
    }).at(-1)!
  }
  const overload = (): void =>
    assert.deepStrictEqual([refusesAfter(1, 2, 100), refusesAfter(5, 90, 3000)], [false, true])
  return { queue, refusesAfter, overload, pass: (ms: number) => nowMs += ms }
}

describe("the overload protection for a store", () => {
  it("admits a burst of calls if the store is equally slow at any load", () => {
    const { refusesAfter } = start()
    assert.deepStrictEqual([refusesAfter(10, 20, 2000), refusesAfter(2, 500, 2000)], [false, false])
    assert.isFalse(refusesAfter(10, 500, 2200), "a wait that is short beside the latency proves no overload")
  })

  it.each([0, 3])("admits a burst of calls after two slow commits that each delayed %i quick ones", (behind) => {
    const { pass, queue } = start()
    for (const tookMs of [150, 1900]) {
      queue.openRequests = behind
      queue.recordResponse(tookMs, pass(tookMs), "snapshots write")
      for (let left = behind; left > 0; left--) queue.recordResponse(20, pass(1), "snapshots write")
    }
    queue.openRequests = 100
    assert.deepStrictEqual([queue.whyRejected(5000, 1, false), queue.whyStartRejected(5000)], [undefined, undefined])
  })

  it("counts the store as congested only if requests wait in a queue for over half a second", () => {
    const isCongestedAt = (latencyMs: number, tookMs: number): boolean => {
      const { queue, refusesAfter } = start()
      refusesAfter(1, 2, latencyMs)
      refusesAfter(10, Math.ceil(tookMs / 100), tookMs)
      return queue.isCongested
    }
    assert.deepStrictEqual([isCongestedAt(100, 400), isCongestedAt(2000, 2000), isCongestedAt(100, 900)], [
      false,
      false,
      true
    ])
  })

  it("doesn't mistake the jitter of a distant store for overload", () => {
    const { queue, refusesAfter } = start()
    for (const tookMs of [100, 240]) refusesAfter(1, 6, tookMs)
    assert.isUndefined(queue.whyRejected(5000, 18, false))
  })

  it("doesn't mistake one store's latency for overload because the other store is quicker", () => {
    const { pass, queue } = start()
    queue.openRequests = 30
    const answer = (count: number, tookMs: number, kind: StoreRequestKind): void => {
      for (let n = 0; n < count; n++) queue.recordResponse(tookMs, pass(10), kind)
    }
    answer(10, 200, "snapshots read")
    answer(10, 5, "names read")
    answer(10, 200, "snapshots read")
    pass(1400)
    answer(4, 1700, "snapshots read")
    assert.isUndefined(queue.whyStartRejected(5000))
  })

  it.each([[300, true], [600, false]])(
    "rejects calls only if wakes take longer than the latency explains and over 50 starts are open (latency: %i ms, rejected: %s)",
    (tookMs, isRefused) => {
      const { queue, refusesAfter } = start()
      refusesAfter(2, 10, tookMs)
      queue.startsInProgress = 50
      queue.recordWake(3000)
      assert.isUndefined(queue.whyStartRejected(20_000))
      queue.startsInProgress++
      assert.strictEqual(queue.whyStartRejected(20_000) !== undefined, isRefused)
    }
  )

  it("keeps the queue short in an overload, except for calls with long timeouts or from handlers", () => {
    const { overload, queue, refusesAfter } = start()
    overload()
    assert.isTrue(refusesAfter(1, 12, 3000))
    assert.isUndefined(queue.whyRejected(5000, 1, true))
    assert.isUndefined(queue.whyRejected(60_000, 1, false))
  })

  it("admits calls again if the store stays slow but meets their timeouts", () => {
    const { overload, refusesAfter } = start()
    overload()
    assert.isFalse(refusesAfter(20, 14, 1400))
  })

  it.each([true, false])(
    "doesn't count a blocked event loop as latency of the store (blocked: %s)",
    async (isBlocked) => {
      let nowMs = 0
      // the probe of a blocked event loop doesn't fire
      const timings = new Timings(() => nowMs, isBlocked ? () => {} : undefined)
      const [loadMonitor, answer] = [idleLoadMonitor(), Latch.makeUnsafe()]
      const patience = new AdaptiveTimeout(
        { fork: () => {}, nowMs: () => nowMs, timings, loadMonitor },
        "snapshots",
        2000
      )
      const request = Effect.runPromise(patience.run({ begin: () => answer.await }))
      // another request waits behind it
      loadMonitor.store.openRequests++
      nowMs = 1000
      answer.openUnsafe()
      await request
      assert.strictEqual(loadMonitor.store.isSlow, !isBlocked)
    }
  )

  it("treats a store that doesn't respond as an outage, not as overload", () => {
    const { overload, pass, queue } = start()
    overload()
    pass(9000)
    assert.deepStrictEqual([queue.whyRejected(5000, 1, false), queue.isLong], [undefined, false])
  })
})

describe.each([[1, 20], [5, 100], [50, 1000]])(
  "a store that batches its writes, with %i calls every %i ms",
  (calls, everyMs) => {
    const seeds = Array.from({ length: 40 }, (_, at) => at + 1)

    it.each([[0.02, 150], [0.1, 150], [0.02, 500], [0.01, 1500]])(
      "causes no rejected call after a slow period, although some rows (a share of %d) take %i ms longer",
      (share, extraMs) => {
        const healthy = { calls, everyMs, rowMs: 0, outliers: { share, extraMs } }
        const lingering = seeds.filter((seed) => {
          const store = new BatchingStore(seed, 50)
          store.run({ ...healthy, seconds: 5 })
          assert.isAbove(store.run({ ...healthy, seconds: 30, rowMs: 200 }).rejected, 0)
          // The last slow batches take ten seconds.
          store.run({ ...healthy, seconds: 20 })
          return store.run({ ...healthy, seconds: 30 }).rejected > 0
        })
        assert.deepStrictEqual(lingering, [])
      }
    )
  }
)

it.each([1.2, 3, 10])(
  "a store that batches its writes keeps answering calls in time under a load of %d times its capacity",
  (load) => {
    const store = new BatchingStore(1, 50)
    const calls = { calls: 10, everyMs: 20 }
    store.run({ ...calls, rowMs: 0, seconds: 10 })
    // Three writers at 6 ms a row would just keep up with the 500 calls a second.
    store.run({ ...calls, rowMs: 6 * load, seconds: 200 })
    const { inTime, late } = store.run({ ...calls, rowMs: 6 * load, seconds: 500 })
    assert.isAbove(inTime, 0.7 * 500 * 500 / load)
    assert.isBelow(late, 0.02 * inTime)
  }
)

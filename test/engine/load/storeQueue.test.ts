import { assert, describe, it } from "@effect/vitest"
import { Effect, Latch } from "effect"
import { Patience } from "../../../src/node/patience.ts"
import { Timings } from "../../../src/process/callLatency.ts"
import { StoreQueue } from "../../../src/util/storeQueue.ts"
import { idleWorkload } from "../idleWorkload.ts"

const start = () => {
  let nowMs = 0
  const queue = new StoreQueue(() => nowMs, () => {})
  /** Lets a request be answered every 100 ms; returns whether the last of the calls between them is refused. */
  const refusesAfter = (seconds: number, open: number, tookMs: number): boolean => {
    queue.open = open
    return Array.from({ length: 10 * seconds }, () => {
      queue.answered(tookMs, nowMs += 100, "write")
      return queue.refuses(5000, 1, false) !== undefined
    }).at(-1)!
  }
  const overload = (): void =>
    assert.deepStrictEqual([refusesAfter(1, 2, 100), refusesAfter(5, 90, 3000)], [false, true])
  return { queue, refusesAfter, overload, pass: (ms: number) => nowMs += ms }
}

describe("the queue of a store", () => {
  it("admits a burst if the store is slow at any load", () => {
    const { refusesAfter } = start()
    assert.deepStrictEqual([refusesAfter(10, 20, 2000), refusesAfter(2, 500, 2000)], [false, false])
    assert.isFalse(refusesAfter(10, 500, 2200), "a wait that is short beside the latency proves no overload")
  })

  it.each([0, 3])("admits a burst after two slow commits, with %i quick ones behind each", (behind) => {
    const { pass, queue } = start()
    for (const tookMs of [150, 1900]) {
      queue.open = behind
      queue.answered(tookMs, pass(tookMs), "write")
      for (let left = behind; left > 0; left--) queue.answered(20, pass(1), "write")
    }
    queue.open = 100
    assert.deepStrictEqual([queue.refuses(5000, 1, false), queue.refusesStart(5000)], [undefined, undefined])
  })

  it("doesn't take the jitter of a distant store for a queue", () => {
    const { queue, refusesAfter } = start()
    for (const tookMs of [100, 240]) refusesAfter(1, 6, tookMs)
    assert.isUndefined(queue.refuses(5000, 18, false))
  })

  it.each([[300, true], [600, false]])(
    "refuses if wakes pile up, and take longer than requests of %i ms explain: %s",
    (tookMs, isRefused) => {
      const { queue, refusesAfter } = start()
      refusesAfter(2, 10, tookMs)
      queue.starting = 50
      queue.woke(3000)
      assert.isUndefined(queue.refusesStart(20_000))
      queue.starting++
      assert.strictEqual(queue.refusesStart(20_000) !== undefined, isRefused)
    }
  )

  it("is kept short during an overload, except for patient calls and those of handlers", () => {
    const { overload, queue, refusesAfter } = start()
    overload()
    assert.isTrue(refusesAfter(1, 12, 3000))
    assert.isUndefined(queue.refuses(5000, 1, true))
    assert.isUndefined(queue.refuses(60_000, 1, false))
  })

  it("admits calls again if the store stays slow, but is in time", () => {
    const { overload, refusesAfter } = start()
    overload()
    assert.isFalse(refusesAfter(20, 14, 1400))
  })

  it.each([true, false])("doesn't count the time in which the node is blocked: %s", async (isBlocked) => {
    let nowMs = 0
    // the probe of a blocked event loop doesn't fire
    const timings = new Timings(() => nowMs, isBlocked ? () => {} : undefined)
    const [workload, answer] = [idleWorkload(), Latch.makeUnsafe()]
    const patience = new Patience({ fork: () => {}, nowMs: () => nowMs, timings, workload }, 2000)
    const request = Effect.runPromise(patience.run(() => answer.await))
    // another request waits behind it
    workload.store.open++
    nowMs = 1000
    answer.openUnsafe()
    await request
    assert.strictEqual(workload.store.isSlow, !isBlocked)
  })

  it("takes silence for an outage", () => {
    const { overload, pass, queue } = start()
    overload()
    pass(9000)
    assert.deepStrictEqual([queue.refuses(5000, 1, false), queue.isLong], [undefined, false])
  })
})

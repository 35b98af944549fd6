// How the pacer shares the event loop, on a loop that the test turns by hand.
import { describe, expect, it } from "@effect/vitest"
import { Effect, Fiber, Latch } from "effect"
import { TestClock } from "effect/testing"
import { Backlog } from "../../../src/util/pacing/backlog.ts"
import { beginEach } from "../../../src/util/pacing/beginEach.ts"
import { Pacer, UNMEASURED } from "../../../src/util/pacing/pacer.ts"
import type { WorkLane } from "../../../src/util/pacing/workLane.ts"
import { times } from "../../support/stubs.ts"
import { forkNow } from "../../support/testClock.ts"

class Loop {
  nowMs = 0
  readonly tasks: Array<() => void> = []
  readonly timers: Array<{ readonly ms: number; readonly run: () => void }> = []
  readonly pacer = new Pacer({
    nowMs: () => this.nowMs,
    soon: (run) => void this.tasks.push(run),
    after: (ms, run) => void this.timers.push({ ms, run })
  })
  #ran = ""

  /** Runs a handler, and returns whether it was timed. */
  handle(ms: number): boolean {
    const beganMs = this.pacer.begin()
    this.nowMs += ms
    if (beganMs !== UNMEASURED) this.pacer.end(beganMs)
    return beganMs !== UNMEASURED
  }

  queue(lane: WorkLane, name: string, count: number, ms: number): void {
    times(count, () => lane.add({ run: () => void (this.#ran += name, this.nowMs += ms) }))
  }

  /** Runs one turn of the loop, and returns the names of its jobs. */
  turn(): string {
    this.#ran = ""
    for (const task of this.tasks.splice(0)) task()
    return this.#ran
  }
}

describe("the pacer", () => {
  it("queues new work once slow code has taken 5 ms, until the next turn of the loop", () => {
    const loop = new Loop()
    const { pacer } = loop
    expect([4, 1].map((ms) => (loop.handle(ms), [pacer.isBusy, pacer.mustQueue(pacer.messages)])))
      .toEqual([[false, false], [true, true]])
    loop.turn()
    expect([pacer.isBusy, loop.tasks.length]).toEqual([false, 0])
  })

  it("times one in 64 handlers after 256 quick ones, and all again after a slow one", () => {
    const loop = new Loop()
    const countTimed = (count: number, ms: number) => times(count, () => loop.handle(ms)).filter(Boolean).length
    expect([countTimed(256, 0), countTimed(128, 0), countTimed(64, 0.5), countTimed(10, 0)]).toEqual([256, 2, 1, 10])
  })

  it("lets new work pass a queue only while all code is quick", () => {
    const loop = new Loop()
    const { pacer } = loop
    loop.queue(pacer.messages, "m", 1, 0)
    times(255, () => loop.handle(0))
    expect([pacer.mustQueue(pacer.messages), pacer.mustQueue(pacer.background)]).toEqual([true, false])
    loop.handle(0)
    expect([pacer.mustQueue(pacer.messages), pacer.mustQueueQuickWork(pacer.messages)]).toEqual([false, true])
  })

  it("gives each lane a slice in each turn, and admitted work comes first", () => {
    const loop = new Loop()
    const { admitted, background, lifecycle, messages } = loop.pacer
    for (const [name, lane] of Object.entries({ m: messages, b: background, l: lifecycle, a: admitted })) {
      loop.queue(lane, name, 2, 10)
    }
    expect(loop.turn()).toBe("albmm")
  })

  it.each([[0, 5], [30, 15], [1000, 25]])("gives a lane that has waited for %i ms a slice of %i ms", (waitMs, ms) => {
    const loop = new Loop()
    loop.queue(loop.pacer.messages, "m", 50, 1)
    loop.nowMs += waitMs
    expect(loop.turn()).toHaveLength(ms)
  })

  it.each([[39, []], [120, [3]], [1000, [10]]])("pauses after a turn of %i ms for %j ms", (jobMs, pausesMs) => {
    const loop = new Loop()
    loop.queue(loop.pacer.messages, "m", 2, jobMs)
    loop.turn()
    expect([loop.timers.map(({ ms }) => ms), loop.tasks.length]).toEqual([pausesMs, 1 - pausesMs.length])
  })

  const withResumedHandlers = (message: object, ...costsMs: Array<number>): Loop => {
    const loop = new Loop()
    for (const ms of [0, ...costsMs]) {
      loop.nowMs += ms
      loop.pacer.onResumedHandlerEnded(message)
    }
    return loop
  }

  it("runs only starts and closes while waiting handlers will need over 250 ms, until 125 ms of that are left", () => {
    const message = {}
    const loop = withResumedHandlers(message, 50, 50)
    const { pacer } = loop
    expect(times(7, () => (pacer.onHandlerSuspended(message), pacer.isBusy)).indexOf(true)).toBe(5)
    loop.queue(pacer.messages, "m", 1, 0)
    loop.queue(pacer.lifecycle, "l", 1, 0)
    expect([loop.turn(), loop.turn(), loop.timers.map(({ ms }) => ms)]).toEqual(["l", "", [175]])
    loop.timers[0]!.run()
    expect(loop.turn()).toBe("m")
  })

  it.each([[[1000], 100], [[8, 8, 1000], 27]])("takes one slow handler among %j for a stall", (costsMs, count) => {
    const message = {}
    const { pacer } = withResumedHandlers(message, ...costsMs)
    times(count, () => pacer.onHandlerSuspended(message))
    expect(pacer.isBusy).toBe(false)
  })
})

describe("a queue whose messages take 10 ms each", () => {
  const servedUntil = (endMs: number, sizeAt: (nowMs: number) => number): Backlog => {
    const backlog = new Backlog(0)
    for (let nowMs = 10; nowMs <= endMs; nowMs += 10) backlog.recordServed(1, sizeAt(nowMs), nowMs)
    return backlog
  }
  const steady = (): number => 100
  const overloaded = (): Backlog => {
    const backlog = servedUntil(3000, steady)
    backlog.shouldReject(500, 5000, false, 3000)
    return backlog
  }

  it.each([[2490, 9999, false], [2500, 500, true], [2500, 499, false]])(
    "counts as a burst for half a timeout, unless it grows (after %i ms, %i waiting, rejected: %s)",
    (nowMs, size, isRejected) =>
      expect(servedUntil(nowMs, steady).shouldReject(size, 5000, false, nowMs)).toBe(isRejected)
  )

  it.each([[2000, 199, false], [2010, 99, false], [2010, 100, true]])(
    "keeps half of a timeout free once it has grown for a whole timeout (after %i ms, %i waiting, rejected: %s)",
    (nowMs, size, isRejected) =>
      expect(servedUntil(nowMs, (ms) => ms).shouldReject(size, 2000, false, nowMs)).toBe(isRejected)
  )

  it("has no pace before its fourth period, and ignores one stall of the machine", () => {
    expect(servedUntil(510, steady).describe(100, "here")).toBe("100 messages are queued here, for about 0 ms")
    const backlog = servedUntil(520, steady)
    backlog.recordServed(1, 100, 9000)
    expect(backlog.describe(100, "here")).toBe("100 messages are queued here, for about 1000 ms")
  })

  it("stays overloaded for the missed timeout even if it drains, for calls with up to twice that timeout", () => {
    expect([10_000, 10_001].map((timeoutMs) => overloaded().isOverloaded(timeoutMs, 3000))).toEqual([true, false])
    expect([7999, 8000].map((nowMs) => overloaded().next(nowMs).isOverloaded(5000, nowMs))).toEqual([true, false])
  })

  it("drops waiting calls that lack the margin of an overload, and the calls behind them move up", () => {
    // The margin is an eighth of the timeout and eight messages: 705 ms. The cast at the front has no deadline.
    const remainingMs = [undefined, 724, 725, 734, 735]
    const deadlineOf = (ms?: number) => ms === undefined ? undefined : { deadlineMs: 3000 + ms, timeoutMs: 5000 }
    expect([...overloaded().findLate(remainingMs, deadlineOf, () => "Get", 3000)]).toEqual([724, 734])
  })
})

it.effect("a long list begins 250 effects at a time while fewer than 1,000 run, and keeps the order of results", () =>
  Effect.gen(function* () {
    const latch = Latch.makeUnsafe()
    let begunCount = 0
    const fiber = yield* forkNow(beginEach(times(1100, Number), (item) => {
      begunCount++
      return item < 1000 ? Effect.as(latch.await, item) : Effect.succeed(item)
    }))
    expect(begunCount).toBeLessThanOrEqual(250)
    yield* Effect.forEach(times(10, Number), () => TestClock.adjust(0))
    expect(begunCount).toBe(1000)
    yield* latch.open
    expect(yield* Effect.all(yield* Fiber.join(fiber))).toEqual(times(1100, Number))
  }))

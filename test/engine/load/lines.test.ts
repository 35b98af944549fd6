// The lines in which suspects, calls and registrations wait.
import { assert, describe, it } from "@effect/vitest"
import { Clock, Effect, Fiber } from "effect"
import { type Suspect, SuspectQueue } from "../../../src/supervisor/suspectQueue.ts"
import { Backlog } from "../../../src/util/pacing/backlog.ts"
import { StallSemaphore } from "../../../src/util/concurrency/stallSemaphore.ts"
import { itVirtual } from "../../support/virtualTime.ts"

it.each([
  [[1, 2], ["2 apart", "1 apart"]],
  [Array(16).fill(1), Array(8).fill("1 1")],
  [Array(9).fill(Infinity), Array(9).fill("Infinity apart")]
])(
  "processes that are suspected of killing nodes take turns to run, by their rank (ranks: %j, rounds: %j)",
  (ranks, expected) => {
    const line = new SuspectQueue()
    const running = new Map<Suspect, string>()
    for (const rank of [Infinity, ...ranks]) {
      const suspect: Suspect = { begin: (isApart) => void running.set(suspect, `${rank}${isApart ? " apart" : ""}`) }
      line.join(suspect, rank)
    }
    const rounds: Array<string> = []
    while (running.size > 0) {
      rounds.push([...running.values()].join(" "))
      for (const suspect of [...running.keys()]) if (running.delete(suspect)) line.leave(suspect)
    }
    assert.deepStrictEqual(rounds.slice(1), expected)
  }
)

describe("a growing queue of calls that take 10 ms each", () => {
  const after = (ms: number): Backlog => {
    const backlog = new Backlog(0)
    for (let now = 10; now <= ms; now += 10) backlog.recordServed(1, now, now)
    return backlog
  }

  it.each([[300, 600, false], [1100, 600, true], [1100, 400, false]])(
    "rejects a call depending on the queue's age and length (after %i ms, %i waiting, rejected: %s)",
    (ms, size, is) => assert.strictEqual(after(ms).shouldReject(size, 5000, false, ms), is)
  )

  it.each([
    ["a call beyond a quarter of its timeout", 200, 5000, false, 1100, true],
    ["a call within that", 50, 5000, false, 1100, false],
    ["a handler's call", 200, 5000, true, 1100, false],
    ["a patient call", 2000, 30_000, false, 1100, false],
    ["a much later call", 200, 5000, false, 9000, false]
  ])(
    "admits or rejects each call by its own timeout and origin after it has rejected one (%s)",
    (_, size, timeoutMs, isNested, nowMs, isRefused) => {
      const backlog = after(1100)
      backlog.shouldReject(600, 5000, false, 1100)
      assert.strictEqual(backlog.shouldReject(size, timeoutMs, isNested, nowMs), isRefused)
    }
  )
})

itVirtual(
  "semaphore permits are granted in order, skip interrupted waiters, and are reissued after a stall",
  () =>
    Effect.gen(function* () {
      const clock = yield* Clock.Clock
      const sinceMs = clock.currentTimeMillisUnsafe()
      const nowMs = (): number => clock.currentTimeMillisUnsafe() - sinceMs
      const places = new StallSemaphore(1, 1000, { nowMs, fork: Effect.runForkWith(yield* Effect.context<never>()) })
      const hold = (ms: number) =>
        Effect.flatMap(places.take, (free) => Effect.as(Effect.delay(Effect.sync(free), ms), nowMs()))
      const fibers = yield* Effect.forEach(
        [100, 100, 9000, 100, 100],
        (ms) => Effect.forkChild(hold(ms), { startImmediately: true })
      )
      yield* Fiber.interrupt(fibers.splice(1, 1)[0]!)
      assert.deepStrictEqual((yield* Fiber.joinAll(fibers)).map((ms) => Math.round(ms / 100)), [0, 1, 11, 12])
    })
)

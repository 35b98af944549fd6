import { expect, it } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { TestClock } from "effect/testing"
import { ReplicationWaits } from "../../../adapters/gossip/replication/replicationWaits.ts"
import { later } from "../../../src/util/time/alarms.ts"
import { timeParts } from "../../support/stubs.ts"

const setUp = Effect.map(
  timeParts,
  ({ fork, nowMs }) => ({ nowMs, waits: new ReplicationWaits(nowMs, (millis, run) => void fork(later(millis, run))) })
)
const target = { operation: "register", key: "k", progress: () => 0, isReady: () => false, retry: () => {} }

it.effect("waiters share retries that back off to 400 ms, and fail five seconds after the last progress", () =>
  Effect.gen(function* () {
    const { nowMs, waits } = yield* setUp
    const retries: Array<number> = []
    const wait = waits.until({ ...target, progress: () => Number(nowMs() >= 1500), retry: () => retries.push(nowMs()) })
    const failures = yield* Effect.forEach(
      [wait, wait],
      (waiter) => Effect.forkChild(Effect.map(Effect.flip(waiter), nowMs))
    )
    yield* TestClock.adjust(10_000)
    expect(retries.slice(0, 5)).toEqual([100, 300, 700, 1100, 1900])
    expect([yield* Fiber.joinAll(failures), waits.isEmpty]).toEqual([[6500, 6500], true])
  }))

it.effect("a wait for lost data fails immediately, and an interrupted wait is removed", () =>
  Effect.gen(function* () {
    const { waits } = yield* setUp
    const lost = yield* Effect.forkChild(Effect.flip(waits.until({ ...target, key: "lost", isLost: () => true })))
    const other = yield* Effect.forkChild(waits.until(target))
    yield* TestClock.adjust(0)
    waits.check()
    expect([(yield* Fiber.join(lost)).detail, waits.isEmpty]).toEqual([expect.stringContaining("its node died"), false])
    yield* Fiber.interrupt(other)
    expect(waits.isEmpty).toEqual(true)
  }))

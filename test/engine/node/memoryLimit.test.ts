import { expect, it } from "@effect/vitest"
import { Effect, Logger } from "effect"
import { TestClock } from "effect/testing"
import { MemoryLimit } from "../../../src/node/memoryLimit.ts"
import { timeParts } from "../../support/stubs.ts"

it.each([["heap", undefined, 850], ["program", undefined, 950], ["program", 500, 500], ["heap", 500, 850]] as const)(
  "a %s of 1000 bytes with maxMemoryBytes %s is full at %i",
  (of, maxBytes, capacity) => {
    const using = (usedBytes: number) => new MemoryLimit(() => [{ of, usedBytes, limitBytes: 1000 }], maxBytes, () => 0)
    expect(using(0).capacityBytes).toEqual(capacity)
    expect([0, 1].map((extraBytes) => using(capacity - 1).isFull(extraBytes))).toEqual([false, true])
    expect([0.89, 0.91].map((share) => using(share * capacity).hasRoomForStreams)).toEqual([true, false])
  }
)

it.effect("a node logs when it becomes full, and again when its use falls below 95 percent", () =>
  Effect.gen(function* () {
    const { fork, nowMs } = yield* timeParts
    const useBySecond = [0, 99, 100, 120, 95, 94, 99, 100]
    const limit = new MemoryLimit(
      () => [{ of: "program", usedBytes: useBySecond[nowMs() / 1000]!, limitBytes: 999 }],
      100,
      nowMs
    )
    const logs: Array<string> = []
    fork(
      Effect.provide(limit.watch, Logger.layer([Logger.make(({ logLevel }) => logs.push(`${nowMs()} ${logLevel}`))]))
    )
    yield* TestClock.adjust(7000)
    expect(logs).toEqual(["2000 Warn", "5000 Info", "7000 Warn"])
  }))

import { expect, it } from "@effect/vitest"
import { Effect, Latch, Queue } from "effect"
import { TestClock } from "effect/testing"
import { Sweeper } from "../../../../src/durable/store/sweeper.ts"
import { stub, timeParts } from "../../../support/stubs.ts"

it.effect("all sworms share one sweep, which runs hourly, ten seconds after a failure, and on request", () =>
  Effect.gen(function* () {
    const { fork, nowMs } = yield* timeParts
    const sweeps: Array<number> = []
    const sweepTasksLatch = Latch.makeUnsafe()
    const run = () => Effect.suspend(() => sweeps.push(nowMs() / 1000) === 1 ? Effect.fail({}) : Effect.succeed([]))
    const sweeper = new Sweeper(
      stub({ parts: { fork } }),
      stub({ sweepTasksLatch, sweepTasks: yield* Queue.unbounded(), requests: { run } })
    )
    for (const id of ["s", "t"]) sweeper.begin(stub({ id, types: new Map() }))
    yield* TestClock.adjust(4_000_000)
    yield* sweepTasksLatch.open
    yield* Effect.yieldNow
    yield* TestClock.adjust(0)
    expect(sweeps).toEqual([0, 10, 3610, 4000])
  }))

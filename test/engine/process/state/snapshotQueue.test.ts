import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { makeQueue } from "../../../../src/process/state/snapshotQueue.ts"
import type { LocalProcess } from "../../../../src/process/localProcess.ts"
import { stub, timeParts } from "../../../support/stubs.ts"

it.effect("a process has only its earliest snapshot scheduled, until that is taken or forgotten", () =>
  Effect.gen(function* () {
    const [{ nowMs }, queue] = [yield* timeParts, yield* makeQueue]
    const taken: Array<number> = []
    const process = stub<LocalProcess>({
      snapshots: { takeScheduled: () => Effect.sync(() => taken.push(Math.floor(nowMs() / 1000))) }
    })
    const passSeconds = Effect.repeat(TestClock.adjust(500), { times: 9 })
    for (const inMs of [3000, 1000, 2000]) queue.add(process, inMs)
    yield* passSeconds
    queue.add(process, 1000)
    queue.forget(process)
    queue.add(process, 2000)
    yield* passSeconds
    expect(taken).toEqual([1, 7])
  }))

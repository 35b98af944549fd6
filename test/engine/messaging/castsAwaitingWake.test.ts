import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { CastsAwaitingWake } from "../../../src/messaging/calls/castsAwaitingWake.ts"
import { stub, timeParts, times } from "../../support/stubs.ts"

it.effect("up to 10,000 casts wait in order, and their room is free once the process runs", () =>
  Effect.gen(function* () {
    const { fork } = yield* timeParts
    let isAwake = false
    const directory = { find: () => isAwake ? {} : undefined, locate: () => Effect.succeed({}) }
    const casts = new CastsAwaitingWake(stub({ directory, fork }))
    const routed: Array<number> = []
    const add = (index: number) => casts.add("s", "a", () => routed.push(index))
    expect([times(10_001, add).indexOf(false), routed.length]).toEqual([10_000, 0])
    isAwake = true
    yield* TestClock.adjust(100)
    expect(routed.splice(0).join()).toEqual(times(10_000, String).join())
    expect(times(2, add)).toEqual([true, true])
    yield* TestClock.adjust(0)
    expect(routed).toEqual([0, 1])
    isAwake = false
    expect(times(10_001, add).indexOf(false)).toEqual(10_000)
  }))

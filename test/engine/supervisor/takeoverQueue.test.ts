import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { TakeoverQueue } from "../../../src/supervisor/takeoverQueue.ts"
import { timeParts, times } from "../../support/stubs.ts"

it.effect("64 failovers run concurrently, awaited names go first, and a permit expires after three seconds", () =>
  Effect.gen(function* () {
    const begun: Array<string> = []
    const begin = (sworm: string, name: string): void => {
      begun.push(name)
      queue.takePermit(sworm, name)
    }
    const queue = new TakeoverQueue(yield* timeParts, begin)
    const begunWithin = (ms: number) => Effect.map(TestClock.adjust(ms), () => begun.splice(0))
    for (const name of times(68, String)) if (!queue.enqueueIfBusy("s", name)) begin("s", name)
    expect(yield* begunWithin(0)).toEqual(times(64, String))
    queue.releasePermit("s", "0")
    expect(queue.enqueueIfBusy("s", "late")).toEqual(true)
    expect(yield* begunWithin(1)).toEqual(["64"])
    for (const name of ["67", "not queued"]) queue.prioritize("s", name)
    expect(yield* begunWithin(2998)).toEqual(["67"])
    expect(yield* begunWithin(501)).toEqual(["65", "66", "late"])
  }))

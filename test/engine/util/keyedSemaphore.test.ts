import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { KeyedSemaphore } from "../../../src/util/concurrency/keyedSemaphore.ts"
import { timeParts } from "../../support/stubs.ts"

it.effect("each key has its own permits, and is dropped after its last user", () =>
  Effect.gen(function* () {
    const { fork } = yield* timeParts
    const semaphore = new KeyedSemaphore(2)
    for (const key of "aab") fork(semaphore.withPermits(key, 2, Effect.sleep(10)))
    for (const size of [2, 1, 0]) {
      expect(semaphore.size).toEqual(size)
      yield* TestClock.adjust(12)
    }
  }))

// Strangers can make up names, and each that a node doesn't know may cost a request to the store.
import { assert, it } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { TestClock } from "effect/testing"
import { makeLookupLimit } from "../../../adapters/web/lookupLimit.ts"

it.effect("Look-ups of unknown names are rate-limited, and rejected if they would wait over 2 seconds", () =>
  Effect.gen(function* () {
    const lookup = makeLookupLimit(10)
    let looked = 0
    const flood = yield* Effect.forEach(
      Array.from({ length: 100 }),
      () => Effect.forkChild(Effect.tap(lookup, (isDue) => Effect.sync(() => looked += isDue ? 1 : 0))),
      { concurrency: 1 }
    )
    yield* TestClock.adjust(0)
    assert.strictEqual(looked, 1)
    yield* TestClock.adjust(1000)
    assert.strictEqual(looked, 11)
    yield* TestClock.adjust(1000)
    const answers = yield* Effect.forEach(flood, (one) => Fiber.join(one))
    assert.strictEqual(answers.filter((isDue) => isDue).length, 21)
    assert.isTrue(yield* lookup.pipe(Effect.forkChild, Effect.tap(TestClock.adjust(100)), Effect.flatMap(Fiber.join)))
  }))

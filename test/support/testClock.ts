/** Waiting in tests that run on Effect's `TestClock`. */
import { assert } from "@effect/vitest"
import { Effect, type Fiber } from "effect"
import { TestClock } from "effect/testing"

const STEPS_MAX = 5000

/** Advances the clock until a condition holds. */
export const adjustUntil = <E>(what: string, condition: Effect.Effect<boolean, E>): Effect.Effect<void, E> =>
  Effect.gen(function* () {
    for (let step = 0; step < STEPS_MAX; step++) {
      if (yield* condition) return
      yield* TestClock.adjust(20)
    }
    assert.fail(`Waited in vain until ${what}`)
  })

/** Forks an effect, and runs that effect until its first wait. */
export const forkNow = <A, E, R>(effect: Effect.Effect<A, E, R>): Effect.Effect<Fiber.Fiber<A, E>, never, R> =>
  Effect.forkChild(effect, { startImmediately: true })

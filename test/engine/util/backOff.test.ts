import { expect, it } from "@effect/vitest"
import { Effect, Random } from "effect"
import { backOffMs } from "../../../src/util/time/backOff.ts"
import { stub } from "../../support/stubs.ts"

it.each([[0, 25, 50], [1, 50, 100], [5, 800, 1600], [6, 1000, 2000], [5000, 1000, 2000]])(
  "retry %i waits between %i and %i ms",
  (attempt, ...range) => {
    const delayWith = (random: number) =>
      Effect.runSync(Effect.provideService(backOffMs(attempt), Random.Random, stub({ nextDoubleUnsafe: () => random })))
    expect([0, 0.999999].map(delayWith)).toEqual(range)
  }
)

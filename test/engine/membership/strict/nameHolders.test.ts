import { expect, it } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { TestClock } from "effect/testing"
import { readHolder } from "../../../../src/membership/strict/nameHolders.ts"
import { stub } from "../../../support/stubs.ts"

it.effect("a lookup finds no holder for a missing key, and fails if the store fails or is silent for ten seconds", () =>
  Effect.gen(function* () {
    const lookUp = (response: Effect.Effect<unknown, unknown>) =>
      readHolder(stub({ layout: { name: String }, lookups: { read: () => response } }), "s", "p")
    expect(yield* lookUp(Effect.undefined)).toEqual(undefined)
    expect((yield* Effect.flip(lookUp(Effect.fail(new Error("down"))))).detail).toEqual("down")
    const silent = yield* Effect.forkChild(Effect.flip(lookUp(Effect.never)))
    yield* TestClock.adjust(10_000)
    expect((yield* Fiber.join(silent)).detail).toEqual("no answer within 10000 ms")
  }))

import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { handlerEffect } from "../../../../src/process/definition/returnValueChecks.ts"
import { stub } from "../../../support/stubs.ts"

it.effect.each([
  { result: undefined, advice: "Add the missing return" },
  { result: Promise.resolve(), advice: "Remove async" },
  { result: [].values(), advice: "Effect.fn" },
  { result: [], advice: "Effect.succeed" }
])("a handler that returns no effect dies with the advice $advice", ({ advice, result }) =>
  Effect.gen(function* () {
    expect(String(yield* Effect.catchDefect(handlerEffect(stub({}), result), Effect.succeed))).toContain(advice)
  }))

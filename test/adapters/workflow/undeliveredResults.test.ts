import { expect, it } from "@effect/vitest"
import { Effect, Latch } from "effect"
import { UndeliveredResults } from "../../../adapters/workflow/undeliveredResults.ts"
import { stub } from "../../support/stubs.ts"
import { forkNow } from "../../support/testClock.ts"

const interruptedBranch = Effect.gen(function* () {
  const results = new UndeliveredResults(stub({ ancestryOf: (fiber: unknown) => [fiber] }), () => {})
  const result = Latch.makeUnsafe()
  const branch = yield* Effect.forkDetach(Effect.andThen(results.markReceivedAfter(result.await), Effect.never), {
    startImmediately: true
  })
  results.markUndelivered(branch)
  branch.interruptUnsafe()
  return { branch, result, results }
})

it.effect("A branch is interrupted only after it has received its result, and further steps wait until then", () =>
  Effect.gen(function* () {
    const { branch, result, results } = yield* interruptedBranch
    const step = yield* forkNow(results.untilInterruptsDelivered)
    expect([results.deliver(), results.delaysInterruption(branch), step.pollUnsafe()]).toEqual([false, true, undefined])
    expect([branch, step].map((fiber) => results.resultWaitsFor(fiber).length)).toEqual([0, 1])
    yield* result.open
    yield* Effect.all(results.resultWaitsFor(step))
    yield* Effect.yieldNow
    expect([branch.pollUnsafe(), results.deliver()]).toEqual([undefined, true])
    expect([branch.pollUnsafe()?._tag, step.pollUnsafe()?._tag]).toEqual(["Failure", "Success"])
  }))

it.effect("Closing carries out a postponed interruption without the result", () =>
  Effect.gen(function* () {
    const { branch, results } = yield* interruptedBranch
    results.close()
    expect([branch.pollUnsafe()?._tag, results.isPostponing]).toEqual(["Failure", false])
  }))

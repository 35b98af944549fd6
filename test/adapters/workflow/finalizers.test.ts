// A pass must not be parked while a suspension would run a finalizer of the user.
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { UserFinalizers } from "../../../adapters/workflow/finalizers.ts"
import { forkNow } from "../../support/testClock.ts"

const guarded = <A>(effect: Effect.Effect<A>) => Effect.ensuring(effect, Effect.void)

it.effect("A finalizer counts until the last fiber that waits inside one has resumed", () =>
  Effect.gen(function* () {
    const finalizers = new UserFinalizers()
    const fibers = [yield* forkNow(guarded(Effect.never)), yield* forkNow(guarded(Effect.never))]
    for (const fiber of fibers) finalizers.noteWaiting(fiber)
    for (const fiber of fibers) {
      expect(finalizers.wouldRunOnSuspension).toBe(true)
      finalizers.noteResumed(fiber)
    }
    expect(finalizers.wouldRunOnSuspension).toBe(false)
  }))

it.effect("A fiber that has resumed before the check doesn't count", () =>
  Effect.gen(function* () {
    const finalizers = new UserFinalizers()
    const fiber = yield* forkNow(guarded(Effect.never))
    finalizers.noteWaiting(fiber)
    finalizers.noteResumed(fiber)
    expect(finalizers.wouldRunOnSuspension).toBe(false)
  }))

it.effect.each(
  [
    ["no finalizer", false, () => Effect.never],
    ["a span", false, () => Effect.withSpan(Effect.never, "wait")],
    ["the finalizer of a step", false, (step) => step],
    ["a finalizer around a step", true, (step) => guarded(step)]
  ] satisfies Array<[string, boolean, (step: Effect.Effect<void>) => Effect.Effect<void>]>
)(
  "A wait with %s prevents parking: %s",
  ([, prevents, body]) =>
    Effect.gen(function* () {
      const finalizers = new UserFinalizers()
      const step = guarded(Effect.withFiber((fiber) => (finalizers.enterStep(fiber), Effect.never)))
      finalizers.noteWaiting(yield* forkNow(Effect.suspend((): Effect.Effect<void> => body(step))))
      expect(finalizers.wouldRunOnSuspension).toBe(prevents)
    })
)

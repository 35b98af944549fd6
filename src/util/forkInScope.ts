import { Effect, type Scope } from "effect"

type Fork = (effect: Effect.Effect<unknown>) => void

/** Lets plain code start an effect at once, with the present services. The scope interrupts it when it closes. */
export const forkInScope: Effect.Effect<Fork, never, Scope.Scope> = Effect.gen(function* () {
  const scope = yield* Effect.scope
  const context = yield* Effect.context<never>()
  return (effect) => void Effect.runForkWith(context)(Effect.forkIn(effect, scope, { startImmediately: true }))
})

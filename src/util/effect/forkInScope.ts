import { Effect, Fiber, type Scope } from "effect"

type ScopedFork = (effect: Effect.Effect<unknown>) => void

/**
 * Returns a function with which synchronous code starts an effect immediately, with the current services. Closing the
 * scope interrupts the effect.
 */
export const forkInScope: Effect.Effect<ScopedFork, never, Scope.Scope> = Effect.gen(function* () {
  const scope = yield* Effect.scope
  const run = Effect.runForkWith(yield* Effect.context<never>())
  return (effect) => scope.state._tag === "Closed" ? undefined : void Fiber.runIn(run(effect), scope)
})

import { Effect, Fiber, type Scope } from "effect"

type Fork = (effect: Effect.Effect<unknown>) => void

/** Lets plain code start an effect at once, with the present services. The scope interrupts it when it closes. */
export const forkInScope: Effect.Effect<Fork, never, Scope.Scope> = Effect.gen(function* () {
  const scope = yield* Effect.scope
  const run = Effect.runForkWith(yield* Effect.context<never>())
  return (effect) => scope.state._tag === "Closed" ? undefined : void Fiber.runIn(run(effect), scope)
})

/** Runs a layer for code that is not in Effect. This module doesn't load Sworm, so a peer's nodes can use it. */
import { type Context, Effect, Exit, Layer, Scope } from "effect"

/** A program on a node, for code that is not in Effect: runs its effects, and ends it. */
export interface Program<Services> {
  readonly context: Context.Context<Services>
  readonly run: <A, E>(effect: Effect.Effect<A, E, Services>) => Promise<A>
  readonly end: () => Promise<void>
}

export const start = async <Services, E>(layer: Layer.Layer<Services, E>): Promise<Program<Services>> => {
  const scope = Scope.makeUnsafe()
  const context = await Effect.runPromise(Layer.buildWithScope(Layer.fresh(layer), scope))
  return {
    context,
    run: Effect.runPromiseWith(context),
    end: () => Effect.runPromise(Scope.close(scope, Exit.void))
  }
}

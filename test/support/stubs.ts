/** Stand-ins for the parts of a node, for tests of a single module. */
import { Clock, Effect, FiberSet, Logger, type Scope } from "effect"
import type { CoreParts } from "../../src/node/coreParts.ts"

/** Passes an object that has only the members that the tested module uses. */
export const stub = <A>(members: { readonly [Key in keyof NoInfer<A>]?: unknown }): A => members as A

/** The test's clock, and a `fork` whose fibers log nothing and end with the test. */
export const timeParts: Effect.Effect<Pick<CoreParts, "fork" | "nowMs">, never, Scope.Scope> = Effect.gen(function* () {
  const clock = yield* Clock.Clock
  const fork = yield* Effect.provide(FiberSet.makeRuntime(), Logger.layer([]))
  return { fork, nowMs: () => clock.currentTimeMillisUnsafe() }
})

/** Returns the results of `make` for 0 to `length - 1`. */
export const times = <A>(length: number, make: (index: number) => A): Array<A> =>
  Array.from({ length }, (_, index) => make(index))

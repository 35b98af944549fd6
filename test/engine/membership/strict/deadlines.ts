/** Time limits on the clock of a test. */
import { Clock, Effect, type Scope } from "effect"
import { afterInScope, Alarms } from "../../../../src/util/time/alarms.ts"

export const makeDeadlines: Effect.Effect<Alarms, never, Scope.Scope> = Effect.gen(function* () {
  const clock = yield* Clock.Clock
  return new Alarms(() => clock.currentTimeMillisUnsafe(), yield* afterInScope)
})

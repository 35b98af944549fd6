/** Lets a caller announce that the process which it registers is about to send. */
import { Context, Effect } from "effect"

export const IsForSends: Context.Reference<boolean> = /* @__PURE__ */ Context.Reference("sworm/IsForSends", {
  defaultValue: () => false
})

/**
 * If the effect registers a process, that process gets the `hasSends` flag with its registration. That saves a write if
 * its first turn sends, and otherwise costs a write to remove the flag.
 */
export const registeringForSends = <A, E, R>(effect: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> =>
  Effect.provideService(effect, IsForSends, true)

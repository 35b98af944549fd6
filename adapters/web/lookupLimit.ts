/**
 * Limits the rate at which names that this node doesn't know are looked up for clients. Each lookup may query the
 * store, and attackers can invent any number of names.
 */
import { Effect } from "effect"
import { exactMs } from "../../src/util/time/clocks.ts"

/** How long the lookup of a name may wait for the rate limit before it is rejected. */
const MAX_WAIT_MS = 2000

/**
 * Returns an effect that waits until a lookup is permitted. It yields `false` immediately if too many lookups are
 * waiting.
 */
export const makeLookupLimit = (perSecond: number): Effect.Effect<boolean> => {
  let nextFreeMs = 0
  return Effect.clockWith((clock) => {
    const nowMs = exactMs(clock)()
    const permittedAtMs = Math.max(nowMs, nextFreeMs)
    if (permittedAtMs - nowMs > MAX_WAIT_MS) return Effect.succeed(false)
    nextFreeMs = permittedAtMs + 1000 / perSecond
    return permittedAtMs > nowMs ? Effect.as(Effect.sleep(permittedAtMs - nowMs), true) : Effect.succeed(true)
  })
}

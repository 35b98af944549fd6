/** Explains why a test hangs: on Effect's `TestClock`, no sleep or timeout ends until the test moves the clock. */
import { type Clock, Effect } from "effect"
import { isTestClock } from "../../util/time/clocks.ts"
import { type ConvertResult, mapClient } from "./mapClient.ts"

/**
 * How long a call may wait, in real time, before the warning about a stopped `TestClock`. The time is below the 5
 * seconds after which test runners give up.
 */
const HANG_MS = 3000

const warnIfHanging = (clock: Clock.Clock): ConvertResult => (result, memberName) =>
  !Effect.isEffect(result) ? result : Effect.suspend(() => {
    let seenMs = clock.currentTimeMillisUnsafe()
    const timer = setInterval(() => {
      const beforeMs = seenMs
      seenMs = clock.currentTimeMillisUnsafe()
      if (seenMs !== beforeMs) return
      clearInterval(timer)
      // The warning bypasses the logger, because a test's console would swallow the line.
      console.warn(
        `Sworm: "${memberName}" waits while the TestClock stands still. If it needs time to pass, fork it, and call TestClock.adjust`
      )
    }, HANG_MS)
    return Effect.ensuring(result, Effect.sync(() => clearInterval(timer)))
  })

export const explainingTestClock = (client: object): Effect.Effect<unknown> =>
  Effect.clockWith((clock) =>
    Effect.succeed(isTestClock(clock) ? mapClient(client, warnIfHanging(clock), (value) => value) : client)
  )

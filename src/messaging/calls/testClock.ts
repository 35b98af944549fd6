/** Says why a test hangs: on effect's `TestClock` no sleep and no timeout ends until the test moves the clock. */
import { type Clock, Effect } from "effect"
import { type ConvertResult, mapClient } from "./mapClient.ts"
import { isTestClock } from "../../util/clocks.ts"

/** Real time, below the 5 seconds after which test runners give up. */
const HANG_MS = 3000

const watching = (clock: Clock.Clock): ConvertResult => (result, what) =>
  !Effect.isEffect(result) ? result : Effect.suspend(() => {
    let seenMs = clock.currentTimeMillisUnsafe()
    const timer = setInterval(() => {
      const beforeMs = seenMs
      seenMs = clock.currentTimeMillisUnsafe()
      if (seenMs !== beforeMs) return
      clearInterval(timer)
      // not by the logger, whose lines a test's console keeps to itself
      console.warn(
        `Sworm: "${what}" waits while the TestClock stands still. If it needs time to pass, fork it, and call TestClock.adjust`
      )
    }, HANG_MS)
    return Effect.ensuring(result, Effect.sync(() => clearInterval(timer)))
  })

export const explainingTestClock = (client: object): Effect.Effect<unknown> =>
  Effect.clockWith((clock) =>
    Effect.succeed(isTestClock(clock) ? mapClient(client, watching(clock), (value) => value) : client)
  )

/** Shortens the pauses of code that also waits for real I/O, and therefore can't run in virtual time. */
import { Clock, Duration, Effect } from "effect"

/** Runs an effect in real time, except that each pause of exactly `pauseMs` takes a millisecond. Timeouts still apply. */
export const skippingPauses = <A, E, R>(effect: Effect.Effect<A, E, R>, pauseMs: number): Effect.Effect<A, E, R> =>
  Clock.clockWith((clock) => {
    const sleep: Clock.Clock["sleep"] = (duration) =>
      clock.sleep(Duration.toMillis(duration) === pauseMs ? Duration.millis(1) : duration)
    return Effect.provideService(effect, Clock.Clock, Object.assign(Object.create(clock), { sleep }))
  })

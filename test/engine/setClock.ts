/** A clock that tests set, for code with alarms. */
import { Alarms } from "../../src/util/time/alarms.ts"

/** Alarms by a clock that is set by hand, and their timers. */
export const makeSetClock = () => {
  const clock = { nowMs: 0 }
  const timers: Array<{ readonly atMs: number; readonly run: () => void }> = []
  const after = (millis: number, run: () => void): void => void timers.push({ atMs: clock.nowMs + millis, run })
  const alarms = new Alarms(() => clock.nowMs, after)
  /** Lets time pass; each timer ends at its own. */
  const runTo = (ms: number): void => {
    for (;;) {
      const next = timers.toSorted((a, b) => a.atMs - b.atMs)[0]
      if (next === undefined || next.atMs > ms) break
      clock.nowMs = Math.max(clock.nowMs, next.atMs)
      timers.splice(timers.indexOf(next), 1)
      next.run()
    }
    clock.nowMs = ms
  }
  return { after, alarms, clock, runTo, timers }
}

/**
 * Lets a replay repeat the timeout of an activity. One that is cut off has no result, so each replay would run it again, and might
 * then skip the fallback that has run in its place.
 */
import { Clock, Effect } from "effect"
import { cutOffKey } from "./entries.ts"
import type { Pass } from "./pass.ts"
import { REPLAY_MS } from "./undoing.ts"

/** Limit of the marks of one activity, since `Effect.retry` repeats its key, and a replay waits for each timeout again. */
const MAX_MARKS = 10

/**
 * Marks an activity that is cut off after a sleep of the body has ended. A replay holds it back for as long as that pass had run,
 * and begins it only if nothing has cut it off by then.
 */
export const repeatingTimeouts = <A, R>(
  pass: Pass,
  key: string,
  begin: Effect.Effect<A, never, R>
): Effect.Effect<A, never, R> =>
  Effect.suspend(() => {
    const { branches, cutOffs, journal } = pass
    const { endedSleeps } = branches
    const count = cutOffs.get(key) ?? 0
    const markKey = cutOffKey(key, count)
    // a resume tries again, since the timeout may be why the execution was stuck
    const mark = journal.state.review === "retry" ? undefined : journal.get(markKey)
    return Effect.onInterrupt(mark === undefined ? begin : Effect.delay(begin, Number(mark) + REPLAY_MS), () => {
      const isTimeout = branches.endedSleeps > endedSleeps && !pass.isAbandoned && !pass.awaitsReplay
      if (!isTimeout || count === MAX_MARKS) return Effect.void
      cutOffs.set(key, count + 1)
      return Effect.flatMap(
        Clock.currentTimeMillis,
        (nowMs) => Effect.asVoid(journal.record(markKey, String(Math.max(0, nowMs - pass.startMs))))
      )
    })
  })

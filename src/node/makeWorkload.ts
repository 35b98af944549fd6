/** Connects the pacer of a node, and its watch for stalls, to the clock and the scheduler. */
import { Clock, Effect, type Scope } from "effect"
import { LOOK_MS, Workload } from "../process/workload.ts"
import { afterInScope, later } from "../util/alarms.ts"
import { exactMs, isTestClock } from "../util/clocks.ts"
import { rareWarnings } from "../util/log.ts"
import { Pacer, unpaced } from "../util/pacer.ts"
import type { Signal } from "../util/signal.ts"
import { ticking } from "../util/ticking.ts"
import type { Memory } from "./memory.ts"

/** `isIdle`: whether nobody would notice a stall; it changes only with `changed`. */
export const makeWorkload = Effect.fnUntraced(function* (
  isIdle: () => boolean,
  changed: Signal,
  memory: Memory,
  inScope: (effect: Effect.Effect<unknown>) => void
): Effect.fn.Return<Workload, never, Scope.Scope> {
  const clock = yield* Clock.Clock
  const nowMs = exactMs(clock)
  // outside the scope: processes close, and callers get their answers, while the node leaves
  const fork = Effect.runForkWith(yield* Effect.context<never>())
  const pacer = isTestClock(clock) ? unpaced() : new Pacer({
    nowMs,
    soon: (run) => void fork(Effect.andThen(Effect.yieldNow, Effect.sync(run))),
    after: (millis, run) => void fork(later(millis, run))
  })
  const workload = new Workload({
    pacer,
    nowMs,
    after: yield* afterInScope,
    hasRoomForStreams: () => memory.hasRoomForStreams,
    warn: rareWarnings(nowMs, inScope)
  })
  if (isTestClock(clock)) return workload
  changed.listen(yield* ticking({ everyMs: LOOK_MS, tick: () => workload.look(!isIdle()), isIdle }))
  return workload
})

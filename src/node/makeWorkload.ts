/** Connects a node's pacer and its stall detector to the clock and the scheduler. */
import { Clock, Effect, type Scope } from "effect"
import { STALL_CHECK_MS, Workload } from "../process/workload.ts"
import { afterInScope, later } from "../util/alarms.ts"
import { exactMs, isTestClock } from "../util/clocks.ts"
import { rareWarnings } from "../util/log.ts"
import { Pacer, unpaced } from "../util/pacer.ts"
import type { Signal } from "../util/signal.ts"
import { ticking } from "../util/ticking.ts"
import type { Memory } from "./memory.ts"

/**
 * Creates the workload of a node. Stall detection pauses while `isIdle` returns `true`, which means that no other node
 * or store would notice a stall. The result of `isIdle` changes only when `changed` is emitted.
 */
export const makeWorkload = Effect.fnUntraced(function* (
  isIdle: () => boolean,
  changed: Signal,
  memory: Memory,
  forkInScope: (effect: Effect.Effect<unknown>) => void
): Effect.fn.Return<Workload, never, Scope.Scope> {
  const clock = yield* Clock.Clock
  const nowMs = exactMs(clock)
  // These fibers run outside the node's scope, because processes still close and callers still get responses while the
  // node leaves.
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
    warn: rareWarnings(nowMs, forkInScope)
  })
  if (isTestClock(clock)) return workload
  changed.listen(yield* ticking({ everyMs: STALL_CHECK_MS, tick: () => workload.checkPeriodically(!isIdle()), isIdle }))
  return workload
})

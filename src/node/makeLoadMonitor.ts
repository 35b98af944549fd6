/** Connects a node's pacer and its stall detector to the clock and the scheduler. */
import { Clock, Effect, type Scope } from "effect"
import { LoadMonitor, STALL_CHECK_MS } from "../process/load/loadMonitor.ts"
import type { Signal } from "../util/concurrency/signal.ts"
import { throttledWarnings } from "../util/log.ts"
import { Pacer, unpaced } from "../util/pacing/pacer.ts"
import { afterInScope, later } from "../util/time/alarms.ts"
import { exactMs, isTestClock } from "../util/time/clocks.ts"
import { makeTicker } from "../util/time/ticker.ts"
import type { MemoryLimit } from "./memoryLimit.ts"

/**
 * Creates the workload of a node. Stall detection pauses while `isIdle` returns `true`, which means that no other node
 * or store would notice a stall. The result of `isIdle` changes only when `changed` is emitted.
 */
export const makeLoadMonitor = Effect.fnUntraced(function* (
  isIdle: () => boolean,
  changed: Signal,
  memory: MemoryLimit,
  forkInScope: (effect: Effect.Effect<unknown>) => void
): Effect.fn.Return<LoadMonitor, never, Scope.Scope> {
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
  const loadMonitor = new LoadMonitor({
    pacer,
    nowMs,
    after: yield* afterInScope,
    hasRoomForStreams: () => memory.hasRoomForStreams,
    warn: throttledWarnings(nowMs, forkInScope)
  })
  if (isTestClock(clock)) return loadMonitor
  changed.listen(
    yield* makeTicker({ everyMs: STALL_CHECK_MS, tick: () => loadMonitor.checkPeriodically(!isIdle()), isIdle })
  )
  return loadMonitor
})

/** Schedules the snapshots of this node's processes for which no reply waits, such as periodic snapshots. */
import { Clock, Effect, type Scope, Semaphore } from "effect"
import { afterInScope, type Alarm, Alarms } from "../../util/time/alarms.ts"
import { monotonicMs } from "../../util/time/clocks.ts"
import type { ProcessBase } from "../processBase.ts"

/** Maximum number of scheduled snapshots that are taken concurrently. */
const CONCURRENCY = 1024

type ScheduledProcess = Pick<ProcessBase, "snapshots">

interface ScheduledSnapshot extends Alarm {
  readonly process: ScheduledProcess
}

/** Holds the time of the next scheduled snapshot of each process. */
export class SnapshotQueue {
  readonly #alarms: Alarms
  readonly #nowMs: () => number
  readonly #takeSnapshot: (process: ScheduledProcess) => void
  readonly #scheduled = new Map<ScheduledProcess, ScheduledSnapshot>()

  constructor(alarms: Alarms, nowMs: () => number, takeSnapshot: (process: ScheduledProcess) => void) {
    this.#alarms = alarms
    this.#nowMs = nowMs
    this.#takeSnapshot = takeSnapshot
  }

  /** Schedules a snapshot, unless the process already has a snapshot scheduled for an earlier time. */
  add(process: ScheduledProcess, inMs: number): void {
    const atMs = this.#nowMs() + inMs
    const existing = this.#scheduled.get(process)
    if (existing !== undefined && existing.atMs <= atMs) return
    if (existing !== undefined) this.#alarms.cancel(existing)
    const snapshot: ScheduledSnapshot = { process, atMs, isCancelled: false, ring: this.#onAlarm }
    this.#scheduled.set(process, snapshot)
    this.#alarms.set(snapshot)
  }

  forget(process: ScheduledProcess): void {
    const snapshot = this.#scheduled.get(process)
    if (snapshot === undefined) return
    this.#alarms.cancel(snapshot)
    this.#scheduled.delete(process)
  }

  readonly #onAlarm = ({ process }: ScheduledSnapshot): void => {
    this.#scheduled.delete(process)
    this.#takeSnapshot(process)
  }
}

/** Creates the node's snapshot queue, whose work ends with the scope. */
export const makeQueue: Effect.Effect<SnapshotQueue, never, Scope.Scope> = Effect.gen(function* () {
  const nowMs = monotonicMs(yield* Clock.Clock)
  const scope = yield* Effect.scope
  const context = yield* Effect.context<never>()
  const permits = Semaphore.makeUnsafe(CONCURRENCY)
  return new SnapshotQueue(new Alarms(nowMs, yield* afterInScope), nowMs, ({ snapshots }) => {
    // Each process gets its own fiber, so that unresponsive replicas don't delay the snapshots of other processes.
    const takeSnapshot = permits.withPermits(1)(Effect.suspend(() => snapshots!.takeScheduled()))
    Effect.runForkWith(context)(Effect.forkIn(takeSnapshot, scope))
  })
})

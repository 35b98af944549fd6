/** Schedules the snapshots of this node's processes for which no reply waits. */
import { Clock, Effect, type Scope, Semaphore } from "effect"
import { afterInScope, type Alarm, Alarms } from "../util/alarms.ts"
import { steadyMs } from "../util/clocks.ts"
import type { ProcessBasics } from "./basics.ts"

/** Maximum number of scheduled snapshots that are taken concurrently. */
const CONCURRENCY = 1024

type DueProcess = Pick<ProcessBasics, "snapshots">

interface DueSnapshot extends Alarm {
  readonly process: DueProcess
}

export class SnapshotQueue {
  readonly #alarms: Alarms
  readonly #nowMs: () => number
  readonly #takeSnapshot: (process: DueProcess) => void
  readonly #due = new Map<DueProcess, DueSnapshot>()

  constructor(alarms: Alarms, nowMs: () => number, takeSnapshot: (process: DueProcess) => void) {
    this.#alarms = alarms
    this.#nowMs = nowMs
    this.#takeSnapshot = takeSnapshot
  }

  /** Schedules a snapshot; an earlier time that is already scheduled stays. */
  add(process: DueProcess, inMs: number): void {
    const atMs = this.#nowMs() + inMs
    const before = this.#due.get(process)
    if (before !== undefined && before.atMs <= atMs) return
    if (before !== undefined) this.#alarms.cancel(before)
    const due: DueSnapshot = { process, atMs, isCancelled: false, ring: this.#ring }
    this.#due.set(process, due)
    this.#alarms.set(due)
  }

  forget(process: DueProcess): void {
    const due = this.#due.get(process)
    if (due === undefined) return
    this.#alarms.cancel(due)
    this.#due.delete(process)
  }

  readonly #ring = ({ process }: DueSnapshot): void => {
    this.#due.delete(process)
    this.#takeSnapshot(process)
  }
}

export const makeQueue: Effect.Effect<SnapshotQueue, never, Scope.Scope> = Effect.gen(function* () {
  const nowMs = steadyMs(yield* Clock.Clock)
  const scope = yield* Effect.scope
  const context = yield* Effect.context<never>()
  const turns = Semaphore.makeUnsafe(CONCURRENCY)
  return new SnapshotQueue(new Alarms(nowMs, yield* afterInScope), nowMs, ({ snapshots }) => {
    // a fiber for each process: replicas that don't answer delay no other snapshots
    const due = turns.withPermits(1)(Effect.suspend(() => snapshots!.takeScheduled()))
    Effect.runForkWith(context)(Effect.forkIn(due, scope))
  })
})

/** Builds the parts that supervise running processes and take over the names of dead nodes. */
import { Effect, type Scope } from "effect"
import type { Core } from "../node/core.ts"
import { Passivation } from "../process/lifecycle/passivation.ts"
import * as SnapshotQueues from "../process/state/snapshotQueue.ts"
import * as TimerQueues from "../process/timers/queue.ts"
import type { RegistrationParts } from "../registry/wiring.ts"
import type { DurableParts } from "../storage/names/wiring.ts"
import type { SnapshotParts } from "../storage/snapshots/wiring.ts"
import { ConflictResolver } from "./conflictResolver.ts"
import { Links } from "./links.ts"
import { OutdatedInstances } from "./outdatedInstances.ts"
import { PermanentFailures } from "./permanentFailures.ts"
import { Reconciler } from "./reconciler.ts"
import { Resetter } from "./reset.ts"
import type { Takeovers } from "./takeover.ts"

export interface SupervisionParts {
  readonly reconciler: Reconciler
  readonly takeovers: Takeovers
  readonly outdated: OutdatedInstances
  readonly links: Links
  readonly permanentFailures: PermanentFailures
  readonly resetter: Resetter
  readonly timers: TimerQueues.TimerQueue
  readonly snapshotQueue: SnapshotQueues.SnapshotQueue
  readonly passivation: Passivation
}

export const makeSupervision = Effect.fnUntraced(function* (
  core: Core,
  { durable, sleepScheduler, startWoken, waker }: DurableParts,
  snapshots: SnapshotParts,
  { changes, deletionSequence, deletions, leases, registerClient }: RegistrationParts
): Effect.fn.Return<SupervisionParts, never, Scope.Scope> {
  const { merger, rows, sharing } = snapshots
  const outdated = new OutdatedInstances(core, deletions, snapshots, durable)
  durable.onRefusal.connect((sworm, name, outcome, stored) => outdated.onClaimRejected(sworm, name, outcome, stored))
  const resolver = new ConflictResolver(core, merger, sharing)
  const reconciler = new Reconciler({ ...snapshots, core, resolver, leases, deletionSequence, durable })
  const { takeovers } = reconciler
  startWoken.connect((sworm, name) => takeovers.startWoken(sworm, name))
  const permanentFailures = new PermanentFailures(core)
  return {
    reconciler,
    takeovers,
    outdated,
    links: new Links(core),
    permanentFailures,
    resetter: new Resetter({ core, durable, permanentFailures, takeovers, registerClient, changes, rows, waker }),
    timers: yield* TimerQueues.make(core.parts.loadMonitor.pacer),
    snapshotQueue: yield* SnapshotQueues.makeQueue,
    passivation: new Passivation(core.parts.nowMs, (process) => {
      core.reports.emit({ _tag: "Passivated", ref: process.ref })
      sleepScheduler.note(process)
    })
  }
})

/** Builds the parts that supervise running processes and take over the names of dead nodes. */
import { Effect, type Scope } from "effect"
import type { DurableParts } from "../storage/names/parts.ts"
import type { Core } from "../node/core.ts"
import { Residency } from "../process/passivation.ts"
import * as SnapshotQueues from "../process/snapshotQueue.ts"
import * as TimerQueues from "../process/timers/queue.ts"
import type { RegistrationParts } from "../registry/parts.ts"
import type { SnapshotParts } from "../storage/snapshots/parts.ts"
import { ConflictResolver } from "./conflict.ts"
import { PermanentFailures } from "./givenUp.ts"
import { Links } from "./links.ts"
import { OutdatedInstances } from "./outdatedCopies.ts"
import { Reconciler } from "./reconciler.ts"
import { Resetting } from "./resetting.ts"
import type { Takeovers } from "./takeover.ts"

export interface SupervisionParts {
  readonly reconciler: Reconciler
  readonly takeovers: Takeovers
  readonly outdated: OutdatedInstances
  readonly links: Links
  readonly givenUps: PermanentFailures
  readonly resetting: Resetting
  readonly timers: TimerQueues.TimerQueue
  readonly snapshotQueue: SnapshotQueues.SnapshotQueue
  readonly residency: Residency
}

export const makeSupervision = Effect.fnUntraced(function* (
  core: Core,
  { durable, leavingMemory, waking }: Pick<DurableParts, "durable" | "leavingMemory" | "waking">,
  snapshots: SnapshotParts,
  { changes, deletionSequence, ends, leases, registering }: RegistrationParts
): Effect.fn.Return<SupervisionParts, never, Scope.Scope> {
  const { merger, rows, sharing } = snapshots
  const outdated = new OutdatedInstances(core, ends, snapshots, durable)
  durable.onRefusal.connect((sworm, name, outcome, stored) => outdated.onClaimRejected(sworm, name, outcome, stored))
  const resolver = new ConflictResolver(core, merger, sharing)
  const reconciler = new Reconciler({ ...snapshots, core, resolver, leases, deletionSequence, durable })
  const { takeovers } = reconciler
  waking.starter.connect((sworm, name) => takeovers.startWoken(sworm, name))
  const givenUps = new PermanentFailures(core)
  return {
    reconciler,
    takeovers,
    outdated,
    links: new Links(core),
    givenUps,
    resetting: new Resetting({ core, durable, givenUps, takeovers, registering, changes, rows, waking }),
    timers: yield* TimerQueues.make(core.parts.workload.pacer),
    snapshotQueue: yield* SnapshotQueues.makeQueue,
    residency: new Residency(core.parts.nowMs, (process) => {
      core.reports.emit({ _tag: "Passivated", ref: process.ref })
      leavingMemory.note(process)
    })
  }
})

/** Builds the parts that register, find, change and delete processes. */
import type { DurableParts } from "../storage/names/parts.ts"
import type { Core } from "../node/core.ts"
import type { SnapshotParts } from "../storage/snapshots/parts.ts"
import { Changes } from "./changes.ts"
import { DeletionChecks } from "./deletionChecks.ts"
import { DeletionSequence } from "./deletionSequence.ts"
import { GarbageCollector } from "./garbageCollector.ts"
import { Leases } from "./leases.ts"
import { Lookups } from "./lookups.ts"
import { Registering } from "./register.ts"
import { Registrar } from "./registrar.ts"
import { Starter } from "./start.ts"
import { Unregistering } from "./unregister.ts"
import { SharedRenewals } from "./sharedRenewals.ts"
import { LivingNames } from "./livingNames.ts"
import { Ends } from "./ends.ts"

/** The parts of the registry that the rest of the engine uses. */
export interface RegistrationParts {
  readonly leases: Leases
  readonly lookups: Lookups
  readonly living: LivingNames
  readonly changes: Changes
  readonly registering: Registering
  readonly ends: Ends
  readonly deletionSequence: DeletionSequence
  readonly deletionChecks: DeletionChecks
  readonly unregistering: Unregistering
  readonly garbageCollector: GarbageCollector
}

export const makeRegistration = (
  core: Core,
  { durable, lives, storedEnds, waking }: Pick<DurableParts, "durable" | "lives" | "storedEnds" | "waking">,
  { recall, rows }: Pick<SnapshotParts, "recall" | "rows">
): RegistrationParts => {
  const leases = new Leases(core.parts.nowMs, new SharedRenewals(core, durable))
  const lookups = new Lookups(core, waking)
  const changes = new Changes(core, lookups, leases, durable)
  const registrar = new Registrar(core, changes, new Starter(core, recall, { durable, lives, waking }), waking)
  const deletionSequence = new DeletionSequence(core, { durable, storedEnds })
  const deletionChecks = new DeletionChecks(core, deletionSequence)
  const ends = new Ends(core, deletionSequence, lives, waking)
  return {
    leases,
    lookups,
    living: new LivingNames(core, rows, waking),
    changes,
    registering: new Registering(core, registrar, storedEnds, deletionChecks),
    ends,
    deletionSequence,
    deletionChecks,
    unregistering: new Unregistering(core, { ends, lookups, changes, lives, storedEnds, waking }),
    garbageCollector: new GarbageCollector(core)
  }
}

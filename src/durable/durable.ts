/**
 * The durable kind of process (`kinds/kind.ts`). The truth is the process's row in the store, and its instance is a
 * cache of that row. The name's record says that the process exists, and when it has to wake. Nothing here uses
 * replicas.
 *
 * A node without a store has no durable processes, but still asks the hosts for sleeping ones.
 */
import { Effect } from "effect"
import { DedupPruner } from "../kinds/dedupPruner.ts"
import type { Exits } from "../kinds/exits.ts"
import type { Kind } from "../kinds/kind.ts"
import type { Core } from "../node/core.ts"
import type { SnapshotQueue } from "../process/state/snapshotQueue.ts"
import type { SnapshotStore } from "../SnapshotStore.ts"
import { LateBound } from "../util/lateBound.ts"
import { DurableStarts } from "./begin.ts"
import { type CommitterParts, RowCommitter } from "./commit/committer.ts"
import { RecordWriter } from "./commit/recordWriter.ts"
import { RejectedInstances, type RemoveDeleted } from "./commit/rejectedInstances.ts"
import { RowWriter } from "./commit/rowWriter.ts"
import { RowConflicts } from "./conflicts.ts"
import { storedEnd } from "./end.ts"
import { durableExit } from "./exit.ts"
import { Acquisitions } from "./names/acquisitions.ts"
import { DurableNames } from "./names/durableNames.ts"
import { Lives } from "./names/lives.ts"
import { undoLostDeletions } from "./names/lostDeletions.ts"
import { NameLookups } from "./names/nameLookups.ts"
import { SleepScheduler } from "./names/sleep.ts"
import { OwnedNames } from "./names/ownedNames.ts"
import { ownerBackendOf } from "./names/ownerBackend.ts"
import { UnstartedLives } from "./names/unstartedLives.ts"
import { Waker } from "./names/waker.ts"
import { type StartWoken, Wakes } from "./names/wakes.ts"
import { AcquiredRows } from "./store/acquiredRows.ts"
import { RowRestorer } from "./restore/rowRestorer.ts"
import { RowStore } from "./store/rowStore.ts"
import { Sweeper } from "./store/sweeper.ts"

/** The durable kind, with the parts that the features and the listeners of the node use. */
export interface DurableParts {
  /** The first four are `undefined` on a node without a store. */
  readonly kind: Kind | undefined
  readonly rows: RowStore | undefined
  readonly sweeper: Sweeper | undefined
  readonly starts: DurableStarts | undefined
  readonly durable: DurableNames
  readonly owned: OwnedNames
  readonly unstarted: UnstartedLives
  readonly lives: Lives
  readonly nameLookups: NameLookups
  readonly waker: Waker
  readonly sleepScheduler: SleepScheduler
  /** What this kind needs from the modules that are built on it. */
  readonly upcalls: {
    readonly startWoken: LateBound<StartWoken>
    readonly markSends: CommitterParts["markSends"]
    readonly removeDeleted: RemoveDeleted
  }
}

export interface DurableDependencies {
  readonly store: SnapshotStore | undefined
  readonly exits: Exits
  readonly snapshotQueue: SnapshotQueue
  /** The kind from which processes come when their sworm gets a database. */
  readonly inMemory: Kind
}

export const makeDurable = (core: Core, dependencies: DurableDependencies): DurableParts => {
  const { exits, store } = dependencies
  const rows = store && new RowStore(core, store)
  const durable = new DurableNames(core, store)
  rows?.readRecord.connect(({ name, sworm }) => Effect.mapError(durable.read(sworm, name), (detail) => ({ detail })))
  rows?.servers.changed.listen(() => core.parts.fork(undoLostDeletions(core, durable)))
  const upcalls: DurableParts["upcalls"] = {
    startWoken: new LateBound(),
    markSends: new LateBound(),
    removeDeleted: new LateBound()
  }
  const lives = new Lives(core, durable, rows)
  const backend = ownerBackendOf(core)
  const unstarted = new UnstartedLives(core, durable, rows)
  const owned = new OwnedNames(core, backend, durable, unstarted)
  const nameLookups = new NameLookups(core, durable, owned, rows)
  const acquisitions = new Acquisitions({ core, backend, durable, owned, rows })
  const acquiredRows = new AcquiredRows()
  const ownership = { core, acquiredRows, acquisitions, backend, durable, nameLookups, owned }
  const wakes = new Wakes({ ...ownership, startWoken: upcalls.startWoken })
  const waker = new Waker(core, { ...ownership, wakes })
  const sleepScheduler = new SleepScheduler(core, durable, exits)
  const parts = { rows, durable, lives, nameLookups, owned, unstarted, waker, sleepScheduler, upcalls }
  if (rows === undefined) return { ...parts, kind: undefined, starts: undefined, sweeper: undefined }
  const sweeper = new Sweeper(core, rows)
  const pruner = new DedupPruner(core.parts)
  const starts = new DurableStarts({ ...ownership, lives, pruner, rows, unstarted, wakes })
  return {
    ...parts,
    starts,
    sweeper,
    kind: makeKind(core, dependencies, { ...parts, acquiredRows, acquisitions, pruner, rows, starts })
  }
}

interface DurableKindParts extends Omit<DurableParts, "kind" | "sweeper"> {
  readonly acquiredRows: AcquiredRows
  readonly acquisitions: Acquisitions
  readonly pruner: DedupPruner
  readonly rows: RowStore
  readonly starts: DurableStarts
}

const makeKind = (
  core: Core,
  { exits, inMemory, snapshotQueue }: DurableDependencies,
  parts: DurableKindParts
): Kind => {
  const { durable, rows, sleepScheduler, starts, upcalls } = parts
  const rejected = new RejectedInstances(core, exits, rows, upcalls.removeDeleted)
  durable.onRefusal.connect((...rejection) => rejected.onRecordRejected(...rejection))
  const records = new RecordWriter({ core, durable })
  const rowWriter = new RowWriter({ ...parts, core, records, rejected })
  return {
    begin: (command, steps) => starts.begin(command, steps),
    commit: new RowCommitter({ ...parts, core, records, rowWriter, snapshotQueue, markSends: upcalls.markSends }),
    restore: new RowRestorer({ ...parts, core, inMemory: inMemory.restore }),
    conflicts: new RowConflicts(core, inMemory.conflicts),
    exit: durableExit(inMemory.exit, sleepScheduler),
    end: storedEnd({ ...parts, core, rowWriter })
  }
}

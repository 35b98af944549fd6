/** Builds the two kinds of process of a node, and chooses between them. */
import { type DurableParts, makeDurable } from "../durable/durable.ts"
import { Exits } from "../kinds/exits.ts"
import type { Kind, Kinds } from "../kinds/kind.ts"
import type { Hosted } from "../model/hosted/hostedSworm.ts"
import type { Core } from "../node/core.ts"
import type { SnapshotQueue } from "../process/state/snapshotQueue.ts"
import { type InMemoryParts, makeInMemory } from "../replicas/inMemory.ts"
import type { SnapshotStore } from "../SnapshotStore.ts"

export interface KindParts extends Omit<InMemoryParts, "kind">, Omit<DurableParts, "kind"> {
  readonly kinds: Kinds
  readonly snapshotQueue: SnapshotQueue
}

export const makeKinds = (core: Core, store: SnapshotStore | undefined, snapshotQueue: SnapshotQueue): KindParts => {
  const exits = new Exits(core, ({ hosted }) => of(hosted).exit)
  const { kind: inMemory, ...replicaParts } = makeInMemory(core, exits, snapshotQueue)
  const { kind: durable, ...durableParts } = makeDurable(core, { store, exits, snapshotQueue, inMemory })
  // A node without a store hosts no durable sworm (`kindChecks.ts`).
  const of = (hosted: Hosted | undefined): Kind => hosted?.durable === true ? durable! : inMemory
  const kinds: Kinds = {
    of,
    ofSworm: (sworm) => of(core.parts.processes.hosted(sworm)),
    all: durable === undefined ? [inMemory] : [inMemory, durable],
    exits,
    sleeping: durableParts.waker
  }
  return { ...replicaParts, ...durableParts, kinds, snapshotQueue }
}

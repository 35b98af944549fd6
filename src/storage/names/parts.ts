/**
 * Builds the parts that store durable names. `DurableNames.onRefusal` reports the writes that the name store rejects.
 */
import type { NameStore } from "../../NameStore.ts"
import type { Core } from "../../node/core.ts"
import { DurableNames } from "./durableNames.ts"
import { LeavingMemory } from "./leavingMemory.ts"
import { StoredEnds } from "./storedEnds.ts"
import { Waking } from "./waking.ts"
import { Lives } from "./lives.ts"
import type { SnapshotParts } from "../snapshots/parts.ts"

export interface DurableParts {
  readonly durable: DurableNames
  readonly lives: Lives
  readonly waking: Waking
  readonly storedEnds: StoredEnds
  readonly leavingMemory: LeavingMemory
}

export const makeDurable = (core: Core, store: NameStore | undefined, snapshots: SnapshotParts): DurableParts => {
  const { recall, rows, sharing } = snapshots
  const durable = new DurableNames(core, store)
  const lives = new Lives(core, durable, { rows, sharing })
  return {
    durable,
    lives,
    waking: new Waking(core, durable, lives, recall, rows),
    storedEnds: new StoredEnds(core, durable, { rows, sharing }),
    leavingMemory: new LeavingMemory(core, durable, snapshots)
  }
}

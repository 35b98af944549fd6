/**
 * Builds the parts that store durable names. `DurableNames.onRefusal` reports the writes that the name store rejects.
 */
import type { NameStore } from "../../NameStore.ts"
import type { Core } from "../../node/core.ts"
import type { SnapshotParts } from "../snapshots/wiring.ts"
import { DurableNames } from "./durableNames.ts"
import { Lives } from "./lives.ts"
import { SleepScheduler } from "./sleep.ts"
import { StoredDeletions } from "./storedDeletions.ts"
import { Waker } from "./waker.ts"

export interface DurableParts {
  readonly durable: DurableNames
  readonly lives: Lives
  readonly waker: Waker
  readonly storedDeletions: StoredDeletions
  readonly sleepScheduler: SleepScheduler
}

export const makeDurable = (core: Core, store: NameStore | undefined, snapshots: SnapshotParts): DurableParts => {
  const { restorer, rows, sharing } = snapshots
  const durable = new DurableNames(core, store)
  const lives = new Lives(core, durable, { rows, sharing })
  return {
    durable,
    lives,
    waker: new Waker(core, durable, lives, restorer, rows),
    storedDeletions: new StoredDeletions(core, durable, { rows, sharing }),
    sleepScheduler: new SleepScheduler(core, durable, snapshots)
  }
}

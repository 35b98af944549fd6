/**
 * A durable instance leaves nothing behind when it closes, since its row has the state. The exception is a process that
 * has just come from a host without the store, and has made no commit yet. Its state is still kept as one in memory.
 */
import { Effect } from "effect"
import type { FinalStateKeeper } from "../kinds/finalStateKeeper.ts"
import { holdsState } from "../kinds/stateLoss.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import type { SleepScheduler } from "./names/sleep.ts"

/** Returns the keeper of the durable kind, which leaves the instances without a row to `inMemory`. */
export const durableExit = (inMemory: FinalStateKeeper, sleepScheduler: SleepScheduler): FinalStateKeeper => ({
  backupOf: (process, packed, survivor) => {
    if (hasNoRow(process)) return inMemory.backupOf(process, packed, survivor)
    return survivor === "nothing" && holdsState(process) && process.snapshots!.packed !== undefined
      ? "none"
      : "complete"
  },
  keep: (process, policy, move) => hasNoRow(process) ? inMemory.keep(process, policy, move) : undefined,
  onPassive: (process) => sleepScheduler.note(process),
  entrust: (process) => hasNoRow(process) ? inMemory.entrust(process) : Effect.void,
  hasUnclaimedStates: (sworm) => inMemory.hasUnclaimedStates(sworm),
  bequeath: () => undefined,
  abandon: (sworm) => inMemory.abandon(sworm),
  passOn: Effect.void
})

const hasNoRow = ({ snapshots }: LocalProcess): boolean => snapshots!.row!.version === 0

/** Decides what is left of a state when the memory of its instance is gone, and reports the loss. */
import type { Core } from "../node/core.ts"
import { packSavepoint, savepointOf } from "../process/image/formats.ts"
import type { PackedState } from "../process/image/packedState.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import type { ProcessRef } from "../SwormError.ts"

/**
 * How much of a state survives its instance. `"complete"` also covers an instance with nothing to lose, and `"earlier"`
 * means a snapshot that lacks some changes.
 */
export type Backup = "complete" | "earlier" | "none"

/**
 * Who still holds a snapshot after an instance has stopped: the restarting process itself, the cluster (replicas and
 * store), only a store, or nothing.
 */
export type Survivor = "process" | "cluster" | "store" | "nothing"

/**
 * Whether an instance has a state of its own. An instance that has moved here and hasn't served yet doesn't, because
 * its source node still has the same state.
 */
export const holdsState = ({ image, lifecycle, type }: LocalProcess): boolean =>
  type.hasState && lifecycle.hasServed && !image.awaitsInit

/**
 * Returns the encoded data of a process as it is between two turns. The data is encoded, because code that is still
 * running may mutate its objects. `hasOnlyCopy` is set for an instance that is still moving here, and has the only
 * remaining copy because its source node is leaving.
 */
export const finalImage = (process: LocalProcess, hasOnlyCopy = false): PackedState | undefined => {
  const { image, isAtomic, status, type } = process
  if (!holdsState(process) && !hasOnlyCopy) return undefined
  if (isAtomic || status === "restarting") return image.stored?.packed
  const saved = savepointOf(type, { ...image.capture(), state: process.handlers.settledState }, image.stored?.packed)
  return typeof saved === "string" ? undefined : packSavepoint(saved)
}

export interface Loss {
  readonly ref: ProcessRef
  readonly backup: Backup
  readonly why: string
  /** Whether the process type has chosen this loss. */
  readonly isDeliberate?: boolean
}

/** Emits an event that reports a lost state, unless the state's backup is complete. */
export const reportLoss = ({ reports }: Core, { backup, isDeliberate, ref, why }: Loss, mayLog = true): void => {
  if (backup === "complete") return
  const detail = `${why}. A new instance starts from its ${backup === "none" ? "args" : "last snapshot"}`
  const _tag = backup === "none" && isDeliberate !== true ? "StateLost" : "StateDropped"
  reports.emit({ _tag, ref, detail }, undefined, mayLog)
}

interface BackupKeeper {
  backupOf(process: LocalProcess, packed?: PackedState, survivor?: Survivor): Backup
}

const backupAtFailure = (keeper: BackupKeeper, process: LocalProcess, survivor: Survivor): Backup =>
  keeper.backupOf(process, process.snapshots && finalImage(process), survivor)

/** Whether a crash would erase the state of a process, or its latest changes. */
export const crashErasesState = (keeper: BackupKeeper, process: LocalProcess): boolean =>
  backupAtFailure(keeper, process, "process") !== "complete"

/**
 * Reports what a process is about to lose by a restart or a failure. The initial state is no loss, since `init` creates
 * it again.
 */
export const reportFailure = (
  core: Core,
  keeper: BackupKeeper,
  process: LocalProcess,
  why: string,
  survivor: Survivor = "process"
): void => {
  const { handlers, hosted, image, ref, status } = process
  if (status === "closed" || image.isInitial(handlers.settledState)) return
  const backup = backupAtFailure(keeper, process, survivor)
  // A sworm with `durable: false` has declared that a restart may lose its states.
  reportLoss(core, { ref, why, backup }, hosted.durable !== false)
}

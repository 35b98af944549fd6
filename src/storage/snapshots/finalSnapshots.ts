/** Builds the snapshot that an instance leaves behind when it closes while its process continues elsewhere or later. */
import type { Acquired } from "../../membership/backend.ts"
import type { HostedType } from "../../model/hosted/hostedSworm.ts"
import type { Core } from "../../node/core.ts"
import { type CallerWatermarks, encodeDedup } from "../../process/image/dedupTable.ts"
import { decodeAttachments, packImage } from "../../process/image/formats.ts"
import { bytesOf, type PackedState } from "../../process/image/packedState.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import type { ProcessSnapshots } from "../../process/state/processSnapshots.ts"
import type { CallTable } from "../../protocol/rules/calls.ts"
import type { Held } from "../../protocol/rules/claims.ts"
import { currentMoment } from "../../protocol/rules/responseCache.ts"
import { FINAL_SEQ, type Snapshot, withMergedInstance, withMergedStates } from "../../protocol/rules/snapshots.ts"

/**
 * Returns, for each caller of a process, the lowest number of a call whose response the caller still awaits. The
 * responses to earlier calls needn't be stored.
 */
export const callerWatermarksOfProcess = (core: Core, { snapshots }: LocalProcess): CallerWatermarks =>
  snapshots?.hasCallers === true ? callerWatermarksFromTable(core.parts.dispatch.calls, snapshots) : NO_WATERMARKS

const NO_WATERMARKS: CallerWatermarks = []

const callerWatermarksFromTable = (
  calls: Pick<CallTable, "watermarkOf">,
  snapshots: ProcessSnapshots
): CallerWatermarks =>
  snapshots.pruneCallers((caller) => calls.watermarkOf(caller) !== undefined)
    .map((caller) => [caller, calls.watermarkOf(caller) ?? 0] as const)

/** Builds the final snapshot of an instance. `holder` is this node, or the target of a move. */
export const finalSnapshot = (
  core: Core,
  process: LocalProcess,
  kind: keyof typeof FINAL_SEQ,
  packed: PackedState,
  { continuity, epoch, holder }: Pick<Snapshot, "continuity" | "epoch" | "holder">
): Snapshot => {
  const { dispatch, node, wallMs } = core.parts
  const after = process.snapshots?.ancestry.after ?? []
  const watermarks = kind === "entrusted" ? [...dispatch.calls.watermarks()] : callerWatermarksOfProcess(core, process)
  return {
    epoch,
    seq: FINAL_SEQ[kind],
    holder,
    // A state that this node retains is recorded as including all earlier states of the process on this node.
    after: kind === "retained" ? withMergedStates(after, [{ holder: node.section, epoch, seq: Infinity }]) : after,
    takenMs: wallMs(),
    continuity,
    isComplete: kind === "entrusted" || process.isAtomic,
    type: process.type.name,
    state: bytesOf(packed),
    handled: encodeDedup(core.parts, process.sworm, process.name, process, {
      watermarks,
      isForFailover: kind !== "retained"
    })
  }
}

/**
 * Converts the state that the source of an unfinished move has stored in a strict backend into a snapshot. The snapshot
 * is recorded as including the states of all instances in the registry, so that it isn't merged with its own past when
 * their nodes return.
 */
export const snapshotOfMove = (
  { parts }: Core,
  type: HostedType,
  held: ReadonlyArray<Held>,
  { answers, encoded, epoch = held[0]!.claim.epoch }: NonNullable<Acquired["state"]>
): Snapshot => {
  const { claim, section: holder } = held.find(({ claim }) => claim.mode !== "prepared" && claim.epoch < epoch) ??
    held[0]!
  const ancestors = held.flatMap(({ claim, section }) =>
    claim.mode === "prepared"
      ? withMergedStates([], [{ holder: section, epoch: claim.epoch, seq: 0 }])
      : withMergedInstance([], section, claim)
  )
  return {
    epoch,
    seq: FINAL_SEQ.retained,
    holder,
    after: withMergedStates(ancestors, [{ holder, epoch, seq: Infinity }]),
    takenMs: parts.wallMs(),
    continuity: claim.continuity,
    // The moved state has all acknowledged changes if an `"eachCall"` process's claim lists no snapshot yet, because
    // such a process acknowledges nothing before that.
    isComplete: type.options.snapshot?.everyMs === 0 && claim.extras?.replicas === undefined,
    type: type.name,
    state: bytesOf(packImage(encoded, decodeAttachments(type, answers, currentMoment(parts)))),
    handled: [[], [], []]
  }
}

/**
 * Whether a snapshot has all changes of `moved`, the state that an unfinished move has stored. The snapshot may have
 * more changes, since the source's instance resumes if the move fails.
 */
export const outdatesMove = ({ epoch, isComplete, seq }: Snapshot, moved: Snapshot): boolean =>
  isComplete || seq === FINAL_SEQ.parked || epoch >= moved.epoch

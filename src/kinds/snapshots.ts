/** Builds the snapshots of an instance, for its commits and for its exit, and lists them in its claim. */
import type { Core } from "../node/core.ts"
import { type CallerWatermarks, encodeDedup } from "../process/image/dedupTable.ts"
import { bytesOf, type PackedState } from "../process/image/packedState.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import type { ProcessSnapshots } from "../process/state/processSnapshots.ts"
import type { TakenSnapshot } from "../process/state/storage.ts"
import type { CallTable, MovedCall } from "../protocol/rules/calls.ts"
import { extrasOf } from "../protocol/rules/claimExtras.ts"
import type { Claim } from "../protocol/rules/claims.ts"
import type { SectionId } from "../protocol/rules/ids.ts"
import { FINAL_SEQ, type Snapshot, withMergedStates } from "../protocol/rules/snapshots.ts"
import { areSameItems } from "../util/areSameItems.ts"

/**
 * Returns, for each caller of a process, the lowest number of a call whose response the caller still awaits. The
 * responses to earlier calls needn't be stored.
 */
const callerWatermarksOfProcess = (core: Core, { snapshots }: LocalProcess): CallerWatermarks =>
  snapshots?.hasCallers === true ? callerWatermarksFromTable(core.parts.dispatch.calls, snapshots) : NO_WATERMARKS

const NO_WATERMARKS: CallerWatermarks = []

const callerWatermarksFromTable = (
  calls: Pick<CallTable, "watermarkOf">,
  snapshots: ProcessSnapshots
): CallerWatermarks =>
  snapshots.pruneCallers((caller) => calls.watermarkOf(caller) !== undefined)
    .map((caller) => [caller, calls.watermarkOf(caller) ?? 0] as const)

const EMPTY_STATE = new Uint8Array()
const NONE: ReadonlyArray<never> = []

/**
 * Returns the responses that a snapshot must store in addition to those in the node's deduplication table. These
 * responses are held back until this snapshot is stored, the process is deleted, or their handler has finished.
 */
const pendingReplies = (process: LocalProcess, { answered }: TakenSnapshot): ReadonlyArray<MovedCall> => {
  const deletionReply = process.existing.selfDeletion?.heldResponse
  const halfDone = process.isFree ? NONE : process.handlers.halfDone
  if (deletionReply === undefined && halfDone.length === 0) return answered
  return answered.concat(deletionReply ?? [], excludeCalls(halfDone, answered))
}

const excludeCalls = (calls: ReadonlyArray<MovedCall>, others: ReadonlyArray<MovedCall>): ReadonlyArray<MovedCall> =>
  calls.filter((call) => !others.some(({ caller, seq }) => caller === call.caller && seq === call.seq))

/** Builds the snapshot of a commit without its state, which is added only where the whole state is sent or stored. */
export const snapshotOfCommit = (
  core: Core,
  process: LocalProcess,
  { continuity, epoch }: Claim,
  taken: TakenSnapshot
): Snapshot => {
  const { name, snapshots, sworm, type } = process
  const watermarks = callerWatermarksOfProcess(core, process)
  const answered = pendingReplies(process, taken)
  return {
    epoch,
    seq: taken.seq,
    holder: core.parts.node.section,
    after: snapshots!.ancestry.after,
    takenMs: taken.takenMs,
    continuity,
    isComplete: snapshots!.isAtomic,
    type: type.name,
    state: EMPTY_STATE,
    handled: encodeDedup(core.parts, sworm, name, process, {
      answered,
      watermarks,
      isForFailover: true,
      maxResponseBytes: snapshots!.committer.maxResponseBytes
    })
  }
}

/**
 * Lists a committed snapshot in the process's claim, with the nodes that hold it, so that former replicas drop their
 * snapshots. Returns `false` if the process's epoch has changed since the snapshot. With `isForced`, the list is
 * written even if it has the same nodes as before.
 */
export const listSnapshot = (
  { names }: Core,
  process: LocalProcess,
  { after, epoch, seq }: Snapshot,
  nodes: ReadonlyArray<SectionId>,
  isForced = false
): boolean => {
  const claim = names.claimOf(process)
  if (claim?.epoch !== epoch) return false
  const listed = extrasOf(claim).replicas
  if (isForced || listed?.epoch !== epoch || !areSameItems(listed.nodes, nodes) || !areSameItems(listed.after, after)) {
    const change = { _tag: "Replicated", replicas: { epoch, seq, nodes, after } } as const
    names.apply(process.sworm, process.name, { _tag: "Change", change })
  }
  return true
}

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
      isForFailover: kind !== "retained",
      maxResponseBytes: process.snapshots?.committer.maxResponseBytes
    })
  }
}

/**
 * Whether an instance has started from its args and acknowledged nothing. Such an instance loses every conflict, even
 * if it has run for longer than the other instance.
 */
export const isBlank = ({ snapshots }: LocalProcess, { extras }: Pick<Claim, "extras">): boolean =>
  snapshots?.isAtomic === true && snapshots.packed === undefined && extras?.replicas === undefined

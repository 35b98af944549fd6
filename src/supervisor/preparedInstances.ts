/**
 * The part of a failover that concerns an instance which a move has prepared on this node, and whose source was lost
 * before it released the name (rule R6 in protocol.md). The source may have resumed the process, so the prepared state
 * is only one candidate beside the snapshots. The instance serves if its state is the newest, and is replaced otherwise.
 */
import { Effect } from "effect"
import type { Acquired } from "../membership/backend.ts"
import type { Core } from "../node/core.ts"
import type { NameSlot } from "../node/directory/nameSlot.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import type { Decision } from "../protocol/rules/decide.ts"
import { FINAL_SEQ, type Snapshot } from "../protocol/rules/snapshots.ts"
import { finalSnapshot } from "../storage/snapshots/finalSnapshots.ts"
import { finalImage } from "../storage/snapshots/stateLoss.ts"
import type { MoveStates } from "../storage/snapshots/stateRestorer.ts"

/** The highest number that a snapshot of a running instance can have. */
const LAST_ORDINARY_SEQ = FINAL_SEQ.parked - 1
/** Added to a snapshot's number, this orders a state after that snapshot and before the next one. */
const BETWEEN_SNAPSHOTS = 0.5

export const preparedInstanceOf = ({ parts }: Core, { name, sworm }: NameSlot): LocalProcess | undefined => {
  const process = parts.processes.get(sworm, name)
  return process?.status === "prepared" ? process : undefined
}

/** Returns the state of a prepared instance as the snapshot that its source would have taken with the offer. */
const snapshotOfPrepared = (core: Core, process: LocalProcess): Snapshot | undefined => {
  const { handoffSourceSection: holder, offeredState } = process.incomingMove
  const claim = core.names.entry(process.sworm, process.name)?.claim
  const packed = offeredState?.hasState === true ? finalImage(process, true) : undefined
  if (packed === undefined || claim === undefined || holder === undefined) return undefined
  const { epoch, lastSnapshot } = offeredState!
  // Without the number, a snapshot of the same epoch counts as newer only if it has every acknowledged change.
  const seq = lastSnapshot ?? (process.isAtomic ? 0 : LAST_ORDINARY_SEQ)
  const snapshot = finalSnapshot(core, process, "parked", packed, { continuity: claim.continuity, epoch, holder })
  return { ...snapshot, seq: seq + BETWEEN_SNAPSHOTS }
}

/** Returns the states of the unfinished move. A strict backend's copy counts only if it belongs to a later offer. */
export const statesOfMove = (core: Core, process: LocalProcess, acquired: Acquired | undefined): MoveStates => ({
  prepared: snapshotOfPrepared(core, process),
  moved: (acquired?.state?.epoch ?? 0) > process.epoch ? acquired!.state : undefined
})

/**
 * Lets a prepared instance serve, since no newer state was found. If the source has withdrawn its offer, the state may
 * lack later calls, and therefore begins a new lineage.
 */
export const servePrepared = (
  { names, parts }: Core,
  process: LocalProcess,
  { epoch, isWithdrawn, registrations }: Decision & { readonly _tag: "TakeOver" }
): void => {
  // An outdated instance that will reload its stored row keeps its `continuity`, because a new lineage would lose a
  // conflict against an older snapshot.
  const reloadsFromStore = parts.hasSnapshotStore && process.isAtomic &&
    process.type.implementation?.resolveConflict === undefined
  const lineage = isWithdrawn === true && !reloadsFromStore ? { continuity: parts.stamps.next(parts.wallMs()) } : {}
  names.apply(process.sworm, process.name, { _tag: "RaiseEpoch", epoch, registrations, ...lineage })
}

/**
 * Closes a prepared instance whose state is outdated, and runs `start`. The prepared claim stays meanwhile, so that other
 * nodes keep waiting. If no instance starts here, the claim is released, and the name's home tries next.
 */
export const replacePrepared = (
  { hosts, launcher, names, reports }: Core,
  process: LocalProcess,
  start: () => Effect.Effect<unknown>
): Effect.Effect<undefined> => {
  const { name, ref, sworm } = process
  const closed = launcher.discardPrepared(process)
  reports.emit({ _tag: "Stopped", ref })
  const releaseUnlessStarted = Effect.sync(() => {
    const isStillPrepared = names.entry(sworm, name)?.claim?.mode === "prepared"
    if (isStillPrepared) names.apply(sworm, name, { _tag: "Release", successor: undefined })
  })
  return closed.pipe(
    Effect.flatMap(() => hosts.own(sworm) === undefined ? Effect.void : start()),
    Effect.as(undefined),
    Effect.ensuring(releaseUnlessStarted)
  )
}

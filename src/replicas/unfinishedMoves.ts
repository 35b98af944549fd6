/** Turns the states of an unfinished move into snapshots, which compete with those of the replicas in a failover. */
import { finalSnapshot } from "../kinds/snapshots.ts"
import { finalImage } from "../kinds/stateLoss.ts"
import type { Acquired } from "../membership/backend.ts"
import type { HostedType } from "../model/hosted/hostedSworm.ts"
import type { Core } from "../node/core.ts"
import { snapshotPlanOf } from "../process/definition/options.ts"
import { decodeAttachments, packImage } from "../process/image/formats.ts"
import { bytesOf } from "../process/image/packedState.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import type { Held } from "../protocol/rules/claims.ts"
import { currentMoment } from "../protocol/rules/responseCache.ts"
import { FINAL_SEQ, type Snapshot, withMergedInstance, withMergedStates } from "../protocol/rules/snapshots.ts"

/** The highest number that a snapshot of a running instance can have. */
const LAST_ORDINARY_SEQ = FINAL_SEQ.parked - 1
/** Added to a snapshot's number, this orders a state after that snapshot and before the next one. */
const BETWEEN_SNAPSHOTS = 0.5

/** Returns the state of a prepared instance as the snapshot that its source would have taken with the offer. */
export const snapshotOfPrepared = (core: Core, process: LocalProcess): Snapshot | undefined => {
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
    isComplete: snapshotPlanOf(type.options, claim.spec?.options)?.everyMs === 0 &&
      claim.extras?.replicas === undefined,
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

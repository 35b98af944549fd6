/** The state with which a process continues after a failover, and how it is built from snapshots. */
import { describe } from "../util/describe.ts"
import type { HostedType } from "../model/hosted/hostedSworm.ts"
import type { Core } from "../node/core.ts"
import { applyDedup, type DedupTable } from "../process/image/dedupTable.ts"
import { unpackImage } from "../process/image/formats.ts"
import type { InheritedState } from "../process/image/image.ts"
import type { InstanceImage } from "../process/image/merge.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import type { Held } from "../protocol/rules/claims.ts"
import { type ClaimId, nodeOf } from "../protocol/rules/ids.ts"
import type { ClockReading } from "../protocol/rules/responseCache.ts"
import { finalClaimOf, type HolderState, type Snapshot, withMergedStates } from "../protocol/rules/snapshots.ts"
import { joinedBytes } from "../protocol/wire/patchedBytes.ts"
import type { DedupPruner } from "./dedupPruner.ts"

/** A restored state with its metadata. */
export interface RestoredState extends InheritedState {
  readonly ageMs: number
  /** The epoch of the newest snapshot that the state includes. */
  readonly epoch: number
  readonly continuity: number
  /** Whether the state contains the changes of every acknowledged call. */
  readonly isComplete: boolean
  readonly after: ReadonlyArray<ClaimId>
  /** The ids of the closed instances whose final states this state continues. The next claim lists them as merged. */
  readonly merged: ReadonlyArray<ClaimId>
  /**
   * The deduplication tables of the merged instances. A table's responses apply only if the state includes the changes
   * that they acknowledge.
   */
  readonly dedupTables: ReadonlyArray<{ readonly table: () => DedupTable; readonly includesResponses: boolean }>
  /** Why a state that `reset` has skipped can't be decoded. */
  readonly skipped?: string | undefined
}

/** The result when a state exists, but can't be decoded on this node. `undecodable` is the reason. */
export interface UndecodableSnapshot {
  readonly undecodable: string
  /** The snapshots that were found, for a `reset` that discards them. */
  readonly found?: { readonly after: ReadonlyArray<ClaimId>; readonly epoch: number }
}

export const isUndecodable = (
  state: RestoredState | InstanceImage | UndecodableSnapshot | undefined
): state is UndecodableSnapshot => state !== undefined && "undecodable" in state

export const decodeInstanceImage = (
  type: HostedType,
  { continuity, epoch, holder, state }: Snapshot,
  now: ClockReading
): InstanceImage | UndecodableSnapshot => {
  const decoded = unpackImage(type, joinedBytes(state), now)
  if (decoded._tag === "Success") return { section: holder, epoch, continuity, ...decoded.value }
  return { undecodable: `the state that "${nodeOf(holder)}" had can't be read here: ${describe(decoded)}` }
}

/**
 * Yields the ids of the states that an instance includes once it has merged these snapshots and the instances with
 * these claims.
 */
export function* includedStatesOf(
  snapshots: ReadonlyArray<Snapshot>,
  held: ReadonlyArray<Held>
): Generator<HolderState> {
  yield* snapshots
  for (const { claim, section } of held) yield { holder: section, epoch: claim.epoch, seq: 0 }
}

/** The snapshots from which a state is restored. */
export interface StateSources {
  /** The last snapshot of each independent instance, newest first. The list is not empty. */
  readonly snapshots: ReadonlyArray<Snapshot>
  /** The snapshots whose changes the state has. */
  readonly included: ReadonlyArray<Snapshot>
  /** The claims of the instances that the next instance replaces. */
  readonly held: ReadonlyArray<Held>
}

/** Completes the image that these sources have given, or says which states a `reset` would discard with it. */
export const restoredState = (
  { parts: { wallMs } }: Core,
  pruner: DedupPruner,
  image: InstanceImage | UndecodableSnapshot,
  { held, included, snapshots }: StateSources
): RestoredState | UndecodableSnapshot => {
  const newest = snapshots[0]!
  const after = withMergedStates(newest.after, includedStatesOf(snapshots, held))
  if (isUndecodable(image)) return { ...image, found: { after, epoch: newest.epoch } }
  return {
    state: image.state,
    form: image.form,
    answers: image.answers,
    timerState: image.timerState,
    ledger: image.ledger,
    ageMs: Math.max(0, wallMs() - newest.takenMs),
    epoch: newest.epoch,
    continuity: image.continuity,
    isComplete: newest.isComplete,
    after,
    merged: snapshots.flatMap(finalClaimOf),
    dedupTables: snapshots.map((snapshot) => ({
      table: () => pruner.tableOf(snapshot),
      includesResponses: included.includes(snapshot)
    }))
  }
}

/** Tells a restored process which calls its earlier instances have handled, since the callers may retry them. */
export const applyRestored = ({ parts }: Core, process: LocalProcess, { dedupTables }: RestoredState): void => {
  for (const { includesResponses, table } of dedupTables) {
    const options = { isComplete: true, includesResponses, isUnstored: process.isDurable }
    applyDedup(parts, process.sworm, process.name, process, table(), options)
  }
  parts.dispatch.casts.markRestored(process)
}

/**
 * Keeps an outdated copy from overwriting acknowledged changes in the snapshot store.
 *
 * The store accepts the writer with the highest epoch. But an outdated copy can get a higher epoch, too: by a restart, a move,
 * a merge with a third copy, or above a promise. So an `"eachCall"` copy reads the store before its first write under a new
 * epoch. If another copy of its lineage has written there, it fast-forwards to that state first. Each stored state then
 * descends from the one before, and contains every acknowledged change.
 *
 * Types with `resolveConflict` need this only with durable names. Their states are merged when the copies meet, but a copy that
 * has left memory meets none: its stored state is merged instead.
 *
 * A copy of any type that has started from a replica, or met a dead copy, while the store was away reads the store before its
 * next write, too. A stored state that it lacks is merged like that of any dead copy.
 */
import { Effect, Exit } from "effect"
import type { Claim } from "../protocol/rules/claims.ts"
import { msgpack } from "../protocol/wire/codec.ts"
import { joinedBytes } from "../protocol/wire/patchedBytes.ts"
import { areSame } from "../protocol/wire/patches.ts"
import { type PackedState, unpackState } from "../image/packedState.ts"
import { isIn, type Snapshot } from "../protocol/rules/snapshots.ts"
import type { Core } from "../node/core.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import type { StorageOutcome } from "../process/commits.ts"
import type { ProcessSnapshots } from "../process/takeSnapshots.ts"
import { isLeft } from "./formerHolders.ts"
import { orMissing, outcomeOf, type Stored } from "./stored.ts"

/**
 * Merges a stored state into a process, if that still has this epoch. `isAhead`: the state has all that the process has
 * acknowledged, and replaces its state.
 */
export type MergeStored = (
  process: LocalProcess,
  epoch: number,
  stored: Snapshot,
  isAhead: boolean
) => Effect.Effect<void>

/** Whether the process reads the store before its first write under each epoch. */
export const catchesUp = ({ parts }: Core, { snapshots, type }: LocalProcess): boolean =>
  snapshots?.isEachCall === true && parts.hasSnapshotStore && type.implementation?.resolveConflict === undefined

/** The same for a process with `resolveConflict`, which merges what it finds. */
const mergesStored = ({ parts }: Core, { hosted, snapshots, type }: LocalProcess): boolean =>
  snapshots?.isEachCall === true && parts.hasSnapshotStore && type.implementation?.resolveConflict !== undefined &&
  hosted.names === "durable" && parts.authority === undefined

const readsStore = (core: Core, process: LocalProcess): boolean =>
  catchesUp(core, process) || mergesStored(core, process)

/**
 * Whether the process has to take its first snapshot before it moves on. Until then its claim doesn't list its predecessors,
 * and the target would take their stored state for that of another copy. Nor would the target know that the store is unread.
 */
export const storesBeforeMove = (core: Core, process: LocalProcess): boolean =>
  process.snapshots?.ancestry.isStoreUnread === true ||
  (readsStore(core, process) && process.snapshots?.isFirstDue === true)

/**
 * Whether a stored snapshot only repeats the state from which a periodic copy has started, as when its holder got other
 * replicas. Merging it would drop the changes of the copy for nothing.
 */
const isStartOf = ({ isEachCall, packed }: ProcessSnapshots, stored: Snapshot): boolean => {
  if (isEachCall || packed === undefined) return false
  const stateIn = (state: PackedState): Uint8Array => new Uint8Array(msgpack.encode(unpackState(state)))
  try {
    return areSame(stateIn(packed), stateIn(joinedBytes(stored.state)))
  } catch {
    return false
  }
}

export class CatchUp {
  readonly #core: Core
  readonly #stored: Stored
  readonly #mergeStored: MergeStored

  constructor(core: Core, stored: Stored, mergeStored: MergeStored) {
    this.#core = core
    this.#stored = stored
    this.#mergeStored = mergeStored
  }

  /** Whether the process has to read the store before it writes. */
  isDue(process: LocalProcess): boolean {
    return readsStore(this.#core, process) && process.snapshots?.ancestry.checkedEpoch !== process.epoch
  }

  /** Reads the store, and fences it against lower epochs. Returns why the process may not write yet, if so. */
  check(process: LocalProcess, claim: Claim): Effect.Effect<StorageOutcome | undefined> {
    const checked = (): undefined => void process.snapshots?.ancestry.checked(claim.epoch)
    return Effect.matchEffect(orMissing(this.#stored.fence(process.sworm, process.name, claim.epoch)), {
      onFailure: (failure) => Effect.succeed(outcomeOf(failure)),
      onSuccess: (stored): Effect.Effect<StorageOutcome | undefined> => {
        const isMerged = mergesStored(this.#core, process)
        // it may be of a later registration, and then the store of names refuses this claim
        const isForeign = stored !== undefined && stored.continuity !== claim.continuity
        return Effect.mapEager(isForeign ? process.keepClaim() : Exit.succeed("kept" as const), (outcome) => {
          if (outcome !== "kept") return outcome
          const isLacked = stored !== undefined &&
            (isMerged ? this.#isUnmerged(stored, process, claim) : this.#isAhead(stored, process, claim))
          if (!isLacked) return checked()
          // forked: it waits for the call that waits for this outcome
          this.#core.parts.fork(this.#mergeStored(process, claim.epoch, stored, !isMerged))
          return "superseded"
        })
      }
    })
  }

  /** Reads the store for a copy that has gone on without its answer. Returns why the copy may not write there yet, if so. */
  readUnread(process: LocalProcess, claim: Claim): Effect.Effect<StorageOutcome | undefined> {
    const { name, snapshots, sworm } = process
    if (snapshots?.ancestry.isStoreUnread !== true) return Effect.undefined
    return Effect.match(orMissing(this.#stored.fence(sworm, name, claim.epoch)), {
      onFailure: outcomeOf,
      onSuccess: (stored) => {
        if (stored === undefined || !this.#isUnmerged(stored, process, claim) || isStartOf(snapshots, stored)) {
          snapshots.ancestry.noteStoreUnread(false)
          return undefined
        }
        this.#core.parts.fork(this.#mergeStored(process, claim.epoch, stored, false))
        return "superseded"
      }
    })
  }

  /** Whether the process lacks the stored state, and no living copy will bring it. */
  #isUnmerged(stored: Snapshot, { name, snapshots, sworm, type }: LocalProcess, { merged }: Claim): boolean {
    const { directory, members, node } = this.#core.parts
    const view = directory.view(sworm, name)
    return stored.type === type.name && stored.epoch > view.endedEpoch &&
      isLeft(view, stored.holder, members.isGone(stored.holder) || stored.holder === node.section) &&
      snapshots?.ancestry.descendsFrom(stored, node.section) === false &&
      !isIn([...snapshots.ancestry.after, ...merged], stored)
  }

  /** Whether the stored state has changes that the process lacks, and that its write would replace. */
  #isAhead(stored: Snapshot, { name, snapshots, sworm, type }: LocalProcess, { continuity, epoch }: Claim): boolean {
    const { directory, node } = this.#core.parts
    const isOfLineage = stored.isComplete && stored.continuity === continuity && stored.type === type.name &&
      stored.epoch > directory.view(sworm, name).endedEpoch
    // the store takes two copies of one node with the same epoch for one writer
    const isReplaced = stored.epoch < epoch || (stored.epoch === epoch && stored.holder === node.section)
    return isOfLineage && isReplaced && snapshots?.ancestry.descendsFrom(stored, node.section) === false
  }
}

/** The interface between the snapshots of a process and its node, which commits them (`src/storage/commit`). */
import type { Effect } from "effect"
import type { LogParts, NodeMemory } from "../../model/hosted/selfInternals.ts"
import type { PageCache } from "../../model/rows/pageCache.ts"
import type { FoundItems, ItemQuery } from "../../model/rows/transactions.ts"
import type { MovedCall } from "../../protocol/rules/calls.ts"
import type { SnapshotId } from "../../protocol/rules/snapshots.ts"
import { earliestMs } from "../../protocol/rules/timers.ts"
import type { Image, TimerState } from "../image/image.ts"
import type { PackedState } from "../image/packedState.ts"

/** The result of one attempt to write a snapshot. */
export type CommitOutcome =
  | { readonly _tag: "Stored" }
  /** A replica or a store has not answered. */
  | { readonly _tag: "Failed" }
  /** Another instance of the process takes precedence, or has committed a state that this instance lacks. */
  | { readonly _tag: "Superseded" }
  /** `Refused`: another cluster uses the store. `Unencodable`: the state can't be encoded. */
  | { readonly _tag: "Refused" | "Unencodable"; readonly detail: string }

export const STORED: CommitOutcome = { _tag: "Stored" }
export const FAILED: CommitOutcome = { _tag: "Failed" }
export const SUPERSEDED: CommitOutcome = { _tag: "Superseded" }

/** Delay before a failed commit is tried again. */
export const RETRY_MS = 100

/** A snapshot that is to be committed. */
export interface TakenSnapshot {
  readonly image: Image
  /** The encoded snapshot: the state with the timers, sends and remembered responses. */
  readonly state: PackedState
  readonly seq: number
  /** The time at which the snapshot was taken, in ms since 1970. */
  readonly takenMs: number
  /** Replies that wait for this snapshot. They are stored with it, for the deduplication of retried calls. */
  readonly answered: ReadonlyArray<MovedCall>
  /** The previous snapshot. A replica that has it gets only the difference. */
  readonly before: ReplicatedState | undefined
  /**
   * Whether the process has replaced its data since, for example after a crash, in which case this snapshot must not be
   * written.
   */
  isVoid(): boolean
}

export interface ReplicatedState extends SnapshotId {
  readonly state: PackedState
}

/** Reads the items, such as collection entries, that are stored with the snapshot of one process. */
export interface ItemAccess {
  /** Whether all hosts of the sworm commit to this store. */
  readonly isShared: boolean
  readonly newId: () => string
  readonly memory: NodeMemory
  readonly cache: PageCache
  readonly read: (query: ItemQuery) => Effect.Effect<FoundItems, { readonly detail: string }>
}

/** The operations on the stores that a node provides to its processes. */
export interface StorageOwner<P> {
  /** The node's implementation of logs, or `undefined` without a snapshot store. */
  readonly logParts: LogParts | undefined
  readonly hasStore: boolean
  commit(process: P, taken: TakenSnapshot): Effect.Effect<CommitOutcome>
  /** Whether the quorum allows a commit of the process. */
  mayCommit(process: P): boolean
  schedule(process: P, inMs: number): void
  /** Whether the process's row in the snapshot store also holds its metadata, groups, aliases and lease renewals. */
  storesClaimChangesInRow(process: P): boolean
  /**
   * Whether the process is store-backed: its row in the snapshot store is the source of truth, and the instance is only
   * a cache of that row.
   */
  isStoreBacked(process: P): boolean
  /** Whether the process is deleted by a single transaction that covers both the snapshot store and the name store. */
  isTransactional(process: P): boolean
  /**
   * Stores a deletion of the process that this instance has decided. Returns `undefined` if no commit is needed,
   * because no other instance can have changes that this instance lacks.
   */
  writeDeletion(process: P, isDue?: () => boolean): Effect.Effect<CommitOutcome> | undefined
  /**
   * Returns the reader of the process's collection entries, or `undefined` unless its turns are committed by database
   * transactions.
   */
  itemsOf(process: P): ItemAccess | undefined
  /** Waits until the process's record in the name store refers to this instance. */
  awaitRecord(process: P): Effect.Effect<CommitOutcome>
  /** Whether the process's record in the name store refers to another instance. */
  isOutdated(process: P): Effect.Effect<boolean>
  /** Explains to a caller why another instance owns its process. */
  readonly outdatedReason: string
}

/**
 * How long after a stored `stop` the name store has the process woken to finish its deletion, unless it has been
 * deleted by then.
 */
export const WAKE_AFTER_STOP_MS = 10_000

/**
 * Returns the time at which a process has to be awake for its next timer or its pending `stop`. `atMs` is the time at
 * which the timer state was stored.
 */
export const dueMsOf = (timerState: TimerState | undefined, atMs: number): number =>
  timerState === undefined
    ? Infinity
    : Math.min(earliestMs(timerState.timers), timerState.isStopping ? atMs + WAKE_AFTER_STOP_MS : Infinity)

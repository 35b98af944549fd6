/** The interface between the snapshots of a process and its node, which commits them (`src/storage/commit`). */
import type { Effect } from "effect"
import type { LogParts } from "../model/hosted/ownCode.ts"
import type { Agenda, Image } from "./image/image.ts"
import type { PackedState } from "./image/packedState.ts"
import type { MovedCall } from "../protocol/rules/calls.ts"
import type { SnapshotId } from "../protocol/rules/snapshots.ts"
import type { PageCache } from "../model/rows/pageCache.ts"
import type { FoundItems, ItemQuery } from "../model/rows/transactions.ts"
import { earliestMs } from "../protocol/rules/timers.ts"

/** The result of one attempt to write a snapshot. */
export type CommitOutcome =
  | { readonly _tag: "Stored" }
  /** A replica or a store has not answered. */
  | { readonly _tag: "Failed" }
  /** Another instance of the process takes precedence, or has committed a state that this instance lacks. */
  | { readonly _tag: "Superseded" }
  /** `Refused`: another cluster uses the store. `Unfit`: the state can't be encoded. */
  | { readonly _tag: "Refused" | "Unfit"; readonly detail: string }

export const STORED: CommitOutcome = { _tag: "Stored" }
export const FAILED: CommitOutcome = { _tag: "Failed" }
export const SUPERSEDED: CommitOutcome = { _tag: "Superseded" }

/** Delay before a failed commit is tried again. */
export const RETRY_MS = 100

/** A snapshot that is to be committed. */
export interface TakenSnapshot {
  readonly image: Image
  /** The bytes of the image. */
  readonly state: PackedState
  readonly seq: number
  /** The time at which the snapshot was taken, in ms since 1970. */
  readonly takenMs: number
  /** Replies that wait for this snapshot. They are stored with it, for the deduplication of retried calls. */
  readonly answered: ReadonlyArray<MovedCall>
  /** The previous snapshot. A replica that has it gets only the difference. */
  readonly before: ReplicatedState | undefined
  /** Whether the process has replaced its image since, in which case this snapshot must not be written. */
  isVoid(): boolean
}

export interface ReplicatedState extends SnapshotId {
  readonly state: PackedState
}

/** The access to the items, such as collection entries, in the row of one process. */
export interface ItemAccess {
  /** Whether all hosts of the sworm commit to this store. */
  readonly isShared: boolean
  readonly newId: () => string
  readonly memory: { isFull(moreBytes: number): boolean }
  readonly cache: PageCache
  readonly read: (query: ItemQuery) => Effect.Effect<FoundItems, { readonly detail: string }>
}

export interface StorageOwner<P> {
  /** The node's implementation of logs, or `undefined` without a snapshot store. */
  readonly logParts: LogParts | undefined
  readonly hasStore: boolean
  commit(process: P, taken: TakenSnapshot): Effect.Effect<CommitOutcome>
  schedule(process: P, inMs: number): void
  /** Whether the process's row stores its metadata, groups, aliases and lease renewals. */
  storesOrders(process: P): boolean
  /** Whether the process's row is the source of truth, so that the instance is only a cache of the row. */
  isCached(process: P): boolean
  /** Whether the process is deleted by one transaction on its row and its name's record. */
  hasLife(process: P): boolean
  /**
   * Commits an end that this instance has decided. Returns `undefined` if no other instance can have changes that this
   * instance lacks.
   */
  commitEnd(process: P, isDue?: () => boolean): Effect.Effect<CommitOutcome> | undefined
  /** Returns the access to the process's items, or `undefined` unless its turns are committed by transactions. */
  itemsOf(process: P): ItemAccess | undefined
  /** Waits until the record of a durable name has the claim of this instance. */
  awaitRecord(process: P): Effect.Effect<CommitOutcome>
  /** Whether the record of a durable name belongs to another instance. */
  isOutdated(process: P): Effect.Effect<boolean>
}

/** How long after a stored `stop` the name's record wakes the process, unless it has ended by then. */
export const WAKE_AFTER_STOP_MS = 10_000

/** Returns the time at which a process has to be awake, given an agenda that was stored at `atMs`. */
export const dueMsOf = (agenda: Agenda | undefined, atMs: number): number =>
  agenda === undefined
    ? Infinity
    : Math.min(earliestMs(agenda.timers), agenda.isStopping ? atMs + WAKE_AFTER_STOP_MS : Infinity)

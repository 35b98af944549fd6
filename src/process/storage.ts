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

export type CommitOutcome =
  | { readonly _tag: "Stored" }
  /** A replica or a store has not answered. */
  | { readonly _tag: "Failed" }
  /** Another copy of the process goes first, or has committed a state that this one lacks. */
  | { readonly _tag: "Superseded" }
  /** `Refused`: another cluster uses the store. `Unfit`: the state can't be encoded. */
  | { readonly _tag: "Refused" | "Unfit"; readonly detail: string }

export const STORED: CommitOutcome = { _tag: "Stored" }
export const FAILED: CommitOutcome = { _tag: "Failed" }
export const SUPERSEDED: CommitOutcome = { _tag: "Superseded" }

/** Delay before a failed commit is tried again. */
export const RETRY_MS = 100

/** A snapshot that is to be committed. */
export interface Taken {
  readonly image: Image
  /** The bytes of the image. */
  readonly state: PackedState
  readonly seq: number
  /** In ms since 1970. */
  readonly takenMs: number
  /** Replies that wait for this snapshot. They are stored with it, for the deduplication of retried calls. */
  readonly answered: ReadonlyArray<MovedCall>
  /** The previous snapshot, which the replicas may have: then only the difference is sent. */
  readonly before: ReplicatedState | undefined
  /** Whether the process has replaced its image since: then this one must not be written. */
  isVoid(): boolean
}

export interface ReplicatedState extends SnapshotId {
  readonly state: PackedState
}

/** The items of one row. */
export interface ItemAccess {
  /** Whether all hosts of the sworm commit to this store. */
  readonly isShared: boolean
  readonly newId: () => string
  readonly memory: { isFull(moreBytes: number): boolean }
  readonly cache: PageCache
  readonly read: (query: ItemQuery) => Effect.Effect<FoundItems, { readonly detail: string }>
}

export interface StorageOwner<P> {
  /** `undefined` without a snapshot store. */
  readonly logParts: LogParts | undefined
  readonly hasStore: boolean
  commit(process: P, taken: Taken): Effect.Effect<CommitOutcome>
  schedule(process: P, inMs: number): void
  /** Whether its row has its metadata, groups, aliases and renewals. */
  storesOrders(process: P): boolean
  /** Whether its row is the source of truth. */
  isCached(process: P): boolean
  /** Whether it ends by a transaction of its row and its record. */
  hasLife(process: P): boolean
  /** Commits an end that this copy has decided; `undefined` if no other copy can have changes that it lacks. */
  commitEnd(process: P, isDue?: () => boolean): Effect.Effect<CommitOutcome> | undefined
  /** `undefined` unless its turns are committed by transactions. */
  itemsOf(process: P): ItemAccess | undefined
  /** Waits until the record of a durable name has its claim. */
  awaitRecord(process: P): Effect.Effect<CommitOutcome>
  /** Whether the record of a durable name is that of another copy. */
  isOutdated(process: P): Effect.Effect<boolean>
}

/** How long after a stored `stop` the name's record wakes the process, unless it has ended by then. */
export const END_MS = 10_000

/** When a process with this agenda, stored at `atMs`, has to run. */
export const dueMsOf = (agenda: Agenda | undefined, atMs: number): number =>
  agenda === undefined ? Infinity : Math.min(earliestMs(agenda.timers), agenda.isStopping ? atMs + END_MS : Infinity)

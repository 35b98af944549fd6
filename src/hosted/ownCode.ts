/** The members of a running process that `Process.commit`, `Process.markBusy`, `Log` and `Collection` reach through its `self`. */
import type { Effect } from "effect"
import type { CallError, SnapshotStoreError } from "../SwormError.ts"
import type { RangeEntry, RowRange } from "../rows/transactions.ts"
import type { HostedType, PlainCodec } from "./hosted.ts"

/** The items in the snapshot store that hold the parts of logs. */
export interface LogParts {
  readonly get: (key: string) => Effect.Effect<Uint8Array | undefined, SnapshotStoreError>
  readonly remove: (key: string) => Effect.Effect<void, SnapshotStoreError>
  /** Returns a text that no other call returns, on any node. */
  readonly newId: () => string
}

export interface CommittingSelf {
  commit<A, E, R>(change: Effect.Effect<A, E, R>, timeoutMs: number): Effect.Effect<A, E | CallError, R>
}

export interface LoggingSelf {
  readonly logParts: LogParts
  /** Keys of the stored parts whose entries the state still has. */
  readonly storedParts: ReadonlyArray<string>
}

/** The collections of one process, with encoded keys and values. An error undoes the turn, whether or not it is caught. */
export interface EntryAccess {
  get(collection: string, keys: ReadonlyArray<string>): Effect.Effect<ReadonlyArray<Uint8Array | undefined>, CallError>
  list(
    collection: string,
    range: Omit<RowRange, "sworm"> & { readonly to: string }
  ): Effect.Effect<ReadonlyArray<RangeEntry>, CallError>
  /** Removes the entry without a value, and all without a key. */
  write(collection: string, key?: string, value?: Uint8Array): Effect.Effect<void, CallError>
  refuse(detail: string): Effect.Effect<never, CallError>
}

export interface CollectingSelf {
  readonly entries: EntryAccess
}

export interface DeclaredCollection {
  readonly codec: PlainCodec
  readonly keys: "text" | "integer"
}

const collections = new WeakMap<object, Map<string, DeclaredCollection>>()

/** The collections of a process type. They are found by its `views`, as its logs are. */
export const collectionsOf = ({ views }: { readonly views: object }): Map<string, DeclaredCollection> => {
  if (!collections.has(views)) collections.set(views, new Map())
  return collections.get(views)!
}

/** The process types of each class that `Sworm.Service` has made, by its `receiver`, which subclasses inherit. */
export const typesOfSworms: WeakMap<object, ReadonlyArray<HostedType>> = new WeakMap()

export interface BusyTimers {
  markBusy(isBusy: boolean): Effect.Effect<void>
}

/** The process types that have a `Log`, by their `views`: `Sends.from` copies a type, and keeps that map. */
export const typesWithLogs: WeakSet<object> = new WeakSet()

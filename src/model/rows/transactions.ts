/**
 * The transactions of Sworm's own stores. They are found by the identity of a store and of its methods: a program that wraps
 * one, as in `{ ...store, put }`, expects every write to pass through its methods.
 */
import type { Effect } from "effect"
import type { NameStore, StoredName, WrittenName } from "../../NameStore.ts"
import type { SnapshotStoreError } from "../../SwormError.ts"

/** The sworm of items: records in the snapshot store that belong to a row, such as older answers and the parts of logs. */
export const ITEMS = ""

/** Sets an item, or removes it. */
export type ItemWrite = readonly [key: string, value: Uint8Array | undefined]

export interface RowCommit {
  readonly sworm: string
  readonly name: string
  readonly version: number
  readonly id: string
  /** The id of the row to replace. Without one, only the condition of `FencedSnapshots.put` applies. */
  readonly over: string | undefined
  readonly data: Uint8Array
  /** Has each key once. */
  readonly items: ReadonlyArray<ItemWrite>
  /** Replaces the name's record, which must have the revision before, or be missing for revision 1. */
  readonly record?: WrittenName | undefined
}

/** Names from `from` on and before `to`, in the order of their UTF-8. */
export interface RowRange {
  readonly sworm: string
  readonly from: string
  readonly to: string | undefined
  readonly limit: number
  readonly isReversed?: boolean | undefined
}

export type RangeEntry = readonly [name: string, data: Uint8Array]

/** Selects items by a range, or by at most 1,024 keys. */
export type ItemQuery = Omit<RowRange, "sworm"> | { readonly keys: ReadonlyArray<string> }

export interface FoundItems {
  /** The last commit of their row, at the same moment. */
  readonly id: string | undefined
  readonly items: ReadonlyArray<RangeEntry>
}

export interface StoredParts {
  readonly own: StoredName | undefined
  /** The record that has the name as an alias. */
  readonly aliased: StoredName | undefined
  /** What `get` returns. A store may leave it out, as it does for a large one. */
  readonly row?: { readonly data: Uint8Array | undefined } | undefined
}

/** Reads what the start of a name needs by one request. */
export type LookUp = (sworm: string, name: string, withRow: boolean) => Effect.Effect<StoredParts, SnapshotStoreError>

export interface Transactions {
  /** The store whose records a commit can include. */
  readonly names: NameStore | undefined
  /** Only with `names`. */
  readonly lookUp?: LookUp | undefined
  /** Writes all of a commit, or returns `false` and writes nothing. Repeating it does no harm, however late. */
  readonly commit: (commit: RowCommit) => Effect.Effect<boolean, SnapshotStoreError>
  /** Like `items`, it answers in the order of the names, and ends early at a limit in bytes (`pages.ts`). */
  readonly range: (range: RowRange) => Effect.Effect<ReadonlyArray<RangeEntry>, SnapshotStoreError>
  readonly items: (sworm: string, name: string, query: ItemQuery) => Effect.Effect<FoundItems, SnapshotStoreError>
  /** Returns the greatest name that it has removed, if any. */
  readonly removeRange: (range: RowRange) => Effect.Effect<string | undefined, SnapshotStoreError>
  /** Removes a row if it is still that of this commit. */
  readonly removeRow: (sworm: string, name: string, id: string) => Effect.Effect<void, SnapshotStoreError>
}

/** The members of a `SnapshotStore` that a transaction passes by. */
interface WritingStore {
  readonly put: unknown
  readonly remove: unknown
  readonly fenced?: { readonly put: unknown } | undefined
}

const known = new WeakMap<object, () => Transactions | undefined>()

export const withTransactions = <Store extends WritingStore>(store: Store, transactions: Transactions): Store => {
  const [{ put, remove }, fencedPut, write] = [store, store.fenced?.put, transactions.names?.write]
  const isIntact = (): boolean =>
    store.put === put && store.remove === remove && store.fenced?.put === fencedPut &&
    transactions.names?.write === write
  known.set(store, () => isIntact() ? transactions : undefined)
  return store
}

export const transactionsOf = (store: object | undefined): Transactions | undefined => store && known.get(store)?.()

/**
 * Describes the collections that process types declare, and the interface through which `Collection` reads and writes
 * them.
 */
import { type Effect, Function } from "effect"
import type { RangeEntry, RowRange } from "../rows/transactions.ts"
import { sharedByCopies } from "../../util/sharedByCopies.ts"
import type { HostedReceiver, HostedType, PlainCodec } from "./hostedSworm.ts"
import type { NodeMemory, SelfInternals } from "./selfInternals.ts"

/**
 * The state of one scan through a collection, which all pages that are reached through `next` share. The state records
 * who has read the previous page, and the collection's generation at that time, which changes when the collection is
 * cleared.
 */
export interface EntryScan {
  last?: { readonly reader: object | undefined; readonly generation: string }
}

/**
 * Gives access to the collections of one process, with encoded keys and values. A store error fails the caller of the
 * current message, so the handler never sees the error.
 */
export interface EntryAccess {
  get(collection: string, keys: ReadonlyArray<string>): Effect.Effect<ReadonlyArray<Uint8Array | undefined>>
  list(
    collection: string,
    range: Omit<RowRange, "sworm"> & { readonly to: string },
    scan: EntryScan
  ): Effect.Effect<ReadonlyArray<RangeEntry>>
  /** Writes an entry. Without `value`, it removes the entry, and without `key`, it clears the whole collection. */
  write(collection: string, key?: string, value?: Uint8Array): Effect.Effect<void>
  /** The collections of the process's type. */
  readonly declared: ReadonlyMap<string, DeclaredCollection>
  /** An object whose identity stands for the process, for use as a key in maps. */
  readonly owner: object
  /** The same for the turn in which the calling code runs, if any. */
  readonly turn: object | undefined
  readonly memory: NodeMemory
  /** Decodes the entries of a read. Fails as soon as the node lacks the memory for the remaining entries. */
  decode<A, B>(
    entries: ReadonlyArray<A>,
    sizeOf: (entry: A) => number,
    decode: (entry: A, index: number) => B
  ): Effect.Effect<Array<B>>
  /** Fails the current message, and logs that the process can't do `operation`. */
  reject(detail: string, operation?: string): Effect.Effect<never>
}

export type CollectionInternals = SelfInternals & { readonly entries: EntryAccess }

export interface DeclaredCollection {
  readonly codec: PlainCodec
  readonly keys: "text" | "integer"
  /** Replaces the name of a hidden collection in errors. */
  description?: string
}

const collectionsByViews = /* @__PURE__ */ sharedByCopies(
  "collectionsByViews",
  () => Function.memoize((_views: object) => new Map<string, DeclaredCollection>())
)

/**
 * Returns the collections of a process type. The type's `views` map is the key, because copies of a type share that
 * map.
 */
export const collectionsOf = ({ views }: { readonly views: object }): Map<string, DeclaredCollection> =>
  collectionsByViews()(views)

export const hasCollections = ({ declared }: HostedType): boolean => collectionsOf(declared).size > 0

/** The schemas of a sworm, for code that reads the sworm's store without starting a node. */
export interface DeclaredSworm {
  readonly types: ReadonlyArray<HostedType>
  /** Decodes a name into its typed key. Throws if the name is not a valid key. */
  readonly keyOf: (name: string) => unknown
  readonly metadata: PlainCodec | undefined
  /** The process types of other sworms that this sworm's `toLayer` calls have declared as receivers of sends. */
  readonly receivers: Set<HostedReceiver>
}

/**
 * The schemas of each class that `Sworm.Service` has created. The key is the class's `receiver` property, which
 * subclasses inherit.
 */
export const declaredSworms: () => WeakMap<object, DeclaredSworm> = /* @__PURE__ */ sharedByCopies(
  "declaredSworms",
  () => new WeakMap()
)

/** Maps each object that a sworm's `receiver` function has returned to the internal description that sends use. */
export const declaredReceivers: () => WeakMap<object, HostedReceiver> = /* @__PURE__ */ sharedByCopies(
  "receivers",
  () => new WeakMap()
)

/** The class of a sworm that stores messages for another sworm's processes, as an inbox does. */
export interface ForwardingSworm {
  readonly key: string
  readonly receiver: (type: never) => unknown
}

/** The sworm that stores messages for each type of a `DeclaredSworm`. `States.check` checks both sworms together. */
export const forwardingSworms: () => WeakMap<HostedType, ForwardingSworm> = /* @__PURE__ */ sharedByCopies(
  "forwardingSworms",
  () => new WeakMap()
)

/**
 * Makes errors describe a collection's entries instead of naming the collection, which a module hides from its users.
 */
export const describeCollectionAs = (
  { name, type }: { readonly name: string; readonly type: Parameters<typeof collectionsOf>[0] },
  description: string
): void => {
  collectionsOf(type).get(name)!.description = description
}

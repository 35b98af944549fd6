/** The collections that process types declare, and the access to them that `Collection` finds in a `self`. */
import { type Effect, Function } from "effect"
import type { RangeEntry, RowRange } from "../rows/transactions.ts"
import type { HostedReceiver, HostedType, PlainCodec } from "./hosted.ts"
import type { SelfInternals } from "./ownCode.ts"

/** Shared by the pages that follow each other by `next`: who has read the last one, and from which generation. */
export interface EntryScan {
  last?: { readonly reader: object | undefined; readonly generation: string }
}

/** The collections of one process, with encoded keys and values. An error goes to the message's caller, not to its code. */
export interface EntryAccess {
  get(collection: string, keys: ReadonlyArray<string>): Effect.Effect<ReadonlyArray<Uint8Array | undefined>>
  list(
    collection: string,
    range: Omit<RowRange, "sworm"> & { readonly to: string },
    scan: EntryScan
  ): Effect.Effect<ReadonlyArray<RangeEntry>>
  /** Removes the entry without a value, and all without a key. */
  write(collection: string, key?: string, value?: Uint8Array): Effect.Effect<void>
  /** The collections of the process's type. */
  readonly declared: ReadonlyMap<string, DeclaredCollection>
  /** Identifies the process. */
  readonly owner: object
  /** Decodes the result of a read. It fails as soon as the node has no memory for the rest. */
  decode<A, B>(
    found: ReadonlyArray<A>,
    sizeOf: (one: A) => number,
    decode: (one: A, at: number) => B
  ): Effect.Effect<Array<B>>
  refuse(detail: string): Effect.Effect<never>
}

export type CollectingInternals = SelfInternals & { readonly entries: EntryAccess }

export interface DeclaredCollection {
  readonly codec: PlainCodec
  readonly keys: "text" | "integer"
}

const collections = Function.memoize((_views: object) => new Map<string, DeclaredCollection>())

/** The collections of a process type. They are found by its `views`, as its logs are. */
export const collectionsOf = ({ views }: { readonly views: object }): Map<string, DeclaredCollection> =>
  collections(views)

export const hasCollections = ({ declared }: HostedType): boolean => collectionsOf(declared).size > 0

/** The schemas of a sworm, for code that reads its store without a node. */
export interface DeclaredSworm {
  readonly types: ReadonlyArray<HostedType>
  /** Throws if a name encodes no key. */
  readonly keyOf: (name: string) => unknown
  readonly metadata: PlainCodec | undefined
  /** The process types of other sworms that its `toLayer` has named as receivers of sends. */
  readonly receivers: Set<HostedReceiver>
}

/** Each class that `Sworm.Service` has made, by its `receiver`, which subclasses inherit. */
export const declaredSworms: WeakMap<object, DeclaredSworm> = new WeakMap()

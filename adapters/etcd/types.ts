/**
 * The types of the etcd client's requests and results. Revisions are integers, and lease ids are strings because they
 * have 64 bits.
 */
import type { Effect } from "effect"

/**
 * Selects one key, all keys with a prefix, or a range of keys that excludes its end. The empty prefix selects all keys.
 */
export type Keys =
  | { readonly key: string }
  | { readonly prefix: string }
  | { readonly from: string; readonly to: string }

/** A key with its value, its revisions and its lease. */
export interface KeyValue {
  /** The key, decoded as UTF-8. */
  readonly key: string
  readonly value: Uint8Array
  /** The revision in which the key was created. */
  readonly createRevision: number
  /** The revision of the last change. */
  readonly modRevision: number
  /** The number of writes since the key was created, starting at 1. */
  readonly version: number
  /** The lease with which the key expires, or `"0"` if the key has no lease. */
  readonly lease: string
}

/** The options of a read. @internal */
export interface RangeOptions {
  /** Read as of this revision. Default: the latest. */
  readonly revision?: number | undefined
  /**
   * Reads from a single member, which may return outdated data but is faster and works without a leader. Default
   * `false`, which makes the read linearizable.
   */
  readonly serializable?: boolean | undefined
  /** The maximum number of keys. Default: all. */
  readonly limit?: number | undefined
  /** Return keys without their values. Default `false`. */
  readonly keysOnly?: boolean | undefined
}

/** The keys that a read has found, at one revision. @internal */
export interface RangeResult {
  /** The store's revision at the time of the read. */
  readonly revision: number
  /** The keys and their values, ordered bytewise by key. */
  readonly kvs: ReadonlyArray<KeyValue>
  /** The number of matching keys, regardless of the limit. */
  readonly count: number
}

/** The options of a write. @internal */
export interface PutOptions {
  /** The key is deleted when this lease expires. Default: the key doesn't expire. */
  readonly lease?: string | undefined
  /** Return the previous value. Default `false`. */
  readonly previous?: boolean | undefined
}

/** The revision of a write, and the previous value if it was requested. @internal */
export interface PutResult {
  /** The revision that this write made. */
  readonly revision: number
  readonly previous?: KeyValue
}

/** The revision of a deletion, and what it has removed. @internal */
export interface DeleteResult {
  readonly revision: number
  readonly deleted: number
  /** The deleted keys, if requested. */
  readonly previous: ReadonlyArray<KeyValue>
}

/** The operator of a transaction's condition. @internal */
export type Comparison = "=" | "!=" | "<" | ">"

/**
 * A condition on a key. For a missing key, the version, the revisions and the lease are 0, and any comparison of the
 * value is false.
 *
 * @internal
 */
export type Compare =
  | { readonly key: string; readonly version: number; readonly is?: Comparison }
  | { readonly key: string; readonly createRevision: number; readonly is?: Comparison }
  | { readonly key: string; readonly modRevision: number; readonly is?: Comparison }
  | { readonly key: string; readonly value: string | Uint8Array; readonly is?: Comparison }
  | { readonly key: string; readonly lease: string; readonly is?: Comparison }

/** A step of a transaction. `put` and `deleteRange` return the previous values if `previous` is set. @internal */
export type Operation =
  | { readonly range: Keys; readonly options?: RangeOptions }
  | { readonly put: string; readonly value: string | Uint8Array; readonly options?: PutOptions }
  | { readonly deleteRange: Keys; readonly previous?: boolean }

/** The result of a step. @internal */
export type ResultOf<O> = O extends { readonly range: Keys } ? RangeResult
  : O extends { readonly put: string } ? PutResult
  : O extends { readonly deleteRange: Keys } ? DeleteResult
  : never

/** The results in the order of the steps. @internal */
export type ResultsOf<Os extends ReadonlyArray<Operation>> = { readonly [K in keyof Os]: ResultOf<Os[K]> }

/** Runs `then` if all conditions in `when` hold, and `otherwise` if not, atomically. @internal */
export interface Transaction<Success extends ReadonlyArray<Operation>, Failure extends ReadonlyArray<Operation>> {
  /** The conditions, all of which must hold. Default: no conditions. */
  readonly when?: ReadonlyArray<Compare>
  /** The operations to execute atomically if all conditions hold. */
  readonly then?: Success
  /** The operations to execute atomically if a condition doesn't hold. */
  readonly otherwise?: Failure
}

/** Says which branch of a transaction has run, with the results of its operations. @internal */
export type TransactionResult<Success extends ReadonlyArray<Operation>, Failure extends ReadonlyArray<Operation>> =
  | { readonly succeeded: true; readonly revision: number; readonly results: ResultsOf<Success> }
  | { readonly succeeded: false; readonly revision: number; readonly results: ResultsOf<Failure> }

/** A lease that etcd has granted. Its keys are deleted when it expires. @internal */
export interface Lease {
  readonly id: string
  /** The duration of the lease in seconds. Etcd may grant more than was requested. */
  readonly ttlSeconds: number
}

/** The remaining time of a lease, and its keys. @internal */
export interface LeaseState {
  readonly id: string
  /** The number of seconds until the lease expires, which etcd rounds down. */
  readonly ttlSeconds: number
  readonly grantedTtlSeconds: number
  readonly keys: ReadonlyArray<string>
}

/** The options of a watch. @internal */
export interface WatchOptions {
  /** The first revision whose events are wanted. Default: the one after the watch has started. */
  readonly from?: number | undefined
  /** Include the previous value with each event. Default `false`. */
  readonly previous?: boolean | undefined
  /** Runs each time that the watch has reconnected, before further events. If it fails, the connection counts as broken. */
  readonly onReconnect?: Effect.Effect<unknown, { readonly message: string }> | undefined
}

/** A write or a deletion of a watched key. @internal */
export type WatchEvent =
  | { readonly type: "put"; readonly kv: KeyValue; readonly previous?: KeyValue }
  | { readonly type: "delete"; readonly key: string; readonly revision: number; readonly previous?: KeyValue }

/**
 * The events of one or more complete revisions. An empty batch means that nothing has changed up to `revision`.
 *
 * @internal
 */
export interface WatchBatch {
  /** All events up to this revision have been delivered. */
  readonly revision: number
  readonly events: ReadonlyArray<WatchEvent>
}

/** The status of the etcd member that has responded. @internal */
export interface Status {
  /** The version of etcd, such as `3.5.9`. */
  readonly version: string
  readonly endpoint: string
  readonly member: string
  /** The id of the leader, or `undefined` if there is no leader. */
  readonly leader: string | undefined
  readonly revision: number
  readonly databaseBytes: number
}

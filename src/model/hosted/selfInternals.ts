/** Declares the internals of a running process, which `Process`, `Collection` and `Log` reach through its `self`. */
import type { Cause, Effect } from "effect"
import type { CallError, SnapshotStoreError } from "../../SwormError.ts"
import { sharedByCopies } from "../../util/sharedByCopies.ts"

/**
 * Access to the stored parts of a process's logs. A part is a batch of entries under a key of its own in the snapshot
 * store.
 */
export interface LogParts {
  readonly get: (key: string) => Effect.Effect<Uint8Array | undefined, SnapshotStoreError>
  /** Reads several parts with few requests. Returns an empty map if the store has no transactions. */
  readonly getMany: (keys: ReadonlyArray<string>) => Effect.Effect<ReadonlyMap<string, Uint8Array>, SnapshotStoreError>
  readonly remove: (key: string) => Effect.Effect<void, SnapshotStoreError>
  /** Returns an id that is unique in the cluster. */
  readonly newId: () => string
}

/**
 * A cache of stored data that follows the turns of a durable process. The value is never encoded. It is rolled back
 * with a turn, and is dropped when the process restarts, moves, or continues with the data of another instance.
 */
export interface Memo<A> {
  /**
   * In a turn, returns the value that includes the turn's uncommitted changes. Outside a turn, returns the value of the
   * last stored turn.
   */
  get(): A | undefined
  /** Returns the value that includes all uncommitted changes, even outside a turn. */
  latest(): A | undefined
  /** Replaces the value, which must be immutable. Outside a turn, it does nothing and returns `false`. */
  set(value: A): boolean
  /** Sets the function that receives the stored value after each commit. The function must not throw. */
  onStored(listener: (value: A | undefined) => void): void
}

/** The memory of a process's node. */
export interface NodeMemory {
  /** The memory use at which the node is full, or `Infinity` if nothing limits its memory. */
  readonly capacityBytes: number
  /** Whether the node would be full after allocating this much. The measurement includes garbage. */
  isFull(moreBytes: number): boolean
}

/** The value of the annotation `Precondition`. It receives the `self` of the process. */
export type PreconditionCheck = (self: object) => Effect.Effect<unknown, unknown>

/** The value of the annotation `Hidden`. */
export interface HiddenMessageNames {
  /** The user's operation that the message serves, such as `join`. */
  readonly operation: string
  /** The function that supplies the message's handler, such as `Room.handlers`. */
  readonly handlers: string
}

export interface SelfInternals {
  /** The stored parts of logs, or `undefined` if the node has no snapshot store. */
  readonly logParts: LogParts | undefined
  /** The keys of the log parts that are already stored, but whose entries are still in the state. */
  readonly storedParts: ReadonlyArray<string> | undefined
  /** The part of `EntryAccess` that `rejectTurn` and `nodeMemoryOf` need. */
  readonly entries: {
    readonly memory: NodeMemory
    reject(detail: string, operation?: string): Effect.Effect<never>
  }
  inLayerContext<A, E>(code: Effect.Effect<A, E>): Effect.Effect<A, E>
  warn(text: string, kind: string, cause: Cause.Cause<unknown>): void
  memo(): Memo<unknown>
  countPendingSends(): number
  commit<A, E, R>(change: Effect.Effect<A, E, R>, timeoutMs: number): Effect.Effect<A, E | CallError, R>
}

/** The key of the method of `self` that returns the `SelfInternals`. The package doesn't export this symbol. */
export const INTERNALS: unique symbol = Symbol.for("sworm/internals")

/** Returns the internals of a `self`. A mock `self` from a test lacks the method, and is returned unchanged. */
export const internalsOf = (self: object): SelfInternals =>
  (self as { [INTERNALS]?: () => SelfInternals })[INTERNALS]?.() ?? self as SelfInternals

export interface BusyTimers {
  markBusy(isBusy: boolean): Effect.Effect<void>
}

/**
 * The process types that have a `Log`. The type's `views` map is the key, because `Sends.from` copies a type but shares
 * that map.
 */
export const typesWithLogs: () => WeakSet<object> = /* @__PURE__ */ sharedByCopies("typesWithLogs", () => new WeakSet())

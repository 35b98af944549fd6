/** The members of a running process that the functions of `Process`, `Collection` and `Log` reach through its `self`. */
import type { Effect } from "effect"
import type { CallError, SnapshotStoreError } from "../../SwormError.ts"

/** The items in the snapshot store that hold the parts of logs. */
export interface LogParts {
  readonly get: (key: string) => Effect.Effect<Uint8Array | undefined, SnapshotStoreError>
  /** Reads parts in few requests. Returns none from a store without transactions. */
  readonly getMany: (keys: ReadonlyArray<string>) => Effect.Effect<ReadonlyMap<string, Uint8Array>, SnapshotStoreError>
  readonly remove: (key: string) => Effect.Effect<void, SnapshotStoreError>
  /** Returns a text that no other call returns, on any node. */
  readonly newId: () => string
}

/**
 * A cache of stored data that follows the turns of a durable process. The value is never encoded. It is rolled back with
 * a turn, and is dropped when the process restarts, moves, or continues with the data of another instance.
 */
export interface Memo<A> {
  /** In a turn, returns the working value. Other code gets the value of the last stored turn. */
  get(): A | undefined
  /** Replaces the value, which must be immutable. Outside a turn, it does nothing and returns `false`. */
  set(value: A): boolean
  /** Sets the function that receives the stored value after each commit. The function must not throw. */
  onStored(listener: (value: A | undefined) => void): void
}

export interface SelfInternals {
  /** `undefined` without a snapshot store. */
  readonly logParts: LogParts | undefined
  /** Keys of the stored parts whose entries the state still has. */
  readonly storedParts: ReadonlyArray<string> | undefined
  memo(): Memo<unknown>
  commit<A, E, R>(change: Effect.Effect<A, E, R>, timeoutMs: number): Effect.Effect<A, E | CallError, R>
}

/** The key of the method of `self` that returns them. The package doesn't export it. */
export const INTERNALS: unique symbol = Symbol.for("sworm/internals")

/** A `self` that a test has made by hand stands for its own internals. */
export const internalsOf = (self: object): SelfInternals =>
  (self as { [INTERNALS]?: () => SelfInternals })[INTERNALS]?.() ?? self as SelfInternals

export interface BusyTimers {
  markBusy(isBusy: boolean): Effect.Effect<void>
}

/** The process types that have a `Log`, by their `views`: `Sends.from` copies a type, and keeps that map. */
export const typesWithLogs: WeakSet<object> = new WeakSet()

/** The steps of a deletion that depend on the kind of backend. `deleteAtHolder.ts` has the order of all steps. */
import type { Effect } from "effect"
import type { Unowned } from "../../membership/backend.ts"
import type { Unavailable } from "../../SwormError.ts"
import type { ExpiredLease } from "../leases.ts"

/** Runs an effect while this node owns a name. */
export type AsOwner = <A>(sworm: string, name: string, use: Effect.Effect<A>) => Effect.Effect<A, Unowned>

/** `onGossip.ts` and `onStrictBackend.ts` implement these steps, which are listed in the order of a deletion. */
export interface DeletionBackend {
  /** Whether a caller may send its requests for several names as one. */
  readonly allowsBatches: boolean
  /** Whether the backend has a name that this node's registry lacks. */
  readonly hasName: (sworm: string, name: string) => Effect.Effect<boolean, Unavailable>
  /** Whether this node may decide on a name now. Otherwise the caller retries. */
  readonly mayDecide: (sworm: string, name: string) => boolean
  /** Runs `expire` if the lease has really expired. */
  readonly confirmExpiry: (
    sworm: string,
    name: string,
    lease: ExpiredLease,
    expire: () => Effect.Effect<void>
  ) => Effect.Effect<void>
  /** Is set if a node must own the name of a stored process that no node runs, before it deletes that process. */
  readonly asOwner: AsOwner | undefined
  /** Whether an instance must close before its tombstone is written. */
  readonly closesFirst: boolean
  /** Whether another instance may be running behind a network partition. */
  readonly allowsDuplicates: boolean
  /** Whether a caller that has lost its response can tell from the tombstone, or from its absence, what its request did. */
  readonly tombstoneProvesSuccess: boolean
}

/**
 * The _heartbeat_ is an entry in a snapshot store, which says which cluster uses the store. `storeGuard.ts` renews the
 * heartbeat, and `requireOneBackend.ts` reads it when a node starts.
 */
import { Effect } from "effect"
import type { SnapshotStore } from "../../SnapshotStore.ts"
import type { SnapshotStoreError } from "../../SwormError.ts"
import { orUndefined } from "../../util/orUndefined.ts"

/**
 * The store key of the entry that says which cluster uses the store. The key's sworm is empty, so it can't collide with
 * the key of a process.
 */
export const HEARTBEAT_KEY = ["", "used by cluster"] as const
export const HEARTBEAT_TIMEOUT_MS = 2000
export const RENEW_MS = 5000
/**
 * A cluster stops counting as the user of a store this long after its last heartbeat, for example after all its nodes
 * have crashed.
 */
export const EXPIRY_MS = 20_000

export interface StoreHeartbeat {
  readonly cluster: string
  readonly node: string
  /** Time of writing, in ms since 1970. */
  readonly atMs: number
  /** The backend of the node that wrote this entry, or `undefined` if that node can't be in one cluster with this one. */
  readonly backend?: string | undefined
}

/**
 * The stored name of the backend ends with this suffix. A node refuses to start beside any other name than its own, so
 * the suffix also keeps out the nodes of releases that can't be in one cluster with this one.
 */
const PROTOCOL_SUFFIX = " (protocol 9)"

export const heartbeatAge = (heartbeat: StoreHeartbeat | undefined, wallMs: number): number =>
  heartbeat === undefined ? Infinity : Math.abs(wallMs - heartbeat.atMs)

export const encodeHeartbeat = (heartbeat: StoreHeartbeat): Uint8Array =>
  new TextEncoder().encode(
    JSON.stringify({ ...heartbeat, backend: heartbeat.backend && heartbeat.backend + PROTOCOL_SUFFIX })
  )

/**
 * Reads the entry that says which cluster uses the store. A damaged entry counts as missing, so that it is written
 * again.
 */
export const readHeartbeat = (
  store: Pick<SnapshotStore, "get">
): Effect.Effect<StoreHeartbeat | undefined, SnapshotStoreError> =>
  store.get(...HEARTBEAT_KEY).pipe(
    Effect.map((bytes) => bytes && orUndefined(() => decode(bytes))),
    Effect.catch((error) => error.isDamaged === true ? Effect.undefined : Effect.fail(error))
  )

const decode = (bytes: Uint8Array): StoreHeartbeat | undefined => {
  const { atMs, backend, cluster, node } = JSON.parse(new TextDecoder().decode(bytes)) as Partial<StoreHeartbeat>
  return typeof atMs === "number" && typeof cluster === "string" && typeof node === "string"
    ? {
      atMs,
      backend: backend?.endsWith(PROTOCOL_SUFFIX) ? backend.slice(0, -PROTOCOL_SUFFIX.length) : undefined,
      cluster,
      node
    }
    : undefined
}

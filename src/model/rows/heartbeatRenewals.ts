/**
 * Finds out whether the writer of a store's heartbeat is still alive. A killed node leaves its heartbeat behind, so only
 * a renewal proves that.
 */
import { Clock, Effect } from "effect"
import { otherReleaseReason } from "../../protocol/rules/versions.ts"
import type { SnapshotStore } from "../../SnapshotStore.ts"
import { SnapshotStoreError } from "../../SwormError.ts"
import { info } from "../../util/log.ts"
import * as Mark from "./storeHeartbeat.ts"

const POLL_MS = 250
/**
 * The longest gap between two renewals of the store's heartbeat. A node skips a renewal if another node has just made
 * one.
 */
const MAX_RENEWAL_GAP_MS = 2 * Mark.RENEW_MS + Mark.HEARTBEAT_TIMEOUT_MS

/**
 * Fails if a node whose release can't be in one cluster with this one keeps using the store. It also fails if the store
 * does, because a failed read doesn't show that such a node has stopped.
 */
export const requireNoOtherRelease = (store: Pick<SnapshotStore, "get">): Effect.Effect<unknown, SnapshotStoreError> =>
  awaitNoRenewal(
    Mark.readHeartbeat(store),
    ({ backend }) => backend === undefined,
    ({ node }) => new SnapshotStoreError({ detail: otherReleaseReason(node) })
  )

/**
 * Waits until the store's heartbeat isn't foreign, or hasn't been renewed for too long, and returns that heartbeat.
 * Fails if a foreign heartbeat is still being renewed.
 */
export const awaitNoRenewal = Effect.fnUntraced(function* <E>(
  read: Effect.Effect<Mark.StoreHeartbeat | undefined, E>,
  isForeign: (heartbeat: Mark.StoreHeartbeat) => boolean,
  errorOf: (heartbeat: Mark.StoreHeartbeat) => E
): Effect.fn.Return<Mark.StoreHeartbeat | undefined, E> {
  const seenHeartbeats: Array<Mark.StoreHeartbeat> = []
  for (let silentMs = 0;; silentMs += POLL_MS) {
    const heartbeat = yield* read
    const isRecent = Mark.heartbeatAge(heartbeat, yield* Clock.currentTimeMillis) < Mark.EXPIRY_MS
    if (heartbeat === undefined || !isRecent || silentMs > MAX_RENEWAL_GAP_MS || !isForeign(heartbeat)) return heartbeat
    if (heartbeat.atMs !== seenHeartbeats.at(-1)?.atMs) {
      // The start fails once the first node renews the heartbeat, or the heartbeat has changed twice. A single write by
      // a second node proves nothing: it may be that node's last write, after giving up its lease.
      if (seenHeartbeats.length > 1 || seenHeartbeats[0]?.node === heartbeat.node) {
        return yield* Effect.fail(errorOf(heartbeat))
      }
      if (seenHeartbeats.push(heartbeat) === 1) {
        yield* info(`This node waits to see whether "${heartbeat.node}" still uses its store`)
      }
      silentMs = 0
    }
    yield* Effect.sleep(POLL_MS)
  }
})

export const undefinedOnFailure = <A>(request: () => Effect.Effect<A, unknown>): Effect.Effect<A | undefined> =>
  Effect.catchCause(Effect.timeout(Effect.suspend(request), Mark.HEARTBEAT_TIMEOUT_MS), () => Effect.undefined)

/**
 * Prevents a node from starting while live nodes of another backend or of another release use its store, because both
 * would run every process. Nodes show that they use a store by renewing a heartbeat in it. An unavailable store doesn't
 * prevent the start.
 */
import { Clock, Context, Effect } from "effect"
import { awaitNoRenewal, undefinedOnFailure } from "../../model/rows/heartbeatRenewals.ts"
import * as Mark from "../../model/rows/storeHeartbeat.ts"
import { Node } from "../../Node.ts"
import { otherReleaseReason } from "../../protocol/rules/versions.ts"
import type { SnapshotStore } from "../../SnapshotStore.ts"
import { InvalidInput } from "../../SwormError.ts"

export const GOSSIP = "gossip"

/**
 * The name of this node's backend, as it is written in the store's heartbeat. Later releases must not change these
 * names.
 */
export const OwnBackend: Context.Reference<string> = Context.Reference<string>("sworm/OwnBackend", {
  defaultValue: () => GOSSIP
})

/**
 * Whether a node writes the store's heartbeat when it starts, instead of at its first snapshot. A node that runs only a
 * singleton takes no snapshots.
 */
export const HeartbeatAtStart: Context.Reference<boolean> = Context.Reference("sworm/MarksAtStart", {
  defaultValue: () => false
})

/** Fails if nodes of another backend keep renewing the store's heartbeat. */
export const requireOneBackend = Effect.fnUntraced(function* (store: SnapshotStore) {
  const [{ cluster, id }, name] = [yield* Node, yield* OwnBackend]
  const awaitNoOtherBackend = awaitNoRenewal(
    undefinedOnFailure(() => Mark.readHeartbeat(store)),
    ({ backend }) => backend !== name,
    (heartbeat) => incompatibilityError(name, heartbeat)
  )
  const lastHeartbeat = yield* awaitNoOtherBackend
  const atMs = yield* Clock.currentTimeMillis
  const isUsedByOtherCluster = lastHeartbeat?.cluster !== cluster &&
    Mark.heartbeatAge(lastHeartbeat, atMs) < Mark.EXPIRY_MS
  if (!(yield* HeartbeatAtStart) || isUsedByOtherCluster) return
  // The write is conditional, so if two backends start at the same moment, only one of them wins.
  const ownHeartbeat = Mark.encodeHeartbeat({ cluster, node: id, atMs, backend: name })
  const [sworm, key] = Mark.HEARTBEAT_KEY
  const version = lastHeartbeat?.atMs ?? 0
  const write = store.commit({ sworm, name: key, version, id: name, over: undefined, data: ownHeartbeat, items: [] })
  if ((yield* undefinedOnFailure(() => write)) === false) yield* awaitNoOtherBackend
})

export const twoBackendsMessage = (ownBackend: string, otherBackend: string, node: string): string =>
  `"${node}" uses the same store with another backend: it runs on ${otherBackend}, and this node on ${ownBackend}. As two clusters, ` +
  "they can run each name twice. Give all nodes the same backend; to change it, stop all nodes first"

const incompatibilityError = (ownBackend: string, { backend, node }: Mark.StoreHeartbeat): InvalidInput =>
  new InvalidInput({
    what: "backend",
    detail: backend === undefined ? otherReleaseReason(node) : twoBackendsMessage(ownBackend, backend, node)
  })

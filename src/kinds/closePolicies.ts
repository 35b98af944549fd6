/**
 * Says, for each reason why an instance closes while its process continues elsewhere or later, what happens to its
 * state and its claim. `exits.ts` carries these plans out.
 */
import type { StopReason } from "../Process.ts"

export interface ClosePolicy {
  readonly reason: StopReason
  /** Whether a process with a stored state commits that state once more before it closes. */
  readonly commits: boolean
  /**
   * What happens to the data of an instance in memory. `"retained"` keeps the data among the snapshots that this node
   * holds as a replica. `"parked"` keeps the data on this node, where the next instance can fetch it.
   */
  readonly image: "retained" | "parked" | "dropped"
  /** What happens to the instance's claim. The caller needs the name's lock only for `"released after the close"`. */
  readonly claim: "released after the close" | "released" | "erased"
  /**
   * The reason to report if the state is lost. The field is absent if another instance or the store has all needed
   * changes.
   */
  readonly why?: string
}

export const NODE_LEFT_REASON = "its node left before another node had taken it"
const NO_QUORUM = "its sworm has lost its quorum"
const STALLED = "its node was stalled or cut off"

// deno-fmt-ignore
export const CLOSE_POLICIES = {
  /**
   * The process has moved. This node retains the state, because the target may be lost before it has replicas of its
   * own.
   */
  moved: { reason: "Moved", commits: false, image: "retained", claim: "released after the close" },
  /** The node stops hosting the sworm, and no other node has taken the process. */
  leaving: { reason: "Shutdown", commits: true, image: "dropped", claim: "released after the close", why: NODE_LEFT_REASON },
  /** The node has used up its `shutdownTimeout`. */
  outOfTime: { reason: "Shutdown", commits: false, image: "dropped", claim: "released", why: NODE_LEFT_REASON },
  /** Like `leaving`, but other hosts remain, and this node has the only copy of the latest state. */
  unmoved: { reason: "Shutdown", commits: true, image: "parked", claim: "released after the close", why: NODE_LEFT_REASON },
  /**
   * The quorum was lost because nodes left gracefully, so no other side of a network partition can start the process
   * yet.
   */
  deserted: { reason: "Shutdown", commits: true, image: "parked", claim: "released after the close", why: NO_QUORUM },
  noQuorum: { reason: "Shutdown", commits: false, image: "parked", claim: "released after the close", why: NO_QUORUM },
  noLease: { reason: "Shutdown", commits: false, image: "parked", claim: "released after the close", why: STALLED },
  /** The instance needs a stored state that it can't decode. A node that can decode both states merges them. */
  unreadable: { reason: "Shutdown", commits: false, image: "retained", claim: "released after the close", why: "its state is invalid" },
  /** The store has a state that this instance lacks, and a failover starts the process from that state. */
  outdated: { reason: "Superseded", commits: false, image: "dropped", claim: "released after the close" },
  /** The instance has been merged into another instance, which reports any dropped changes. */
  superseded: { reason: "Superseded", commits: false, image: "dropped", claim: "released" },
  refused: { reason: "Superseded", commits: false, image: "dropped", claim: "released", why: "the backend has refused its claim" },
  /** The process has fallen asleep on the node that offered it. A released claim would start it from that old offer. */
  sourceAsleep: { reason: "Superseded", commits: false, image: "dropped", claim: "erased" },
  /** An idle process goes to sleep, after its state and its claim have been stored. */
  asleep: { reason: "Idle", commits: false, image: "dropped", claim: "erased" }
} as const satisfies Record<string, ClosePolicy>

export type CloseCause = keyof typeof CLOSE_POLICIES

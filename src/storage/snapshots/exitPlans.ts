/** The table that drives the exit of an instance whose process continues elsewhere or later (`finalStates.ts`). */
import type { StopReason } from "../../Process.ts"

export interface ExitPlan {
  readonly reason: StopReason
  /** Whether a stored process gets a last commit. */
  readonly commits: boolean
  /** What happens to the image. A retained image joins this node's replicas, and a parked image its final states. */
  readonly image: "retained" | "parked" | "dropped"
  /** Unless the claim is released after the close, the caller doesn't need the lock of the name. */
  readonly claim: "released after the close" | "released" | "erased"
  /**
   * The reason to report if the state is lost. It is absent if another instance or the store has all needed changes.
   */
  readonly why?: string
}

export const NODE_LEFT_REASON = "its node left before another node had taken it"
const NO_QUORUM = "its sworm has lost its quorum"
const STALLED = "its node was stalled or cut off"

// deno-fmt-ignore
export const EXIT_PLANS = {
  /** The target may be lost before it has replicas of its own. */
  moved: { reason: "Moved", commits: false, image: "retained", claim: "released after the close" },
  /** The node stops hosting the sworm, and no other node has taken the process. */
  leaving: { reason: "Shutdown", commits: true, image: "dropped", claim: "released after the close", why: NODE_LEFT_REASON },
  /** The node has used up its `shutdownTimeout`. */
  outOfTime: { reason: "Shutdown", commits: false, image: "dropped", claim: "released", why: NODE_LEFT_REASON },
  /** The quorum was lost because nodes left gracefully, so no other side can start the process yet. */
  deserted: { reason: "Shutdown", commits: true, image: "parked", claim: "released after the close", why: NO_QUORUM },
  noQuorum: { reason: "Shutdown", commits: false, image: "parked", claim: "released after the close", why: NO_QUORUM },
  noLease: { reason: "Shutdown", commits: false, image: "parked", claim: "released after the close", why: STALLED },
  /** The instance needs a stored state that it can't decode. A node that can decode both states merges them. */
  unreadable: { reason: "Shutdown", commits: false, image: "retained", claim: "released after the close", why: "its state is invalid" },
  /** An operator has replaced the row, from which a failover starts the process. */
  corrected: { reason: "Superseded", commits: false, image: "dropped", claim: "released after the close" },
  /**
   * The instance has been merged into another instance, or overruled by the store. The surviving side reports any
   * dropped changes.
   */
  superseded: { reason: "Superseded", commits: false, image: "dropped", claim: "released" },
  refused: { reason: "Superseded", commits: false, image: "dropped", claim: "released", why: "the backend has refused its claim" },
  /** The stores have the state and the claim of an idle process. */
  asleep: { reason: "Idle", commits: false, image: "dropped", claim: "erased" }
} as const satisfies Record<string, ExitPlan>

export type ExitCause = keyof typeof EXIT_PLANS

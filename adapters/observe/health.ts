/**
 * Health checks for liveness, startup and readiness probes. A node passes them even while other nodes are unreachable.
 */
import { Effect, Stream } from "effect"
import { type Member, Membership } from "../../src/Membership.ts"
import { inspectedMembership, nodeInternalsOf } from "../../src/services/inspection/nodeInternals.ts"

/** The result of a health check, with its reason. */
export interface Health {
  readonly isWell: boolean
  /** The reason, as a sentence. */
  readonly why: string
}

const healthy = (why: string): Health => ({ isWell: true, why })
const unhealthy = (why: string): Health => ({ isWell: false, why })

/**
 * The liveness check, which passes whenever the node can respond. It also passes on a node that has lost all its peers,
 * because a restart would not help.
 */
export const live: Effect.Effect<Health> = Effect.succeed(healthy("the node answers"))

const checkStartup = (membership: Membership, { synced }: Member): Health => {
  if (synced) return healthy("the node knows the cluster")
  const reasonNotJoined = nodeInternalsOf(membership)?.outside()
  return unhealthy(reasonNotJoined ?? "the node is still joining its cluster")
}

/** The startup check, which passes once the node has joined its cluster. */
export const started: Effect.Effect<Health, never, Membership> = Effect.flatMap(
  inspectedMembership,
  (membership) => Effect.map(membership.self, (self) => checkStartup(membership, self))
)

/**
 * How long the readiness check waits for the node's announcement to reach all members. This is half of the default
 * timeout of a Kubernetes probe.
 */
const ANNOUNCEMENT_TIMEOUT = "500 millis"

const UNANNOUNCED_HEALTH = unhealthy("the other nodes do not know this one yet")

const checkReadiness = (membership: Membership): Effect.Effect<Health> =>
  Effect.map(membership.self, (self) => {
    if (self.status === "leaving" || self.status === "left") return unhealthy("the node is leaving the cluster")
    if (self.cordoned) return unhealthy("the node is cordoned, or was drained")
    // This route needs no token, so it doesn't reveal the cause. `sworm doctor` shows the cause.
    if (nodeInternalsOf(membership)?.whyFailing() !== undefined) {
      return unhealthy("no process starts on the node; see sworm doctor")
    }
    return self.synced && nodeInternalsOf(membership)?.isReady() === false
      ? UNANNOUNCED_HEALTH
      : checkStartup(membership, self)
  })

/**
 * The readiness check, which says whether the node should receive traffic. It passes once the node has joined and is
 * known to all other nodes. It fails while the node is cordoned, drained or leaving, and while all processes that move
 * to the node fail to start.
 */
export const ready: Effect.Effect<Health, never, Membership> = Effect.flatMap(
  inspectedMembership,
  (membership) =>
    Effect.flatMap(checkReadiness(membership), (health) => {
      if (health !== UNANNOUNCED_HEALTH) return Effect.succeed(health)
      // The check waits briefly for the node's announcement to reach all members, and then runs again. Unless
      // `announceOnEachJoin` runs, this check has only just started that announcement.
      const awaitAnnouncement = Effect.ignore(Effect.timeout(membership.awaitSynced, ANNOUNCEMENT_TIMEOUT))
      return Effect.andThen(awaitAnnouncement, checkReadiness(membership))
    })
)

/**
 * Announces the node to all members whenever the node has joined or rejoined. Otherwise the first readiness check would
 * start the announcement, and an unresponsive member could delay it beyond the check's timeout.
 */
export const announceOnEachJoin = (membership: Membership): Effect.Effect<void> => {
  const announce = Effect.sync(() => void nodeInternalsOf(membership)?.isReady())
  return Effect.andThen(announce, Stream.runForEach(membership.changes, () => announce))
}

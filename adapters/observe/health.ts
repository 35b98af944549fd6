/**
 * Health checks for liveness, startup and readiness probes. A node passes them also while others are away.
 */
import { Effect, Stream } from "effect"
import { type Member, Membership } from "../../src/Membership.ts"
import { inspectedMembership, lookInside } from "../../src/services/inspection/inside.ts"

/** The result of a health check, with its reason. */
export interface Health {
  readonly isWell: boolean
  /** The reason, as a sentence. */
  readonly why: string
}

const well = (why: string): Health => ({ isWell: true, why })
const not = (why: string): Health => ({ isWell: false, why })

/**
 * The liveness check, which passes whenever the node can respond. It also passes on a node that has lost all its peers,
 * because a restart would not help.
 */
export const live: Effect.Effect<Health> = Effect.succeed(well("the node answers"))

const startedOf = (membership: Membership, { synced }: Member): Health => {
  if (synced) return well("the node knows the cluster")
  const outside = lookInside(membership)?.outside()
  return not(outside ?? "the node is still joining its cluster")
}

/** The startup check, which passes once the node has joined its cluster. */
export const started: Effect.Effect<Health, never, Membership> = Effect.flatMap(
  inspectedMembership,
  (membership) => Effect.map(membership.self, (self) => startedOf(membership, self))
)

/** How long a check waits for an announcement that is under way: half of the default timeout of Kubernetes' probes. */
const ANNOUNCED_WITHIN = "500 millis"

const UNANNOUNCED = not("the other nodes do not know this one yet")

const readyNow = (membership: Membership): Effect.Effect<Health> =>
  Effect.map(membership.self, (self) => {
    if (self.status === "leaving" || self.status === "left") return not("the node is leaving the cluster")
    if (self.cordoned) return not("the node is cordoned, or was drained")
    // the cause is for `sworm doctor`: this route needs no token
    if (lookInside(membership)?.whyFailing() !== undefined) {
      return not("no process starts on the node; see sworm doctor")
    }
    return self.synced && lookInside(membership)?.isReady() === false ? UNANNOUNCED : startedOf(membership, self)
  })

/**
 * The readiness check, which says whether the node should receive traffic. It passes once the node has joined and is
 * known to all other nodes. It fails while the node is cordoned, drained or leaving, and while all processes that move
 * to the node fail to start.
 */
export const ready: Effect.Effect<Health, never, Membership> = Effect.flatMap(
  inspectedMembership,
  (membership) =>
    Effect.flatMap(readyNow(membership), (health) => {
      if (health !== UNANNOUNCED) return Effect.succeed(health)
      // without `announceOnEachJoin`, this check itself has begun the announcement
      const announced = Effect.ignore(Effect.timeout(membership.awaitSynced, ANNOUNCED_WITHIN))
      return Effect.andThen(announced, readyNow(membership))
    })
)

/**
 * Announces the node to all members whenever it has joined or rejoined. Otherwise a check would begin that, and a silent
 * member delays it for longer than a check can wait.
 */
export const announceOnEachJoin = (membership: Membership): Effect.Effect<void> => {
  const announce = Effect.sync(() => void lookInside(membership)?.isReady())
  return Effect.andThen(announce, Stream.runForEach(membership.changes, () => announce))
}

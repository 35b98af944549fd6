/**
 * Lists the nodes of the cluster with their status, and reports when they come and go.
 *
 * Every backend provides this service. Use it to wait until a node is ready, to change its labels, and to make it leave.
 *
 * @example
 * ```ts
 * import { Effect } from "effect"
 * import { Membership, Memory } from "@sworm/sworm"
 *
 * const program = Effect.gen(function* () {
 *   const membership = yield* Membership.Membership
 *   yield* membership.awaitSynced
 *   yield* membership.setLabels({ zone: "a" })
 *   const members = yield* membership.members
 *   for (const { labels, status } of members) console.log(status, labels["zone"])
 *   // prints: alive a
 * })
 * await Effect.runPromise(Effect.provide(program, Memory.layer))
 * ```
 *
 * @module
 */
import { Context, Effect, type Stream } from "effect"
import type { Status } from "./protocol/rules/members.ts"
import type { InvalidInput, Unavailable } from "./SwormError.ts"
import { backendServiceKey } from "./util/effect/serviceKeys.ts"
import { differencesOf } from "./util/options/settingDifferences.ts"

export type { Status } from "./protocol/rules/members.ts"

/** A node of the cluster, as this node knows it. */
export interface Member {
  /** The node's id, which is unique in the cluster. */
  readonly id: string
  /** Identifies one start of the node. A restart with the same id has a higher value. */
  readonly boot: number
  /** The node's status, as this node sees it. */
  readonly status: Status
  readonly incarnation: number
  /** The address on which the node listens, or an empty string if it does not listen. */
  readonly address: string
  /** Whether the node has caught up with the cluster. Only synced nodes register names and run processes. */
  readonly synced: boolean
  /** The labels by which placements select nodes. */
  readonly labels: Readonly<Record<string, string>>
  /** Whether the node keeps its processes but receives no new ones (see `Handoff.cordon`). */
  readonly cordoned: boolean
}

/** A change of one member. `before` is missing for a new node. */
export interface MemberChange {
  /** The member after the change. */
  readonly member: Member
  /** The member before the change. */
  readonly before: Member | undefined
}

/** A setting that differs between this node and others, and should not. */
export interface Difference {
  /**
   * The name of an option, or of a part of a sworm's or a process type's declaration, such as `"placement"` or
   * `"state"`.
   */
  readonly option: string
  /** The sworm, process type and message that the setting belongs to. Empty for a node option. */
  readonly of: ReadonlyArray<string>
  readonly here: string
  readonly there: string
  /** The nodes with the value `there`. */
  readonly nodes: ReadonlyArray<string>
  /** Whether the difference causes problems. Harmless differences are normal during a rollout. */
  readonly matters: boolean
  readonly follows: string
  readonly advice: string
}

/** Lists the nodes of the cluster, reports their changes, and lets this node leave. */
export interface Membership {
  /**
   * This node, as others see it.
   *
   * @example
   * ```ts fragment
   * const { id, status } = yield* membership.self
   * console.log(id, status) // prints: a alive
   * ```
   */
  readonly self: Effect.Effect<Member>
  /**
   * All known members in order of id, including this node and dead ones.
   *
   * @example
   * ```ts fragment
   * const members = yield* membership.members
   * console.log(members.find(({ id }) => id === "b")?.status) // prints: alive
   * ```
   */
  readonly members: Effect.Effect<ReadonlyArray<Member>>
  /**
   * Streams future membership changes. A subscriber that falls 1,024 changes behind misses the oldest.
   *
   * @example
   * ```ts fragment
   * const log = Stream.runForEach(
   *   membership.changes,
   *   ({ member }) => Effect.log(`${member.id} is ${member.status}`)
   * )
   * yield* Effect.forkScoped(log, { startImmediately: true })
   * ```
   */
  readonly changes: Stream.Stream<MemberChange>
  /**
   * Waits until this node has caught up with the cluster, and every other live node knows which sworms it hosts. From
   * then on, a node that shuts down can hand off its processes to this one.
   *
   * Fails with `Unavailable` if this node has not caught up within 30 seconds, unless it is still receiving names.
   * Waits at most 2 seconds for an unresponsive node.
   *
   * @example
   * ```ts fragment
   * yield* membership.awaitSynced
   * console.log((yield* membership.self).synced) // prints: true
   * ```
   */
  readonly awaitSynced: Effect.Effect<void, Unavailable>
  /**
   * Replaces this node's placement labels. The change replicates to all nodes, and processes are rebalanced
   * accordingly. The labels last until you change them again or the node restarts. Fails with `InvalidInput` if a label
   * is not a string, or if there are more than 64 labels or 4,096 characters in total.
   *
   * @example
   * ```ts fragment
   * yield* membership.setLabels({ zone: "west" })
   * console.log((yield* membership.self).labels["zone"]) // prints: west
   * ```
   */
  readonly setLabels: (labels: Readonly<Record<string, string>>) => Effect.Effect<void, InvalidInput>
  /**
   * Hands off all processes within the shutdown timeout, and then leaves the cluster permanently. Closing the layer's
   * scope does the same. Storing and closing the processes that could not move can take up to 10 seconds longer. A
   * second call does nothing.
   *
   * If no other node hosts a sworm, the node waits briefly for a host that is still joining. It then closes its
   * processes, and emits `StateLost` for each state that is lost as a result. The last node of a cluster also logs a
   * warning, unless the sworm has `durable: false` or the whole cluster runs in one program.
   *
   * @example
   * ```ts fragment
   * yield* membership.leave
   * console.log((yield* membership.self).status) // prints: left
   * ```
   */
  readonly leave: Effect.Effect<void>
}

/**
 * The key of the service that tracks the nodes of the cluster. Every backend provides the service.
 *
 * @example
 * ```ts fragment
 * const membership = yield* Membership.Membership
 * console.log((yield* membership.self).id) // prints: a
 * ```
 */
export const Membership: Context.Service<Membership, Membership> = backendServiceKey<Membership>("sworm/Membership")

/**
 * Settings that differ between this node and others in the cluster: options, placements, schemas. A new node is
 * compared a second after it has joined. Each difference is logged once.
 *
 * @example
 * ```ts
 * import { Effect } from "effect"
 * import { Membership } from "@sworm/sworm"
 *
 * export const isHealthy = Effect.map(
 *   Membership.differences,
 *   (all) => !all.some(({ matters }) => matters)
 * )
 * ```
 */
export const differences: Effect.Effect<ReadonlyArray<Difference>, never, Membership> = Effect.flatMap(
  Membership,
  (membership) => Effect.sync(() => differencesOf(membership))
)

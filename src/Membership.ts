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
import { ofBackend } from "./util/serviceKeys.ts"
import { differencesOf } from "./util/differencesOf.ts"
import type { InvalidInput, Unavailable } from "./SwormError.ts"

export type { Status } from "./protocol/rules/members.ts"

/** A node of the cluster, as this node knows it. */
export interface Member {
  readonly id: string
  readonly boot: number
  readonly status: Status
  readonly incarnation: number
  /** The address it listens on; empty if it doesn't listen. */
  readonly address: string
  /** Whether it has caught up with the cluster. Only such nodes register names and run processes. */
  readonly synced: boolean
  readonly labels: Readonly<Record<string, string>>
  /** Whether it keeps its processes but gets no new ones (see `Handoff.cordon`). */
  readonly cordoned: boolean
}

/** A change of one member. `before` is missing for a new node. */
export interface MemberChange {
  readonly member: Member
  readonly before: Member | undefined
}

/** A setting that differs between this node and others, and should not. */
export interface Difference {
  /** An option, or a part of a sworm's or a process type's declaration: `"placement"`, `"state"`. */
  readonly option: string
  /** The sworm, process type and message that it belongs to; nothing for an option of the node. */
  readonly of: ReadonlyArray<string>
  readonly here: string
  readonly there: string
  /** The nodes with the value `there`. */
  readonly nodes: ReadonlyArray<string>
  /** Whether it breaks anything. If not, it is normal during a rollout. */
  readonly matters: boolean
  readonly follows: string
  readonly advice: string
}

/** Lists the nodes of the cluster, reports their changes, and lets this node leave. */
export interface Membership {
  /** This node, as others see it. */
  readonly self: Effect.Effect<Member>
  /** All known members in order of id, including this node and dead ones. */
  readonly members: Effect.Effect<ReadonlyArray<Member>>
  /** Changes from now on. A subscriber that is 1,024 changes behind misses the oldest. */
  readonly changes: Stream.Stream<MemberChange>
  /**
   * Waits until this node is ready: it has caught up with the cluster, and every other living node knows which sworms it
   * hosts. A node that is stopped from then on can hand its processes over to this one. Fails with `Unavailable` if this
   * node has not caught up within 30 s, unless names still arrive; a node that doesn't answer is waited for 2 s at most.
   */
  readonly awaitSynced: Effect.Effect<void, Unavailable>
  /**
   * Replaces the labels that this node shows to placement. All nodes learn of it within moments, and processes move to
   * where they now belong. The labels last until you change them again or the node restarts. Fails with `InvalidInput`
   * if they are not strings, more than 64, or longer than 4,096 characters in total.
   */
  readonly setLabels: (labels: Readonly<Record<string, string>>) => Effect.Effect<void, InvalidInput>
  /**
   * Leaves the cluster for good: hands every process to another node (within the shutdown timeout), then says goodbye.
   * Closing the layer's scope does the same. Calling it again does nothing.
   */
  readonly leave: Effect.Effect<void>
}

/** The key of the service: `yield* Membership.Membership`. */
export const Membership: Context.Service<Membership, Membership> = ofBackend<Membership>("sworm/Membership")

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

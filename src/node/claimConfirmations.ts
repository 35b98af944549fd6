/**
 * Confirms that every later failover will see a claim of this node, whichever side of a network partition continues. On
 * a strict backend, the store must have the claim. On gossip, a quorum must have it, since any two quorums share a member.
 */
import { Effect, Latch } from "effect"
import type { Hosted } from "../model/hosted/hostedSworm.ts"
import { SharedRounds } from "../util/concurrency/sharedRounds.ts"
import type { CoreParts } from "./coreParts.ts"
import type { Quorum } from "./placement/quorum.ts"

const OPERATION = "confirm a claim"

/** Waits until the nodes that could take this node's processes over have its claims. */
export class ClaimConfirmations {
  readonly #parts: CoreParts
  readonly #quorum: Quorum
  readonly #rounds = new WeakMap<Hosted, SharedRounds<boolean>>()
  /** The checks of the running rounds. If members leave, those that have responded may become a quorum. */
  readonly #checks = new Set<() => void>()

  constructor(parts: CoreParts, quorum: Quorum) {
    this.#parts = parts
    this.#quorum = quorum
    parts.changed.listen(() => this.#checks.forEach((check) => check()))
  }

  /** Returns whether this node's write with this version was confirmed in time. The sworm must be fenced. */
  confirm(hosted: Hosted, version: number): Effect.Effect<boolean> {
    const { authority, fork, sections } = this.#parts
    if (authority !== undefined) return Effect.isSuccess(sections.stored(version, OPERATION))
    let rounds = this.#rounds.get(hosted)
    if (rounds === undefined) this.#rounds.set(hosted, rounds = new SharedRounds(this.#informQuorum(hosted), fork))
    // While this node has its quorum, no failover has begun that could have missed the claim.
    return Effect.map(rounds.join, (isInformed) => isInformed && this.#quorum.holds(hosted))
  }

  #informQuorum(hosted: Hosted): Effect.Effect<boolean> {
    return Effect.suspend(() => {
      const { members, node, sections } = this.#parts
      const informedIds = new Set([node.id])
      const isQuorum = (): boolean => this.#quorum.isFormedBy(hosted, informedIds)
      if (isQuorum()) return Effect.succeed(true)
      sections.flush()
      const hasQuorum = Latch.makeUnsafe(false)
      const check = (): void => void (isQuorum() && hasQuorum.openUnsafe())
      const inform = (id: string): Effect.Effect<void> =>
        Effect.ignore(Effect.map(sections.inform(id, OPERATION), () => {
          informedIds.add(id)
          check()
        }))
      const otherIds = members.view().present.map(({ id }) => id).filter((id) => id !== node.id)
      this.#checks.add(check)
      return Effect.raceFirst(hasQuorum.await, Effect.forEach(otherIds, inform, { concurrency: "unbounded" })).pipe(
        Effect.ensuring(Effect.sync(() => this.#checks.delete(check))),
        Effect.map(isQuorum)
      )
    })
  }
}

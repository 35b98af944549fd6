/**
 * Confirms that every later failover will see a claim of this node, whichever side of a network partition continues. On
 * a strict backend, the store must have the claim. On gossip, a quorum must have it, since any two quorums share a member.
 */
import { Effect } from "effect"
import type { HaveEnough } from "../membership/backend.ts"
import type { Hosted } from "../model/hosted/hostedSworm.ts"
import { nameKey } from "../protocol/wire/wire.ts"
import type { CoreParts } from "./coreParts.ts"
import type { Quorum } from "./placement/quorum.ts"

const OPERATION = "confirm a claim"

/** Waits until the nodes that could take this node's processes over have its claims. */
export class ClaimConfirmations {
  readonly #parts: CoreParts
  readonly #quorum: Quorum
  readonly #rules = new WeakMap<Hosted, HaveEnough>()

  constructor(parts: CoreParts, quorum: Quorum) {
    this.#parts = parts
    this.#quorum = quorum
  }

  /** Returns whether this node's claim of a name was confirmed in time. The sworm must be fenced. */
  confirm(hosted: Hosted, name: string): Effect.Effect<boolean> {
    const { authority, sections } = this.#parts
    const version = sections.replica.versionOf(sections.replica.own, nameKey(hosted.id, name))
    const haveEnough = this.#rules.getOrInsertComputed(
      hosted,
      (): HaveEnough => (ids) => this.#quorum.isFormedWith(hosted, ids)
    )
    return Effect.matchEager(sections.stored(version, OPERATION, haveEnough), {
      onFailure: () => false,
      // While this node has its quorum, no failover has begun that could have missed the claim.
      onSuccess: () => authority !== undefined || this.#quorum.holds(hosted)
    })
  }
}

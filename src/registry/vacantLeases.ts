/**
 * Renews the lease of a durable process that waits for its restart during a network partition. The process may run on
 * the other side for as long as the partition lasts (`durable/restore/contestedRows.ts`), and would be deleted there
 * unless the store has the renewals of this side.
 */
import { Effect } from "effect"
import { isClusterWhole } from "../kinds/formerHolders.ts"
import type { Kinds } from "../kinds/kind.ts"
import type { Core } from "../node/core.ts"
import type { Host } from "../node/placement/hosts.ts"
import { RETRY } from "../node/retries.ts"
import type { Claim } from "../protocol/rules/claims.ts"
import { isTransactional } from "../protocol/rules/lives.ts"

/** Stores the renewals for which this side of a network partition has no instance. */
export class VacantLeases {
  readonly #core: Core
  readonly #kinds: Kinds

  constructor(core: Core, kinds: Kinds) {
    this.#core = core
    this.#kinds = kinds
  }

  /** Returns the claim of a process with a lease, if its last instance has closed and another may be unreachable. */
  #vacantClaim(sworm: string, name: string): Claim | undefined {
    const { authority, directory, members } = this.#core.parts
    if (authority !== undefined || directory.find(sworm, name) !== undefined) return undefined
    const claim = directory.view(sworm, name).claims[0]?.claim
    const isVacant = claim?.mode === "released" && claim.extras?.leaseMs !== undefined && isTransactional(claim)
    return isVacant && !isClusterWhole(members) ? claim : undefined
  }

  /** Returns the host that stores a renewal, or `undefined` if the renewal is for the process's holder. */
  hostFor(sworm: string, name: string): Host | undefined {
    const { hosts } = this.#core
    return this.#vacantClaim(sworm, name) && (hosts.own(sworm) ?? hosts.of(sworm)[0])
  }

  /**
   * Stores a renewal, and returns the version of this node's section of the registry, which the renewal leaves as it
   * is. Returns `undefined` if the renewal is for the process's holder.
   */
  renew(sworm: string, name: string): Effect.Effect<number | typeof RETRY> | undefined {
    const claim = this.#vacantClaim(sworm, name)
    const stored = claim && this.#kinds.ofSworm(sworm).end?.postponeExpiry(sworm, name, claim)
    const { replica } = this.#core.parts.sections
    return stored && Effect.map(stored, (isStored) => isStored ? replica.version(replica.own) : RETRY)
  }
}

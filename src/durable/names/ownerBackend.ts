/** The backend's part in owning durable names: it says which nodes have ended, and carries the claims. */
import { Effect, Exit } from "effect"
import type { Authority } from "../../membership/backend.ts"
import { sectionOf } from "../../membership/memberViews.ts"
import { UNSTORED_EPOCHS } from "../../membership/strict/nameRules.ts"
import type { Core } from "../../node/core.ts"
import type { SectionId } from "../../protocol/rules/ids.ts"

export interface OwnerBackend extends Pick<Authority, "owningByRecord"> {
  /**
   * Returns a number that changes whenever other nodes may have considered this node ended, or else the reason why this node
   * can own nothing now.
   */
  readonly term: () => number | string
  /** Whether an owner that is not among this node's members has ended. */
  readonly hasEnded: (owner: SectionId) => Effect.Effect<boolean, string>
  /** Whether the backend has a claim for the name, which may not have reached this node yet. */
  readonly isAnnounced: (sworm: string, name: string) => Effect.Effect<boolean, string>
  /** Waits until the backend has accepted or rejected all that this node has written for a name. */
  readonly awaitOwnWrites: (sworm: string, name: string) => Effect.Effect<void, string>
  /** Returns the highest epoch that the next instance must exceed if it replaces the owner of a record with this epoch. */
  readonly epochOfReplaced: (recordEpoch: number) => number
}

/** The comparison includes the boot, since a member that has restarted no longer has its earlier names. */
export const isMember = ({ parts: { members } }: Core, section: SectionId): boolean =>
  members.view().present.some((member) => sectionOf(member) === section)

/**
 * On gossip, an owner that counts as dead may run behind a network partition. Its epoch is therefore not exceeded before the
 * row has decided which side gets the process (`restore/contestedRows.ts`).
 */
const onGossip = ({ quorum }: Core): OwnerBackend => ({
  term: () => 0,
  hasEnded: () => quorum.readLeases.afterExpiry(() => Exit.succeed(true)),
  isAnnounced: () => Exit.succeed(false),
  awaitOwnWrites: () => Exit.void,
  epochOfReplaced: () => 0,
  owningByRecord: (_sworm, _name, _mayWait, begin) => begin()
})

const onStrictBackend = ({ parts: { sections } }: Core, authority: Authority): OwnerBackend => ({
  term: () => authority.holds() && sections.synced ? authority.term : `this node has no lease in ${authority.store}`,
  hasEnded: (owner) => Effect.mapError(authority.hasEnded(owner), ({ detail }) => detail),
  isAnnounced: (sworm, name) =>
    Effect.mapBoth(authority.registered(sworm, name), {
      onFailure: ({ detail }) => detail,
      onSuccess: (holder) => holder !== undefined
    }),
  awaitOwnWrites: (sworm, name) => Effect.mapErrorEager(authority.decided(sworm, name), ({ detail }) => detail),
  // The floor follows the revision of the reads above, which is later than any that the replaced owner has seen.
  epochOfReplaced: (recordEpoch) => Math.max(recordEpoch, sections.floor) + UNSTORED_EPOCHS,
  owningByRecord: (sworm, name, mayWait, begin) => authority.owningByRecord(sworm, name, mayWait, begin)
})

export const ownerBackendOf = (core: Core): OwnerBackend =>
  core.parts.authority === undefined ? onGossip(core) : onStrictBackend(core, core.parts.authority)

/**
 * Prevents a node from joining a cluster that runs an incompatible release. The new node sees that cluster and
 * therefore forms no cluster of its own, but it never becomes synced. It still replicates data, because each write
 * waits for a second node.
 */
import type { Members, ReleaseChecks } from "../../../src/membership/backend.ts"
import { olderReleaseReason } from "../../../src/protocol/rules/versions.ts"
import type { Transport } from "../../../src/Transport.ts"

export interface ReleaseGate {
  /** True if this node may join through the peer, or the peer through this node. */
  readonly mayJoin: (peer: string) => boolean
  /**
   * Explains that a node of an older release prevents this node from joining, or returns `undefined` if no such node
   * does.
   */
  readonly outside: () => string | undefined
}

export const makeReleaseGate = (
  releases: ReleaseChecks | undefined,
  members: () => Members,
  transport: Transport
): ReleaseGate => {
  if (releases === undefined) return { mayJoin: () => true, outside: () => undefined }
  const otherMembers = () => members().view().present.filter(({ id }) => id !== members().self().id)
  const findMemberOfOlderRelease = () => otherMembers().find((member) => releases.verdictOn(member) === "older")
  return {
    mayJoin: (peer) => {
      if (releases.isCurrent(peer)) return true
      const member = members().member(peer)
      if (member === undefined) return transport.peers().some(({ id, visitor }) => id === peer && visitor !== undefined)
      const isCompatible = releases.verdictOn(member) === "compatible"
      if (members().self().synced) return isCompatible || member.synced
      // A peer of the previous release may have even older nodes in its cluster, so every member must be checked.
      return isCompatible && findMemberOfOlderRelease() === undefined &&
        otherMembers().every((other) => releases.verdictOn(other) !== undefined)
    },
    outside: () => {
      const olderMember = members().self().synced ? undefined : findMemberOfOlderRelease()
      return olderMember && olderReleaseReason(olderMember.id)
    }
  }
}

/**
 * Keeps a node from joining a cluster whose release it can't mix with. The node that comes second sees that cluster, and
 * so forms none of its own, but never counts as synced. It still replicates, since each write waits for a second node.
 */
import type { Members, ReleaseChecks } from "../../../src/membership/backend.ts"
import { olderRelease } from "../../../src/protocol/rules/versions.ts"
import type { Transport } from "../../../src/Transport.ts"

export interface ReleaseGate {
  /** Whether one of this node and the peer may join through the other. */
  readonly mayJoin: (peer: string) => boolean
  /** Why this node can't join; `undefined` if no older node is the reason. */
  readonly outside: () => string | undefined
}

export const makeReleaseGate = (
  releases: ReleaseChecks | undefined,
  members: () => Members,
  transport: Transport
): ReleaseGate => {
  if (releases === undefined) return { mayJoin: () => true, outside: () => undefined }
  const others = () => members().view().present.filter(({ id }) => id !== members().self().id)
  const findOlder = () => others().find((member) => releases.verdictOn(member) === "older")
  return {
    mayJoin: (peer) => {
      if (releases.isCurrent(peer)) return true
      const member = members().member(peer)
      if (member === undefined) return transport.peers().some(({ id, visitor }) => id === peer && visitor !== undefined)
      const isCompatible = releases.verdictOn(member) === "compatible"
      if (members().self().synced) return isCompatible || member.synced
      // A node of the last release may have older nodes in its cluster.
      return isCompatible && findOlder() === undefined && others().every((one) => releases.verdictOn(one) !== undefined)
    },
    outside: () => {
      const older = members().self().synced ? undefined : findOlder()
      return older && olderRelease(older.id)
    }
  }
}

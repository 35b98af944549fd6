/** Selects what a peer lacks of the replicated state, given its digest and the parts that are on their way to it. */
import type { AnyDelta, VersionVector } from "../../../src/protocol/rules/deltas.ts"
import type { SectionId } from "../../../src/protocol/rules/ids.ts"
import type { Replica } from "../../../src/protocol/rules/replica.ts"
import { shownTo } from "../../../src/protocol/rules/visitors.ts"
import type { PeerState } from "./peerKnowledge.ts"

/** Time after which a part that was not acknowledged counts as lost. */
export const IN_FLIGHT_MS = 500

export interface StatePart {
  readonly deltas: ReadonlyArray<AnyDelta>
  /** Whether the peer has everything after it. */
  readonly complete: boolean
}

/** The deltas that a peer with these versions lacks; for a visitor, only those that it may see. */
export const deltasFor = (
  replica: Replica,
  { visitor }: PeerState,
  have: VersionVector,
  maxBytes: number,
  only?: SectionId,
  buried?: VersionVector
): ReadonlyArray<AnyDelta> =>
  visitor === undefined || typeof visitor.may === "string"
    ? replica.packedFor(have, maxBytes, only, buried)
    : shownTo(visitor, replica.deltasFor(have, maxBytes, only, buried))

/** The next part for a peer, which is recorded as sent; `undefined` if it lacks nothing besides what is on its way. */
export const nextPart = (
  replica: Replica,
  peer: PeerState,
  { buried, versions }: { readonly versions: VersionVector; readonly buried: VersionVector },
  maxBytes: number,
  nowMs: number
): StatePart | undefined => {
  const have = expectedVersions(peer, versions, nowMs)
  const deltas = deltasFor(replica, peer, have, maxBytes, undefined, buried)
  if (deltas.length === 0) return undefined
  const complete = deltas.every(({ section, to }) => to >= replica.version(section)) &&
    [...replica.versions()].every(([id, version]) =>
      (have.get(id) ?? 0) >= version || (buried.get(id) ?? -1) >= version ||
      deltas.some(({ section }) => section === id)
    )
  for (const { section, to } of deltas) peer.inFlight.set(section, to)
  peer.inFlightSinceMs = nowMs
  const own = deltas.find(({ section }) => section === replica.own)
  if (own !== undefined) peer.sent = own.to
  peer.awaitingAck = !complete
  return { deltas, complete }
}

/** The versions that a peer will have once recent deltas have arrived: its digest may have crossed them. */
const expectedVersions = (peer: PeerState, versions: VersionVector, nowMs: number): VersionVector => {
  if (nowMs - peer.inFlightSinceMs > IN_FLIGHT_MS) peer.inFlight.clear()
  if (peer.inFlight.size === 0) return versions
  const have = new Map(versions)
  for (const [section, to] of peer.inFlight) have.set(section, Math.max(to, have.get(section) ?? 0))
  return have
}

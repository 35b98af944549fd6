/**
 * Selects the replicated data that a peer lacks, based on the peer's digest and the parts that are still in flight to
 * the peer.
 */
import type { AnyDelta, VersionVector } from "../../../src/protocol/rules/deltas.ts"
import type { SectionId } from "../../../src/protocol/rules/ids.ts"
import type { Replica } from "../../../src/protocol/rules/replica.ts"
import { deltasVisibleTo } from "../../../src/protocol/rules/visitors.ts"
import type { PeerState } from "./peerVersions.ts"

/** The time after which a part of the replicated data that the peer has not acknowledged counts as lost. */
export const IN_FLIGHT_MS = 500

export interface StatePart {
  readonly deltas: ReadonlyArray<AnyDelta>
  /** Whether this is the last part, so that the peer lacks nothing once the part has arrived. */
  readonly complete: boolean
}

/**
 * Returns the deltas that a peer with these versions lacks. A visitor gets only the deltas that it is allowed to see.
 */
export const deltasFor = (
  replica: Replica,
  { visitor }: PeerState,
  reportedVersions: VersionVector,
  maxBytes: number,
  onlySection?: SectionId,
  droppedVersions?: VersionVector
): ReadonlyArray<AnyDelta> =>
  visitor === undefined || typeof visitor.may === "string"
    ? replica.packedFor(reportedVersions, maxBytes, onlySection, droppedVersions)
    : deltasVisibleTo(visitor, replica.deltasFor(reportedVersions, maxBytes, onlySection, droppedVersions))

/**
 * Returns the next part of the replicated data that a peer lacks, and records the part as sent. Returns `undefined` if
 * everything that the peer lacks is already in flight.
 */
export const nextPart = (
  replica: Replica,
  peer: PeerState,
  { buried: droppedVersions, versions }: { readonly versions: VersionVector; readonly buried: VersionVector },
  maxBytes: number,
  nowMs: number
): StatePart | undefined => {
  const reportedVersions = expectedVersions(peer, versions, nowMs)
  const deltas = deltasFor(replica, peer, reportedVersions, maxBytes, undefined, droppedVersions)
  if (deltas.length === 0) return undefined
  const complete = deltas.every(({ section, to }) => to >= replica.version(section)) &&
    [...replica.versions()].every(([id, version]) =>
      (reportedVersions.get(id) ?? 0) >= version || (droppedVersions.get(id) ?? -1) >= version ||
      deltas.some(({ section }) => section === id)
    )
  for (const { section, to } of deltas) peer.inFlight.set(section, to)
  peer.inFlightSinceMs = nowMs
  const ownDelta = deltas.find(({ section }) => section === replica.own)
  if (ownDelta !== undefined) peer.sentVersion = ownDelta.to
  peer.isAwaitingAck = !complete
  return { deltas, complete }
}

/**
 * Returns the versions that a peer will have once the deltas in flight have arrived. The peer may have sent its digest
 * before it received them.
 */
const expectedVersions = (peer: PeerState, versions: VersionVector, nowMs: number): VersionVector => {
  if (nowMs - peer.inFlightSinceMs > IN_FLIGHT_MS) peer.inFlight.clear()
  if (peer.inFlight.size === 0) return versions
  const reportedVersions = new Map(versions)
  for (const [section, to] of peer.inFlight) {
    reportedVersions.set(section, Math.max(to, reportedVersions.get(section) ?? 0))
  }
  return reportedVersions
}

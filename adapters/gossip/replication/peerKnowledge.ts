/**
 * Tracks which versions each peer has reported. Garbage collection relies on it: nothing is deleted that a member may
 * lack (PROTOCOL R9, R10).
 */
import type { SectionId } from "../../../src/protocol/rules/ids.ts"
import type { Visitor } from "../../../src/protocol/rules/visitors.ts"
import type { VersionVector } from "../../../src/protocol/rules/deltas.ts"
import type { Replica } from "../../../src/protocol/rules/replica.ts"

export interface PeerState {
  /** Set for a visitor: it receives data, and its reports about others are ignored. */
  readonly visitor: Visitor | undefined
  /** Versions that the peer has reported on this connection; `undefined` before its first digest. */
  versions: Map<SectionId, number> | undefined
  /** Time of that report. */
  reportedAtMs: number
  /** Sections that the peer has dropped, as of its last digest. */
  buried: VersionVector
  /** How much of this node's section was sent to the peer, and how much it has acknowledged. */
  sent: number
  confirmed: number
  /** Version up to which an immediate acknowledgement was requested. */
  ackRequested: number
  /** A push was cut to bound its size: the rest follows after the acknowledgement. */
  awaitingAck: boolean
  /** Versions sent recently, which may have arrived after the peer's last digest was made. */
  inFlight: Map<SectionId, number>
  inFlightSinceMs: number
}

export interface ReplicationView {
  /** Ids of the other live members. */
  readonly others: () => ReadonlyArray<string>
  /** Ids of all other members for which data is retained, dead ones included. */
  readonly everyone: () => ReadonlyArray<string>
  readonly isSyncedPeer: (node: string) => boolean
  /** Whether the node that wrote this section was ever a member. */
  readonly isKnown: (section: SectionId) => boolean
  readonly isGone: (section: SectionId) => boolean
  /** Whether messages of a member are accepted: not after its eviction, until it rejoins (R11). */
  readonly isAccepted: (node: string) => boolean
}

/** Answers which data is known to be stored on the other members. */
export class PeerKnowledge {
  readonly #replica: Replica
  readonly #peers: ReadonlyMap<string, PeerState>
  readonly #view: ReplicationView
  readonly #linked: () => ReadonlyArray<string>

  constructor(
    replica: Replica,
    peers: ReadonlyMap<string, PeerState>,
    view: ReplicationView,
    linked: () => ReadonlyArray<string>
  ) {
    this.#replica = replica
    this.#peers = peers
    this.#view = view
    this.#linked = linked
  }

  /**
   * Whether a peer has dropped at least this version of a dead section. It does so only once living sections have
   * copies of the tombstones.
   */
  isDischarged(section: SectionId): boolean {
    const version = this.#replica.version(section)
    for (const peer of this.#peers.values()) if ((peer.buried.get(section) ?? -1) >= version) return true
    return false
  }

  /**
   * Whether a peer has dropped at least this version of a dead section, and this node has all that the peer had then. What
   * superseded the section's claims is then here, too, or has been erased on purpose.
   */
  isSuperseded(section: SectionId): boolean {
    const replica = this.#replica
    const isHere = ([other, version]: readonly [SectionId, number]): boolean =>
      Math.max(replica.version(other), replica.buried.get(other) ?? 0) >= version
    return [...this.#peers.values()].some(({ buried, versions }) =>
      (buried.get(section) ?? -1) >= replica.version(section) && versions !== undefined && [...versions].every(isHere)
    )
  }

  /** Whether no member has this section any more, according to their reports. */
  isBuriedByAll(section: SectionId): boolean {
    return this.#view.everyone().every((id) => {
      const versions = this.#peers.get(id)?.versions
      return versions !== undefined && !versions.has(section)
    })
  }

  /**
   * Whether every member has reported since `sinceMs` that it has these versions of all living sections, nothing that
   * is missing here, and no section that this node has dropped.
   */
  haveAll(wanted: VersionVector, sinceMs: number, isLiving: (section: SectionId) => boolean): boolean {
    return this.#view.everyone().every((id) => {
      const peer = this.#peers.get(id)
      if (peer?.versions === undefined || peer.reportedAtMs < sinceMs) return false
      for (const [section, version] of wanted) {
        if (isLiving(section) && (peer.versions.get(section) ?? 0) < version) return false
      }
      for (const [section, version] of peer.versions) {
        // a node known to others only may become a member here, and would then have to be asked too (H25)
        if (this.#replica.buried.has(section) || !this.#view.isKnown(section)) return false
        if (isLiving(section) && this.#replica.version(section) < version) return false
      }
      return true
    })
  }

  /** Whether all members, dead ones included, have stored this version of a section. */
  seenByAll(section: SectionId, version: number): boolean {
    return this.#view.everyone().every((id) => (this.#peers.get(id)?.versions?.get(section) ?? 0) >= version)
  }

  /** Whether all connected members have reported since `sinceMs`, and none has a newer version of this section. */
  hasLatest(section: SectionId, sinceMs: number): boolean {
    const linked = new Set(this.#linked())
    return this.#view.others().every((id) => {
      const peer = this.#peers.get(id)
      if (!linked.has(id)) return true
      return peer?.versions !== undefined && peer.reportedAtMs >= sinceMs &&
        (peer.versions.get(section) ?? 0) <= this.#replica.version(section)
    })
  }
}

/**
 * Replication by anti-entropy (PROTOCOL R12). Each node writes only its own section, a versioned map; every node keeps
 * a copy of all sections. A merge keeps the higher version of each section, so all copies converge.
 *
 * The normal case: a write is pushed to all peers, and is complete once one has acknowledged it (`pushes.ts`).
 *
 * Repair of lost messages:
 * - Once per `syncInterval`, a node sends the digest of its whole state to one peer (`Hash`). If the peer's state is
 *   equal, it answers `Same`. Otherwise both exchange their versions (`Digest`), and then whatever is missing
 *   (`Deltas`).
 * - Deltas are contiguous: one that starts above the stored version is rejected, and the missing part is requested.
 *
 * When a node dies, its section is kept until living sections have everything that is still needed of it (R9). It is
 * then dropped; its last version is remembered (`buried`), so that no peer's copy brings it back.
 */
import { type Effect, Exit } from "effect"
import type { NameEntry } from "../../../src/protocol/rules/claims.ts"
import { nodeOf, type SectionId, sectionId } from "../../../src/protocol/rules/ids.ts"
import type { VersionVector } from "../../../src/protocol/rules/deltas.ts"
import { type OnChange, Replica } from "../../../src/protocol/rules/replica.ts"
import { packSync, unpackSync } from "./deltaFrames.ts"
import type { SyncMessage } from "../frames.ts"
import { BadFrame, Channel } from "../../../src/protocol/wire/wire.ts"
import type { After } from "../../../src/util/alarms.ts"
import type { Unavailable } from "../../../src/SwormError.ts"
import type { Peer, Transport } from "../../../src/Transport.ts"
import type { EngineEvents, Sections } from "../../../src/membership/backend.ts"
import { IN_FLIGHT_MS, nextPart } from "./missingDeltas.ts"
import { ArrivedParts, PART_BYTES, PARTS_UNDER_WAY } from "./parts.ts"
import { highestEpoch, reportedVersion } from "./plausibility.ts"
import { Pushes } from "./pushes.ts"
import { ReplicationWaits } from "./waits.ts"
import { PeerKnowledge, type PeerState, type ReplicationView } from "./peerKnowledge.ts"

const NONE: VersionVector = new Map()
const SWEEP_AFTER_MS = 60_000
/**
 * Number of names of a part that are merged as objects in one go. That takes a ms, or six on a node that has just started,
 * whose code is not compiled yet.
 */
const MAX_CHANGED = 64
/** Messages with more entries are merged like parts, in turns of their own. */
const MAX_AT_ONCE = 256

type Deltas = SyncMessage & { readonly _tag: "Deltas" }

const entriesOf = ({ deltas }: Deltas): number =>
  deltas.reduce((sum, { entries }) => sum + ("count" in entries ? entries.count : entries.length), 0)

/** The part of a transport that replication uses. */
export type ReplicationTransport = Pick<Transport, "send" | "lend" | "peers" | "isVisitor">

/** Callbacks; each is optional. */
export interface ReplicationHooks {
  readonly onChange: OnChange
  /** Prepares for many names of another node, of which `onChange` is not told. */
  readonly arrivals?: EngineEvents["arrivals"] | undefined
  /** Called when this node changes its own section. */
  readonly onWrite?: () => void
  /** Called after each message from a peer. */
  readonly onMessage?: () => void
  /** Called each time that this node has caught up with a synced peer. */
  readonly onCaughtUp?: () => void
  /** Whether one of this node and the peer may become synced through the other. Default: yes. */
  readonly mayJoin?: (peer: string) => boolean
  /** Called when a peer reports a newer version of this node's section than this node has written. */
  readonly onUnknownOwnVersion?: (peer: string) => void
  /** Whether the last writes of a dead node have been collected. Default: yes. */
  readonly isSettled?: Sections["isSettled"]
  /** Messages with a higher epoch are rejected as corrupt. */
  readonly latestEpoch?: () => number
}

export class Replication implements Sections {
  readonly replica: Replica
  /** Lower bound for new epochs: no epoch at or below it is assigned again (H5). */
  floor = 0
  /** Whether this node has the full state of a synced node, or has formed the cluster. */
  synced = false
  /** Whether this node sends its data to others; a visitor does not. */
  readonly #sendsState: boolean
  readonly knowledge: PeerKnowledge
  readonly #hooks: ReplicationHooks
  readonly #transport: ReplicationTransport
  readonly #view: ReplicationView
  readonly #deltaBytes: number
  readonly #nowMs: () => number
  readonly #peers = new Map<string, PeerState>()
  readonly #waits: ReplicationWaits
  readonly #pushes: Pushes
  readonly #parts: ArrivedParts
  /** When a peer last sent a part of what this node lacks, with more to follow. */
  #partAtMs = -Infinity
  /** Number of keys that a synced peer has reported: this node receives as many when it joins. */
  #expectedKeys = 0
  /** The own version that all members had stored at `sinceMs`. */
  #seenByAll = { version: 0, sinceMs: 0 }

  constructor(
    own: SectionId,
    transport: ReplicationTransport,
    view: ReplicationView,
    deltaBytes: number,
    nowMs: () => number,
    after: After,
    hooks: ReplicationHooks
  ) {
    this.replica = new Replica(own, hooks.onChange, {
      hashKey: [...crypto.getRandomValues(new Uint32Array(2))] as [number, number],
      arrivals: (section, sworm) => hooks.arrivals?.(section, sworm, this.synced ? 0 : this.#expectedKeys)
    })
    this.#hooks = hooks
    this.#parts = new ArrivedParts(after)
    this.#waits = new ReplicationWaits(nowMs, after)
    this.#nowMs = nowMs
    this.#transport = transport
    this.#view = view
    this.#deltaBytes = deltaBytes
    this.#sendsState = transport.isVisitor !== true
    this.#pushes = new Pushes({
      replica: this.replica,
      peers: this.#peers,
      waits: this.#waits,
      transport,
      view,
      deltaBytes,
      after,
      floor: () => this.floor,
      send: (to, message) => this.#send(to, message)
    })
    this.knowledge = new PeerKnowledge(this.replica, this.#peers, view, () => this.linked())
  }

  /** Continues under a new boot: the own section is sent to all peers anew. */
  renew(own: SectionId): void {
    this.replica.renew(own)
    this.#pushes.renew()
  }

  isSettled(section: SectionId): boolean {
    return this.#hooks.isSettled?.(section) ?? true
  }

  /** This node has the full state of a synced peer, or has formed the cluster. */
  caughtUp(): void {
    this.synced = true
    this.#hooks.onCaughtUp?.()
  }

  // ---- own changes

  /** Writes to the own section; the change is pushed to all peers at the end of this turn. */
  write(key: string, value: unknown): number {
    const version = this.replica.write(key, value)
    this.#flushSoon()
    return version
  }

  writeCold(sworm: string, name: string, entry: NameEntry): number | undefined {
    const version = this.replica.writeCold(sworm, name, entry)
    if (version !== undefined) this.#flushSoon()
    return version
  }

  #flushSoon(): void {
    this.#hooks.onWrite?.()
    this.#pushes.flushSoon()
  }

  flush(): void {
    this.#pushes.flush()
  }

  stored(version: number, operation: string): Effect.Effect<void, Unavailable> {
    return this.#pushes.stored(version, operation)
  }

  /**
   * Waits until this node has stored a section up to `version`. Requests it from `source`, by default its writer, if it
   * does not arrive.
   */
  have(
    section: SectionId,
    version: number,
    operation: string,
    source: string = nodeOf(section)
  ): Effect.Effect<void, Unavailable> {
    const { replica } = this
    // a version that was stored and then dropped counts, since it will not arrive again
    const progress = (): number => Math.max(replica.version(section), replica.buried.get(section) ?? 0)
    const isReady = (): boolean => progress() >= version
    if (isReady()) return Exit.void
    const retry = (): void => this.#send(source, this.#digest(false))
    const isLost = (): boolean => this.#view.isGone(section) && this.isSettled(section)
    return this.#waits.until({ operation, key: `${section} of ${source}`, progress, isReady, isLost, retry })
  }

  /** Waits until a node has stored everything that this node has now. */
  inform(node: string, operation: string): Effect.Effect<void, Unavailable> {
    const wanted = this.replica.versions()
    const retry = (): void => this.#send(node, this.#digest(true))
    const has = (section: SectionId): number => {
      const peer = this.#peers.get(node)
      return Math.max(peer?.versions?.get(section) ?? 0, peer?.buried.get(section) ?? 0)
    }
    const isReady = (): boolean => [...wanted].every(([section, version]) => has(section) >= version)
    const progress = (): number =>
      [...wanted].reduce((sum, [section, version]) => sum + Math.min(has(section), version), 0)
    if (isReady()) return Exit.void
    retry()
    const key = `${this.replica.digestHash()} at ${node}`
    return this.#waits.until({ operation, key, progress, isReady, retry })
  }

  /** Completes waiters whose data has arrived; called after messages from peers and changes of members. */
  wake(): void {
    if (this.#waits.isEmpty) return
    this.#pushes.updateStoredTo()
    this.#waits.check()
  }

  /** Keeps the timeouts of waiters running after the node has shut down. */
  outlive(after: After): void {
    this.#waits.outlive(after)
  }

  /** Raises the lower bound for new epochs. */
  raiseFloor(epoch: number): void {
    this.floor = Math.max(this.floor, epoch)
  }

  bury(section: SectionId): void {
    this.replica.bury(section)
  }

  /**
   * Deletes the markers of erased keys once all members have seen the erasure for a while. The delay covers a node that
   * is joining: it may be receiving an older copy, and is not a member here yet.
   */
  sweep(nowMs: number): void {
    const own = this.replica.own
    const seen = this.#view.everyone().map((id) => this.#peers.get(id)?.versions?.get(own) ?? 0)
    if (nowMs - this.#seenByAll.sinceMs < SWEEP_AFTER_MS) return
    this.replica.sweep(Math.min(this.#seenByAll.version, ...seen))
    this.#seenByAll = { version: Math.min(this.replica.version(own), ...seen), sinceMs: nowMs }
  }

  // ---- peers

  linkUp(peer: Peer): void {
    // the peer may be a new run of its node, with a section of its own
    this.#pushes.dropAck(peer.id)
    this.#peers.set(peer.id, {
      visitor: peer.visitor,
      versions: undefined,
      reportedAtMs: 0,
      buried: NONE,
      sent: 0,
      confirmed: 0,
      ackRequested: 0,
      awaitingAck: false,
      inFlight: new Map(),
      inFlightSinceMs: 0
    })
    // a joining node requests the full state from one peer at a time, not from all (see `../joining/join.ts`)
    this.#send(peer.id, this.#digest(this.synced))
  }

  /** Drops the reports of peers that are neither connected nor retained as members. */
  prune(): void {
    const needed = new Set([...this.#view.everyone(), ...this.#transport.peers().map(({ id }) => id)])
    for (const id of this.#peers.keys()) if (!needed.has(id)) this.#peers.delete(id)
  }

  linkDown(peer: Peer): void {
    const state = this.#peers.get(peer.id)
    if (state !== undefined) this.#peers.set(peer.id, { ...state, versions: undefined, awaitingAck: false })
  }

  /** Starts a comparison with a peer: sends a digest of the whole state; more follows only if it differs. */
  compareWith(node: string): void {
    this.#send(node, { _tag: "Hash", hash: this.replica.digestHash() })
  }

  /** Requests everything that this node lacks from a synced peer. */
  catchUpWith(node: string): void {
    this.#send(node, this.#digest(true))
  }

  /** Whether a peer is sending the full state, in parts. Others would send the same. */
  get isReceiving(): boolean {
    return this.#nowMs() - this.#partAtMs < IN_FLIGHT_MS
  }

  /** Sends the versions of this node to all peers, and requests theirs. */
  compareWithAll(): void {
    for (const id of this.linked()) this.#send(id, this.#digest(true))
  }

  /** Ids of connected members. */
  linked(): Array<string> {
    return this.#transport.peers().filter(({ visitor }) => visitor === undefined).map(({ id }) => id)
  }

  receive(from: Peer, body: Uint8Array): void {
    // an evicted node may still have registrations whose tombstones have been deleted
    if (!this.#view.isAccepted(from.id)) return
    const message = unpackSync(body)
    if (highestEpoch(message) > (this.#hooks.latestEpoch?.() ?? Infinity)) {
      throw new BadFrame("Expected no epoch from the future")
    }
    if (reportedVersion(this.replica.own, message) > this.replica.version(this.replica.own)) {
      this.#hooks.onUnknownOwnVersion?.(from.id)
    }
    const peer = this.#peers.get(from.id)
    if (peer?.visitor !== undefined && message._tag === "Deltas") {
      throw new BadFrame("Expected no replicated data from a visitor")
    }
    if (message._tag === "Deltas" && !message.complete) this.#partAtMs = this.#nowMs()
    const isPart = message._tag === "Deltas" && (!message.complete || entriesOf(message) > MAX_AT_ONCE)
    this.#parts.receive(from.id, isPart, () => {
      if (isPart && this.#mergeSome(from, message)) return false
      this.#take(from, message)
      return true
    })
  }

  /** Merges some names of a part; returns whether more have to follow before it is taken. */
  #mergeSome(from: Peer, { complete, deltas, floor }: Deltas): boolean {
    if (!this.#peers.has(from.id) || !this.#view.isAccepted(from.id)) return false
    this.floor = Math.max(this.floor, floor)
    if (!complete) this.#partAtMs = this.#nowMs()
    return deltas.some((delta) => this.replica.applySome(delta, MAX_CHANGED) === "some")
  }

  #take(from: Peer, message: SyncMessage): void {
    const peer = this.#peers.get(from.id)
    if (peer === undefined || !this.#view.isAccepted(from.id)) return
    switch (message._tag) {
      case "Hash":
        if (message.hash !== this.replica.digestHash()) {
          return this.#send(from.id, this.#digest(this.synced || !this.isReceiving))
        }
        if (this.synced && this.#view.isSyncedPeer(from.id)) this.caughtUp()
        return this.#send(from.id, { _tag: "Same", hash: message.hash })
      case "Same":
        if (message.hash !== this.replica.digestHash()) break
        this.#recordVersions(peer, this.replica.versions(), this.replica.buried)
        if (this.synced && this.#view.isSyncedPeer(from.id)) this.caughtUp()
        break
      case "Digest":
        this.#digestArrived(from, peer, message)
        break
      case "Deltas":
        this.#deltasArrived(from, message)
        break
      case "Stored":
        this.#pushes.onStored(peer, message.version)
        break
    }
    this.wake()
    this.#hooks.onMessage?.()
  }

  #recordVersions(peer: PeerState, versions: Map<SectionId, number>, buried: VersionVector): void {
    peer.versions = versions
    if (peer.visitor === undefined) peer.buried = new Map(buried)
    peer.reportedAtMs = this.#nowMs()
    peer.confirmed = Math.max(peer.confirmed, versions.get(this.replica.own) ?? 0)
  }

  #digestArrived(from: Peer, peer: PeerState, digest: SyncMessage & { readonly _tag: "Digest" }): void {
    if (peer.visitor === undefined) {
      this.floor = Math.max(this.floor, digest.floor)
      if (digest.synced) this.#expectedKeys = digest.keys ?? 0
      for (const [section, version] of digest.versions) {
        if (version > (this.replica.buried.get(section) ?? Infinity)) this.replica.exhume(section)
      }
    }
    for (const section of peer.inFlight.keys()) {
      // the peer has dropped data that it had: recent deltas no longer fit
      if ((digest.versions.get(section) ?? 0) < (peer.versions?.get(section) ?? 0)) peer.inFlight.delete(section)
    }
    this.#recordVersions(peer, new Map(digest.versions), digest.buried)
    peer.sent = digest.versions.get(this.replica.own) ?? 0
    peer.awaitingAck = false
    if (this.#sendsState && (digest.synced || digest.wants)) {
      // each part that has arrived is followed by another one
      for (let parts = peer.inFlight.size === 0 ? PARTS_UNDER_WAY : 1; parts > 0; parts--) {
        const part = nextPart(this.replica, peer, digest, Math.min(PART_BYTES, this.#deltaBytes), this.#nowMs())
        if (part !== undefined) this.#send(from.id, { _tag: "Deltas", ...part, awaited: true, floor: this.floor })
        if (part?.complete !== false) break
      }
    }
    if (digest.wants) this.#send(from.id, this.#digest(false))
    if (digest.synced && !this.#isBehind(digest.versions) && this.#mayJoin(from.id)) this.caughtUp()
  }

  #deltasArrived(from: Peer, message: Deltas): void {
    this.floor = Math.max(this.floor, message.floor)
    let gap = false
    let own: number | undefined
    for (const delta of message.deltas) {
      if (!this.replica.apply(delta)) gap = true
      else if (nodeOf(delta.section) === from.id) own = this.replica.version(delta.section)
    }
    const isIncomplete = gap || !message.complete
    this.#partAtMs = message.complete ? -Infinity : this.#nowMs()
    // a digest also acknowledges; with both, the following deltas would be sent twice
    if (!isIncomplete && message.awaited) {
      this.#pushes.acknowledge(from, this.replica.version(sectionId(from.id, from.boot)), true)
    } else if (!isIncomplete && own !== undefined) this.#pushes.acknowledge(from, own, false)
    if (isIncomplete) this.#send(from.id, this.#digest(!this.synced))
    else if (!this.synced && this.#view.isSyncedPeer(from.id)) this.#send(from.id, this.#digest(true))
  }

  #isBehind(versions: VersionVector): boolean {
    for (const [section, version] of versions) {
      if (this.replica.version(section) < version && (this.replica.buried.get(section) ?? -1) < version) return true
    }
    return false
  }

  #digest(wants: boolean): SyncMessage {
    const { floor, replica, synced } = this
    const { buried, size: keys } = replica
    return { _tag: "Digest", versions: replica.versions(), buried, synced, floor, wants, keys }
  }

  #mayJoin(peer: string): boolean {
    return this.#hooks.mayJoin?.(peer) ?? true
  }

  #send(to: string, given: SyncMessage): void {
    const message = given._tag === "Digest" && !this.#mayJoin(to) ? { ...given, synced: false } : given
    this.#transport.send(to, Channel.sync, packSync(message, this.#transport.lend), "protocol")
  }
}

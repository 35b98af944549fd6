/**
 * The normal case of replication: a write is pushed to all peers at the end of the turn (`Deltas`). Each acknowledges the
 * version that it has stored (`Stored`). A write is complete once one other node has acknowledged it.
 */
import { type Effect, Exit } from "effect"
import { type SectionId, sectionId } from "../../../src/protocol/rules/ids.ts"
import type { Replica } from "../../../src/protocol/rules/replica.ts"
import { Channel } from "../../../src/protocol/wire/wire.ts"
import type { Unavailable } from "../../../src/SwormError.ts"
import type { Peer, Transport } from "../../../src/Transport.ts"
import type { After } from "../../../src/util/alarms.ts"
import { packSync } from "./deltaFrames.ts"
import type { SyncMessage } from "../frames.ts"
import { deltasFor } from "./missingDeltas.ts"
import type { PeerState, ReplicationView } from "./peerKnowledge.ts"
import type { ReplicationWaits } from "./waits.ts"

const ACKNOWLEDGE_MS = 20

interface PushParts {
  readonly replica: Replica
  readonly peers: ReadonlyMap<string, PeerState>
  readonly waits: ReplicationWaits
  readonly transport: Pick<Transport, "send">
  readonly view: Pick<ReplicationView, "others">
  readonly deltaBytes: number
  readonly after: After
  /** Lower bound for new epochs, which each push carries. */
  readonly floor: () => number
  readonly send: (to: string, message: SyncMessage) => void
}

export class Pushes {
  readonly #parts: PushParts
  /** The version of the own section that a second node had stored at the last check. */
  #storedTo = 0
  /** Peers whose writes are stored but not yet acknowledged, with their sections. */
  readonly #pendingAcks = new Map<string, SectionId>()
  #flushing = false

  constructor(parts: PushParts) {
    this.#parts = parts
  }

  /** Called when the node continues under a new boot, whose section no peer has stored. */
  renew(): void {
    this.#storedTo = 0
  }

  /** Pushes pending writes at the end of this turn. */
  flushSoon(): void {
    if (this.#flushing) return
    this.#flushing = true
    queueMicrotask(() => this.flush())
  }

  /** Pushes pending writes now. Peers at the same version share one encoded frame. */
  flush(): void {
    this.#flushing = false
    const { deltaBytes, floor, peers, replica, transport, waits } = this.#parts
    const { own } = replica
    const version = replica.version(own)
    const awaited = !waits.isEmpty
    const frames = new Map<number, readonly [to: number, frame: Uint8Array]>()
    for (const [id, peer] of peers) {
      if (peer.versions === undefined || peer.awaitingAck || peer.sent >= version) continue
      // a visitor with access to some sworms only gets a frame of its own
      const isShared = typeof (peer.visitor?.may ?? "find") === "string"
      let cut = isShared ? frames.get(peer.sent) : undefined
      if (cut === undefined) {
        const deltas = deltasFor(replica, peer, new Map([[own, peer.sent]]), deltaBytes, own)
        const frame = packSync({ _tag: "Deltas", deltas, complete: true, awaited, floor: floor() })
        cut = [deltas[0]?.to ?? version, frame]
        if (isShared) frames.set(peer.sent, cut)
      }
      if (!transport.send(id, Channel.sync, cut[1], "protocol")) continue
      peer.sent = cut[0]
      if (awaited) peer.ackRequested = cut[0]
      peer.awaitingAck = cut[0] < version
    }
  }

  /** Requests an immediate acknowledgement from peers that got this version without such a request. */
  #requestAcks(version: number): void {
    for (const [id, peer] of this.#parts.peers) {
      if (peer.versions === undefined || peer.confirmed >= version || peer.ackRequested >= version) continue
      // the request goes with the push at the end of this turn
      if (peer.sent < version) continue
      peer.ackRequested = peer.sent
      this.#parts.send(id, { _tag: "Deltas", deltas: [], complete: true, awaited: true, floor: this.#parts.floor() })
    }
  }

  /** Waits until a second node has stored the own section up to `version`; completes at once if there is no other. */
  stored(version: number, operation: string): Effect.Effect<void, Unavailable> {
    if (this.updateStoredTo() >= version) return Exit.void
    this.#requestAcks(version)
    return this.#parts.waits.until({
      operation,
      key: "own",
      progress: () => this.#storedTo,
      isReady: () => this.#storedTo >= version,
      retry: () => this.#pushAgain()
    })
  }

  /** Returns the version of the own section that a second node has stored, and keeps it for the waiters. */
  updateStoredTo(): number {
    const others = this.#parts.view.others()
    this.#storedTo = others.length === 0 ? Infinity : 0
    for (const id of others) this.#storedTo = Math.max(this.#storedTo, this.#parts.peers.get(id)?.confirmed ?? 0)
    return this.#storedTo
  }

  /** Pushes unacknowledged writes again: they may have been lost. */
  #pushAgain(): void {
    for (const peer of this.#parts.peers.values()) {
      peer.sent = peer.confirmed
      peer.awaitingAck = false
    }
    this.flush()
  }

  /** Handles a peer's acknowledgement, and continues a push that was cut. */
  onStored(peer: PeerState, version: number): void {
    const { replica } = this.#parts
    peer.confirmed = Math.max(peer.confirmed, version)
    peer.versions?.set(replica.own, peer.confirmed)
    // a repeated push gets two acknowledgements, and is continued after the last only
    if (version < peer.sent) return
    peer.awaitingAck = false
    if (peer.sent < replica.version(replica.own)) this.flush()
  }

  /**
   * Acknowledges a peer's writes: at once if the peer waits for it, otherwise after a short delay, for several writes
   * together.
   */
  acknowledge({ boot, id }: Peer, version: number, isAwaited: boolean): void {
    if (isAwaited) return this.#parts.send(id, { _tag: "Stored", version })
    const isFirst = this.#pendingAcks.size === 0
    this.#pendingAcks.set(id, sectionId(id, boot))
    if (!isFirst) return
    this.#parts.after(ACKNOWLEDGE_MS, () => {
      const pending = [...this.#pendingAcks]
      this.#pendingAcks.clear()
      for (const [to, section] of pending) {
        const version = this.#parts.replica.version(section)
        if (version > 0) this.#parts.send(to, { _tag: "Stored", version })
      }
    })
  }

  /** Drops the delayed acknowledgement for a peer. */
  dropAck(id: string): void {
    this.#pendingAcks.delete(id)
  }
}

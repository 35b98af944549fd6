/**
 * Decides whether a starting node may conclude that no cluster exists (rule R13 in protocol.md). A refusal and an empty
 * list of addresses are answers. A timeout and a failed discovery are not, because the cluster may merely be slow.
 * The backstop doesn't end the wait for a listed address that times out. A majority can shrink to that one node, and a
 * second cluster would be its own majority.
 * A node of another release shows that a cluster exists, although this node can't join it.
 */
import { Effect, Latch } from "effect"
import { silentPeersReason } from "../../../src/protocol/rules/silentPeers.ts"
import { otherReleaseReason } from "../../../src/protocol/rules/versions.ts"
import type { DialRound } from "../membership/dialling.ts"
import type { ResolvedGossipOptions } from "../Options.ts"

const MAX_LISTED_ADDRESSES = 5

export interface PeerSearchParts {
  readonly options: Pick<ResolvedGossipOptions, "awaitsListedPeers" | "awaitsSilentPeers" | "backstopMs">
  readonly nowMs: () => number
  /** Returns the ids of the connected peers that have not sent their member list yet. */
  readonly unlistedPeers: () => ReadonlyArray<string>
}

/** Tracks which sources of a starting node's search for its cluster are silent. */
export class PeerSearch {
  readonly #parts: PeerSearchParts
  readonly #sinceMs: number
  /** The latest round of dials, or `undefined` during the first round. */
  #round: DialRound | undefined
  /** Opens after the first round of dials, or when this node joins a cluster before that round ends. */
  readonly #hasFirstResult = Latch.makeUnsafe(false)

  constructor(parts: PeerSearchParts) {
    this.#parts = parts
    this.#sinceMs = parts.nowMs()
  }

  recordRound(round: DialRound): void {
    this.#round = round
    this.#hasFirstResult.openUnsafe()
  }

  recordJoin(): void {
    this.#hasFirstResult.openUnsafe()
  }

  /** The address at which the latest round has found a node of another release. */
  get otherRelease(): string | undefined {
    return this.#round?.otherRelease
  }

  /** Waits for the first result of the search, and returns `otherRelease`. */
  get firstOtherRelease(): Effect.Effect<string | undefined> {
    return Effect.map(this.#hasFirstResult.await, () => this.otherRelease)
  }

  /** The addresses, peers and discoveries that have given no answer, as far as this node waits for them. */
  get silent(): ReadonlyArray<string> {
    const { options, unlistedPeers } = this.#parts
    return options.awaitsSilentPeers ? [...this.#round?.silent ?? [], ...unlistedPeers()] : []
  }

  listSilent(): string {
    const { silent } = this
    return silent.slice(0, MAX_LISTED_ADDRESSES).join(", ") +
      (silent.length > MAX_LISTED_ADDRESSES ? " and others" : "")
  }

  /** Why this node neither joins nor forms a cluster, unless that may merely take a while. */
  get obstacle(): string | undefined {
    if (this.otherRelease !== undefined) return otherReleaseReason(this.otherRelease)
    const isOverdue = this.lacksListedPeer && this.#elapsedMs >= this.#parts.options.backstopMs
    return isOverdue ? silentPeersReason(this.listSilent()) : undefined
  }

  /** Whether a listed peer is silent, so that this node forms no cluster, however long it waits. */
  get lacksListedPeer(): boolean {
    return this.#parts.options.awaitsListedPeers && this.#round?.isListedPeerSilent === true
  }

  /**
   * Whether no node of another release runs, and all sources have answered, or the listed peers have answered and the
   * backstop has passed.
   */
  get isConclusive(): boolean {
    if (this.otherRelease !== undefined || this.lacksListedPeer) return false
    return this.silent.length === 0 || this.#elapsedMs >= this.#parts.options.backstopMs
  }

  /**
   * Whether operations are held. They are held beyond this node's own backstop, because a node with a lower id may have
   * started later, and then forms the cluster at the end of its backstop.
   */
  get holdsOperations(): boolean {
    const { awaitsSilentPeers, backstopMs } = this.#parts.options
    const isOpen = this.#round === undefined || this.silent.length > 0
    return awaitsSilentPeers && isOpen && this.#elapsedMs < 2 * backstopMs
  }

  get #elapsedMs(): number {
    return this.#parts.nowMs() - this.#sinceMs
  }
}

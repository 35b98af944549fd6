/**
 * Decides whether a starting node may conclude that no cluster exists (rule R13 in protocol.md). A refusal and an empty
 * list of addresses are answers. A timeout and a failed discovery are not, because the cluster may merely be slow.
 */
import type { ResolvedGossipOptions } from "../Options.ts"

export interface PeerSearchParts {
  readonly options: Pick<ResolvedGossipOptions, "awaitsSilentPeers" | "backstopMs">
  readonly nowMs: () => number
  /** Returns the ids of the connected peers that have not sent their member list yet. */
  readonly unlistedPeers: () => ReadonlyArray<string>
}

/** Tracks which sources of a starting node's search for its cluster are silent. */
export class PeerSearch {
  readonly #parts: PeerSearchParts
  readonly #sinceMs: number
  /** The silent addresses of the latest round of dials, or `undefined` during the first round. */
  #silentInRound: ReadonlyArray<string> | undefined

  constructor(parts: PeerSearchParts) {
    this.#parts = parts
    this.#sinceMs = parts.nowMs()
  }

  recordRound(silent: ReadonlyArray<string>): void {
    this.#silentInRound = silent
  }

  /** The addresses, peers and discoveries that have given no answer, as far as this node waits for them. */
  get silent(): ReadonlyArray<string> {
    const { options, unlistedPeers } = this.#parts
    return options.awaitsSilentPeers ? [...this.#silentInRound ?? [], ...unlistedPeers()] : []
  }

  /** Whether all sources have answered, or the backstop has passed. */
  get isConclusive(): boolean {
    return this.silent.length === 0 || this.#elapsedMs >= this.#parts.options.backstopMs
  }

  /**
   * Whether operations are held. They are held beyond this node's own backstop, because a node with a lower id may have
   * started later, and then forms the cluster at the end of its backstop.
   */
  get holdsOperations(): boolean {
    const { awaitsSilentPeers, backstopMs } = this.#parts.options
    const isOpen = this.#silentInRound === undefined || this.silent.length > 0
    return awaitsSilentPeers && isOpen && this.#elapsedMs < 2 * backstopMs
  }

  get #elapsedMs(): number {
    return this.#parts.nowMs() - this.#sinceMs
  }
}

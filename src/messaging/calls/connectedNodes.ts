/** Tracks the nodes to which this node has a connection, since a frame for any other node may be lost without notice. */
import { nodeOf, type SectionId, sectionId } from "../../protocol/rules/ids.ts"
import { CANCEL } from "../../protocol/wire/callFrames.ts"
import { msgpack } from "../../protocol/wire/codec.ts"
import { Channel } from "../../protocol/wire/wire.ts"
import type { Peer, Transport } from "../../Transport.ts"
import { RateLimit } from "../../util/time/rateLimit.ts"

const DIAL_EVERY_MS = 100
const MAX_LOST_NODES = 1000
/** No call has the number 0, so its receiver ignores this frame. */
const EMPTY_FRAME = [CANCEL, 0]

export class ConnectedNodes {
  readonly #transport: Transport
  readonly #sections: Set<SectionId>
  /** The ids of the nodes whose connection has broken or failed, the most recent one last. */
  readonly #lostIds = new Set<string>()
  readonly #dialLimit: RateLimit

  constructor(transport: Transport, nowMs: () => number) {
    this.#transport = transport
    this.#sections = new Set(transport.peers().map(({ boot, id }) => sectionId(id, boot)))
    this.#dialLimit = new RateLimit(DIAL_EVERY_MS, nowMs)
  }

  onUp({ boot, id }: Peer): void {
    this.#sections.add(sectionId(id, boot))
    this.#lostIds.delete(id)
  }

  onDown({ boot, id }: Peer): void {
    this.#sections.delete(sectionId(id, boot))
    this.onUnreachable(id)
  }

  onUnreachable(id: string): void {
    this.#lostIds.delete(id)
    if (this.#lostIds.add(id).size > MAX_LOST_NODES) this.#lostIds.delete(this.#lostIds.values().next().value!)
  }

  /** Whether a node is disconnected because of a fault, and not only because nothing has been sent to it yet. */
  isLost(section: SectionId): boolean {
    return !this.#sections.has(section) && this.#lostIds.has(nodeOf(section))
  }

  /**
   * Returns whether this boot of a node is connected. Otherwise the transport is made to connect, directly or through a
   * relay, which it does only when it has a frame to send.
   */
  checkOrDial(section: SectionId): boolean {
    if (this.#sections.has(section)) return true
    if (this.#dialLimit.take(section)) {
      this.#transport.send(nodeOf(section), Channel.call, msgpack.encode(EMPTY_FRAME), "user")
    }
    return false
  }
}

/** Tracks the nodes to which this node has a connection, since a frame for any other node may be lost without notice. */
import { nodeOf, type SectionId, sectionId } from "../../protocol/rules/ids.ts"
import { CANCEL } from "../../protocol/wire/callFrames.ts"
import { msgpack } from "../../protocol/wire/codec.ts"
import { Channel } from "../../protocol/wire/wire.ts"
import type { Peer, Transport } from "../../Transport.ts"
import { RateLimit } from "../../util/time/rateLimit.ts"

const DIAL_EVERY_MS = 100
/** No call has the number 0, so every release ignores this frame. */
const EMPTY_FRAME = [CANCEL, 0]

export class ConnectedNodes {
  readonly #transport: Transport
  readonly #sections: Set<SectionId>
  readonly #dialLimit: RateLimit

  constructor(transport: Transport, nowMs: () => number) {
    this.#transport = transport
    this.#sections = new Set(transport.peers().map(({ boot, id }) => sectionId(id, boot)))
    this.#dialLimit = new RateLimit(DIAL_EVERY_MS, nowMs)
  }

  onUp({ boot, id }: Peer): void {
    this.#sections.add(sectionId(id, boot))
  }

  onDown({ boot, id }: Peer): void {
    this.#sections.delete(sectionId(id, boot))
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

/**
 * A relayed connection, with flow control: the sender limits the bytes in flight, so that the relay need not queue
 * more.
 */
import { concatBytes, totalBytes } from "../wire/concatBytes.ts"
import type { Lane, RelayedMessage, RelayPeer } from "../wire/relayFrames.ts"

/** The most bytes that may be in flight, which means sent but not yet confirmed by the receiving node. */
const WINDOW_BYTES = 1024 * 1024
/** The receiver sends a confirmation each time that this many bytes have arrived. */
const CONFIRM_EVERY_BYTES = 128 * 1024
/** Room for what a relay adds to a frame: two ids and an address. */
const HEADER_BYTES = 2048
const MIN_PART_BYTES = 1024
/** The estimated memory overhead of a queued frame, in addition to its bytes. */
const FRAME_OVERHEAD_BYTES = 64

type Data = RelayedMessage & { readonly _tag: "Data" }

type SendRelayed = (message: RelayedMessage, lane?: Lane) => void

export interface RelayLimits {
  readonly maxFrameBytes: number
  readonly maxQueuedBytes: number
}

/**
 * A connection to `peer` through the relay node `via`. The class splits large frames into parts, and limits the bytes
 * in flight.
 */
export class RelayedConnection {
  readonly peer: RelayPeer
  readonly via: string
  readonly session: number
  readonly #limits: RelayLimits
  readonly #send: SendRelayed
  readonly #queues: Record<Lane, Array<Data>> = { protocol: [], user: [] }
  readonly #receivedParts: Record<Lane, Array<Uint8Array>> = { protocol: [], user: [] }
  #queuedBytes = 0
  #inFlightBytes = 0
  #unconfirmedBytes = 0

  constructor(peer: RelayPeer, via: string, session: number, limits: RelayLimits, send: SendRelayed) {
    this.peer = peer
    this.via = via
    this.session = session
    this.#limits = limits
    this.#send = send
  }

  /** Queues a frame. Returns `false` if too much is queued already. */
  send(channel: number, body: Uint8Array, lane: Lane): boolean {
    if (this.#queuedBytes + body.byteLength > this.#limits.maxQueuedBytes) return false
    const partBytes = Math.max(MIN_PART_BYTES, this.#limits.maxFrameBytes - HEADER_BYTES)
    let at = 0
    do {
      const part = body.subarray(at, at + partBytes)
      at += partBytes
      this.#queues[lane].push({ _tag: "Data", lane, channel, hasMore: at < body.byteLength, body: part })
      this.#queuedBytes += part.byteLength + FRAME_OVERHEAD_BYTES
    } while (at < body.byteLength)
    this.#flush()
    return true
  }

  #flush(): void {
    while (this.#inFlightBytes < WINDOW_BYTES) {
      const next = this.#queues.protocol.shift() ?? this.#queues.user.shift()
      if (next === undefined) return
      this.#queuedBytes -= next.body.byteLength + FRAME_OVERHEAD_BYTES
      this.#inFlightBytes += next.body.byteLength
      this.#send(next, next.lane)
    }
  }

  /** Handles the other end's confirmation that `bytes` more bytes have arrived. */
  confirm(bytes: number): void {
    this.#inFlightBytes = Math.max(0, this.#inFlightBytes - bytes)
    this.#flush()
  }

  /** Receives a part of a frame. Returns the frame once it is complete. */
  receive({ body, hasMore, lane }: Data): Uint8Array | undefined {
    this.#unconfirmedBytes += body.byteLength
    if (this.#unconfirmedBytes >= CONFIRM_EVERY_BYTES) {
      this.#send({ _tag: "Got", bytes: this.#unconfirmedBytes })
      this.#unconfirmedBytes = 0
    }
    const parts = this.#receivedParts[lane]
    if (!hasMore && parts.length === 0) return body
    parts.push(body)
    const isTooLarge = totalBytes(parts) > this.#limits.maxFrameBytes
    if (hasMore && !isTooLarge) return undefined
    const frameParts = parts.splice(0)
    return isTooLarge ? undefined : concatBytes(frameParts)
  }
}

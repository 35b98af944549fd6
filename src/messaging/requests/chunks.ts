/**
 * Sends messages that are larger than a frame in chunks. Each chunk is acknowledged, and resent if its acknowledgement
 * is missing. Only a few chunks are in flight to a peer at a time, so that other messages get through between them.
 * Lost, duplicated and reordered chunks do no harm, since each names its message and its index.
 */
import { msgpack } from "../../protocol/wire/codec.ts"
import { type SectionId, sectionId } from "../../protocol/rules/ids.ts"
import { concatBytes, totalBytes as sizeOf } from "../../protocol/wire/concatBytes.ts"
import { asCount, asFlag, BadFrame } from "../../protocol/wire/wire.ts"
import type { Peer } from "../../Transport.ts"
import { OrderedMap } from "../../protocol/table/orderedMap.ts"
import { bytes, constant, count, exactFields, type ValueOf } from "../../protocol/wire/formats.ts"

/** The kinds of frames that concern a chunked message. The kind is the first field of each frame. */
export const ChunkMessage = { chunk: 3, got: 4, refused: 5, dropped: 6 } as const

const chunkFrame = exactFields({
  kind: constant(ChunkMessage.chunk),
  key: count,
  index: count,
  count,
  totalBytes: count,
  leftMs: count,
  part: bytes
})
type ChunkFrame = ValueOf<typeof chunkFrame>

/**
 * Maximum number of chunks in flight to one peer. The window begins at one, and grows while chunks do not queue behind
 * each other.
 */
const MAX_WINDOW = 4
/**
 * A chunk counts as delayed by a queue if its round trip exceeds this multiple of the fastest round trip, plus
 * `JITTER_TOLERANCE_MS`.
 */
const QUEUEING_FACTOR = 1.5
/** The jitter that a round trip may have before its chunk counts as delayed by a queue. */
const JITTER_TOLERANCE_MS = 30
/** Resend interval of an unacknowledged chunk, doubled with each attempt. */
const RESEND_MS = 300
const MAX_DOUBLINGS = 4
/** The minimum size of a chunk, which limits how many chunks a sender can announce for a message. */
export const MIN_CHUNK_BYTES = 256
/** The maximum number of incomplete messages from one sender. */
const MAX_PARTIAL_MESSAGES = 64
/** The number of complete messages from one sender that are remembered to detect duplicates. */
const MAX_COMPLETE_MESSAGES = 256
/** Maximum time for which an incomplete message is kept, whatever deadline its sender gives. */
const MAX_BUFFERED_MS = 10 * 60_000

export type SendFailure = "TooLarge" | "Unreachable" | "TooMuch"

export interface ChunkOptions {
  readonly chunkBytes: number
  /** Limit of bytes buffered for the incomplete messages of one peer, and of bytes in flight to one peer. */
  readonly limitBytes: number
  readonly nowMs: () => number
  /** Sends a message in a frame of its own. */
  readonly sendNow: (to: string, message: Uint8Array) => boolean
  /** Sends a message in a frame that it may share with other messages. */
  readonly post: (to: string, message: Uint8Array) => void
}

interface Chunk {
  sentAtMs: number
  attempts: number
}

interface MessageInChunks {
  readonly bytes: Uint8Array
  readonly count: number
  readonly deadlineMs: number
  readonly onRefused: (refusal: SendFailure) => void
  readonly inFlight: Map<number, Chunk>
  /** Index of the next chunk to send. */
  nextIndex: number
}

interface ChunkReceiver {
  /** The messages that are being sent to this receiver, in sending order. */
  readonly messages: Map<number, MessageInChunks>
  /** Round-trip time of chunks: a moving average, and the minimum. */
  averageMs: number
  fastestMs: number
  window: number
  /**
   * The number of consecutive chunks whose round trips were fast enough to show that they did not queue on the link.
   */
  unqueuedStreak: number
}

/** Splits large messages into chunks, and sends and resends the chunks. */
export class OutgoingChunks {
  readonly #options: ChunkOptions
  readonly #receivers = new Map<string, ChunkReceiver>()

  constructor(options: ChunkOptions) {
    this.#options = options
  }

  get size(): number {
    return [...this.#receivers.values()].reduce((sum, { messages }) => sum + messages.size, 0)
  }

  has(to: string, key: number): boolean {
    return this.#receivers.get(to)?.messages.has(key) ?? false
  }

  /** Sends an encoded message in chunks. `key` identifies the message among all messages to the node `to`. */
  send(
    to: string,
    key: number,
    bytes: Uint8Array,
    deadlineMs: number,
    onRefused: (refusal: SendFailure) => void
  ): void {
    let receiver = this.#receivers.get(to)
    if (receiver === undefined) {
      receiver = { messages: new Map(), averageMs: 0, fastestMs: Infinity, window: 1, unqueuedStreak: 0 }
      this.#receivers.set(to, receiver)
    }
    if (receiver.messages.has(key)) return
    let queuedBytes = 0
    for (const message of receiver.messages.values()) queuedBytes += message.bytes.byteLength
    if (queuedBytes > 2 * this.#options.limitBytes) return onRefused("TooMuch")
    const count = Math.ceil(bytes.byteLength / this.#options.chunkBytes)
    receiver.messages.set(key, { bytes, count, deadlineMs, onRefused, inFlight: new Map(), nextIndex: 0 })
    this.#sendNextChunks(to, receiver)
  }

  #sendNextChunks(to: string, receiver: ChunkReceiver): void {
    let inFlightCount = 0
    let bytesSoFar = 0
    for (const { inFlight: chunks } of receiver.messages.values()) inFlightCount += chunks.size
    for (const [key, message] of receiver.messages) {
      bytesSoFar += message.bytes.byteLength
      // A message that the receiver has no room to buffer waits for the earlier messages.
      if (bytesSoFar > message.bytes.byteLength && bytesSoFar > this.#options.limitBytes) return
      while (message.nextIndex < message.count) {
        if (inFlightCount >= receiver.window) return
        if (!this.#sendChunk(to, key, message, message.nextIndex)) {
          if (inFlightCount === 0) this.#failMessage(to, key, "Unreachable")
          return
        }
        message.inFlight.set(message.nextIndex++, { sentAtMs: this.#options.nowMs(), attempts: 0 })
        inFlightCount++
      }
    }
  }

  #sendChunk(to: string, key: number, { bytes, count, deadlineMs }: MessageInChunks, index: number): boolean {
    const { chunkBytes, nowMs, sendNow } = this.#options
    const leftMs = Math.max(0, Math.ceil(deadlineMs - nowMs()))
    const part = bytes.subarray(index * chunkBytes, (index + 1) * chunkBytes)
    return sendNow(to, msgpack.encode(chunkFrame.encode({ key, index, count, totalBytes: bytes.length, leftMs, part })))
  }

  #failMessage(to: string, key: number, refusal: SendFailure): void {
    const message = this.#receivers.get(to)?.messages.get(key)
    this.#receivers.get(to)?.messages.delete(key)
    message?.onRefused(refusal)
  }

  /** Handles a peer's acknowledgement or rejection of a chunk. */
  onAcknowledgement(from: string, frame: ReadonlyArray<unknown>): void {
    const key = asCount(frame[1])
    const receiver = this.#receivers.get(from)
    const message = receiver?.messages.get(key)
    if (receiver === undefined || message === undefined) return
    if (frame[0] === ChunkMessage.refused) {
      // The message fails only if it exceeds the receiver's limit. If the receiver merely has no room now, the chunks
      // are resent like lost chunks.
      if (asFlag(frame[2])) this.#failMessage(from, key, "TooLarge")
      return this.#sendNextChunks(from, receiver)
    }
    const index = asCount(frame[2])
    const chunk = message.inFlight.get(index)
    if (chunk === undefined) return
    message.inFlight.delete(index)
    if (chunk.attempts === 0) this.#adaptWindow(receiver, this.#options.nowMs() - chunk.sentAtMs)
    if (message.nextIndex === message.count && message.inFlight.size === 0) receiver.messages.delete(key)
    this.#sendNextChunks(from, receiver)
  }

  /**
   * Adapts the number of chunks in flight to the link's round-trip time, because chunks would queue on a slow link and
   * delay all other messages.
   */
  #adaptWindow(receiver: ChunkReceiver, tookMs: number): void {
    receiver.averageMs = (receiver.averageMs + tookMs) / 2
    receiver.fastestMs = Math.min(receiver.fastestMs, tookMs)
    const hasQueued = tookMs > QUEUEING_FACTOR * receiver.fastestMs + JITTER_TOLERANCE_MS
    receiver.unqueuedStreak = hasQueued ? 0 : receiver.unqueuedStreak + 1
    if (hasQueued) receiver.window = 1
    if (receiver.unqueuedStreak < receiver.window) return
    receiver.unqueuedStreak = 0
    receiver.window = Math.min(MAX_WINDOW, receiver.window + 1)
  }

  /** Stops sending a message that no caller waits for, and notifies its receiver. */
  abandon(to: string, key: number): void {
    const receiver = this.#receivers.get(to)
    if (receiver?.messages.delete(key) !== true) return
    this.#options.post(to, msgpack.encode([ChunkMessage.dropped, key]))
    this.#sendNextChunks(to, receiver)
  }

  /** Drops all messages to a disconnected node. Their requests fail in `Exchange.down`. */
  forget(node: string): void {
    this.#receivers.delete(node)
  }

  /** Resends lost chunks, and drops expired messages. */
  tick(nowMs: number): void {
    for (const [to, receiver] of this.#receivers) {
      for (const [key, message] of receiver.messages) {
        if (message.deadlineMs < nowMs) {
          receiver.messages.delete(key)
          continue
        }
        for (const [index, chunk] of message.inFlight) {
          const resendAfterMs = Math.max(
            RESEND_MS * 2 ** Math.min(chunk.attempts, MAX_DOUBLINGS),
            RESEND_MS + 2 * receiver.averageMs
          )
          if (nowMs - chunk.sentAtMs < resendAfterMs) continue
          chunk.sentAtMs = nowMs
          chunk.attempts++
          this.#sendChunk(to, key, message, index)
        }
      }
      this.#sendNextChunks(to, receiver)
      if (receiver.messages.size === 0) this.#receivers.delete(to)
    }
  }
}

interface PartialMessage {
  readonly count: number
  readonly totalBytes: number
  readonly deadlineMs: number
  readonly parts: Map<number, Uint8Array>
}

interface ChunkSender {
  readonly partial: Map<number, PartialMessage>
  /**
   * The keys of the completely received messages, each with the time until which duplicates of its chunks can arrive.
   */
  readonly complete: OrderedMap<number, number>
  reservedBytes: number
}

/** Receives and acknowledges chunks, and reassembles their messages. */
export class IncomingChunks {
  readonly #options: ChunkOptions
  readonly #senders = new Map<SectionId, ChunkSender>()

  constructor(options: ChunkOptions) {
    this.#options = options
  }

  /** Number of incomplete messages. */
  get size(): number {
    return [...this.#senders.values()].reduce((sum, { partial }) => sum + partial.size, 0)
  }

  /** Number of bytes reserved for the incomplete messages of a peer. */
  reservedBytesOfPeer(peer: Peer): number {
    return this.#senders.get(sectionId(peer.id, peer.boot))?.reservedBytes ?? 0
  }

  /** Stores a chunk, and returns the whole message once its last missing chunk has arrived. */
  chunk(from: Peer, frame: ReadonlyArray<unknown>): Uint8Array | undefined {
    const chunk = chunkFrame.decode(frame)
    const { count, index, key, part, totalBytes } = chunk
    const id = sectionId(from.id, from.boot)
    let sender = this.#senders.get(id)
    if (sender === undefined) {
      this.#senders.set(
        id,
        sender = { partial: new Map(), complete: new OrderedMap(MAX_COMPLETE_MESSAGES), reservedBytes: 0 }
      )
    }
    if (sender.complete.has(key)) return this.#acknowledge(from, key, index)
    const existing = sender.partial.get(key)
    if (index >= count || count > Math.ceil(totalBytes / MIN_CHUNK_BYTES) || part.byteLength > totalBytes) {
      throw new BadFrame("Expected a chunk of a message")
    }
    const message = existing ?? this.#beginMessage(from, sender, chunk)
    if (message === undefined) return undefined
    if (message.count !== count || message.totalBytes !== totalBytes) {
      throw new BadFrame("Expected chunks of the same message")
    }
    // The part is copied, because it is a view that would retain its whole frame.
    if (!message.parts.has(index)) message.parts.set(index, part.slice())
    this.#acknowledge(from, key, index)
    return message.parts.size === count ? this.#assembleMessage(sender, key, message) : undefined
  }

  #acknowledge(from: Peer, key: number, index: number): undefined {
    this.#options.post(from.id, msgpack.encode([ChunkMessage.got, key, index]))
  }

  #beginMessage(
    from: Peer,
    sender: ChunkSender,
    { count, key, leftMs, totalBytes }: ChunkFrame
  ): PartialMessage | undefined {
    const { limitBytes, nowMs, post } = this.#options
    if (sender.reservedBytes + totalBytes > limitBytes || sender.partial.size >= MAX_PARTIAL_MESSAGES) {
      post(from.id, msgpack.encode([ChunkMessage.refused, key, totalBytes > limitBytes]))
      return undefined
    }
    sender.reservedBytes += totalBytes
    const deadlineMs = nowMs() + Math.min(leftMs, MAX_BUFFERED_MS)
    const message = { count, totalBytes, deadlineMs, parts: new Map<number, Uint8Array>() }
    sender.partial.set(key, message)
    return message
  }

  #assembleMessage(
    sender: ChunkSender,
    key: number,
    { count, deadlineMs, parts, totalBytes }: PartialMessage
  ): Uint8Array {
    this.#dropPartial(sender, key)
    sender.complete.set(key, deadlineMs)
    const inOrder = Array.from({ length: count }, (_, index) => parts.get(index)!)
    if (sizeOf(inOrder) !== totalBytes) throw new BadFrame("Expected chunks that add up to their message")
    return concatBytes(inOrder)
  }

  #dropPartial(sender: ChunkSender, key: number): void {
    const message = sender.partial.get(key)
    if (message === undefined) return
    sender.partial.delete(key)
    sender.reservedBytes -= message.totalBytes
  }

  /** Drops an incomplete message that its sender has abandoned. */
  dropped(from: Peer, message: ReadonlyArray<unknown>): void {
    const sender = this.#senders.get(sectionId(from.id, from.boot))
    if (sender !== undefined) this.#dropPartial(sender, asCount(message[1]))
  }

  /** Drops all incomplete messages of a disconnected peer. */
  forget(peer: Peer): void {
    this.#senders.delete(sectionId(peer.id, peer.boot))
  }

  /** Drops expired messages. */
  tick(nowMs: number): void {
    for (const [id, sender] of this.#senders) {
      for (const [key, { deadlineMs }] of sender.partial) if (deadlineMs < nowMs) this.#dropPartial(sender, key)
      for (const [key, deadlineMs] of sender.complete) if (deadlineMs < nowMs) sender.complete.delete(key)
      if (sender.partial.size + sender.complete.size === 0) this.#senders.delete(id)
    }
  }
}
